/** `hb set` changes one value and leaves the rest of the file untouched. */
import "../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { setConfigValueByDottedPath } from "../../../src/config/mod.ts";

const FILE = `# The shop.
[cluster]
name = "shop" # as on the sign
deadtime = "10s"   # see the manual

[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "10.0.0.9/24", interface = "eth0" }

# The shop's own server.
[[resource]]
name = "web"
agent = "systemd:nginx"
[resource.params]
port = 80
`;

const edited = (path: string, value: string | null, text = FILE): string | { why: string } => {
  const result = setConfigValueByDottedPath(text, path, value);
  return result.ok ? result.value : { why: result.problem };
};

Deno.test("setConfigValueByDottedPath replaces a value in place and keeps comments and order", () => {
  assertEquals(edited("cluster.deadtime", '"5s"'), FILE.replace('"10s"', '"5s"'));
  assertEquals(edited("resource.vip.params.interface", '"eth1"'), FILE.replace("eth0", "eth1"));
  assertEquals(edited("resource.web.params.port", "8080"), FILE.replace("80\n", "8080\n"));
});

Deno.test("setConfigValueByDottedPath appends a new key to its table and a new table to the file", () => {
  assertEquals(
    edited("cluster.keepalive", '"1s"'),
    FILE.replace("the manual\n", 'the manual\nkeepalive = "1s"\n'),
  );
  assertEquals(
    edited("resource.web.monitor", '"5s"'),
    FILE.replace('"systemd:nginx"\n', '"systemd:nginx"\nmonitor = "5s"\n'),
  );
  assertEquals(
    edited("resource.vip.params.label", '"shop"'),
    FILE.replace('"eth0" }', '"eth0", label = "shop" }'),
  );
  assertEquals(
    edited("resource.vip.meta.priority", "3"),
    FILE.replace('"eth0" }\n', '"eth0" }\nmeta = { priority = 3 }\n'),
  );
  assertEquals(edited("defaults.stickiness", "100"), `${FILE}\n[defaults]\nstickiness = 100\n`);
});

Deno.test("setConfigValueByDottedPath removes a key together with its line or its comma", () => {
  assertEquals(
    edited("cluster.deadtime", null),
    FILE.replace('deadtime = "10s"   # see the manual\n', ""),
  );
  assertEquals(
    edited("resource.vip.params.interface", null),
    FILE.replace(', interface = "eth0"', ""),
  );
  assertEquals(
    edited("resource.vip.params.address", null),
    FILE.replace('address = "10.0.0.9/24", ', ""),
  );
});

Deno.test("setConfigValueByDottedPath rejects an invalid path with an explanation", () => {
  assertEquals(edited("deadtime", "5"), {
    why: "the path must be TABLE.KEY or TABLE.NAME.KEY, e.g. resource.web.monitor",
  });
  assertEquals(edited("resource.wep.monitor", '"5s"'), {
    why: "there is no resource wep; did you mean web?",
  });
  assertEquals(edited("cluster.deadtime.long", "1"), {
    why: "cluster.deadtime is a value, not a table",
  });
  assertEquals(edited("cluster.keepalive", null), { why: "it is not in the file" });
});

Deno.test("unsetting an operation or its only setting removes the whole operation table from cluster.toml", () => {
  const set = (path: string, text: string) => String(edited(`resource.web.${path}`, "2m", text));
  const withStart = set("operation.start.timeout", FILE);
  const withBoth = set("operation.stop.timeout", withStart);
  assertEquals(edited("resource.web.operation.start.timeout", null, withStart), FILE);
  assertEquals(edited("resource.web.operation.start", null, withStart), FILE);
  assertEquals(edited("resource.web.operation.stop.timeout", null, withBoth), withStart);
  const withOnFail = String(edited("resource.web.operation.start.on_fail", "block", withStart));
  assertEquals(edited("resource.web.operation.start.on_fail", null, withOnFail), withStart);
});

Deno.test("setConfigValueByDottedPath selects a link by its name as shown in hb status, or by its position in the file", () => {
  const text = '[cluster]\nname = "shop"\n[[node]]\nname = "n1"\n[[node]]\nname = "n2"\n' +
    '[[link]]\nkind = "bcast"\ninterface = "eth0.7"\n';
  assertEquals(edited("link.bcast:eth0.7.port", "700", text), `${text}port = 700\n`);
  assertEquals(edited("link.1.port", "700", text), `${text}port = 700\n`);
  assertEquals(edited("link.other.port", "700", text), {
    why: "there is no link other; the file defines bcast:eth0.7",
  });
});

Deno.test("a typed 0 is written as a number", () => {
  for (const key of ["stickiness", "migration_threshold"]) {
    assertEquals(edited(`defaults.${key}`, "0"), `${FILE}\n[defaults]\n${key} = 0\n`);
  }
});

Deno.test("a file that ends with a 0 and no newline can be edited", () => {
  const edit = (key: string, value: string | null) =>
    String(edited(`defaults.${key}`, value, '[defaults]\nmonitor = "5s"\nstickiness = 0')).trim();
  assertEquals(edit("stickiness", "5"), '[defaults]\nmonitor = "5s"\nstickiness = 5');
  assertEquals(edit("stickiness", null), '[defaults]\nmonitor = "5s"');
});
