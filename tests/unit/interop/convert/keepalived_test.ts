/**
 * Tests the conversion of keepalived.conf: the resulting configuration, and that every line is
 * either converted or reported.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import fc from "fast-check";
import { parseConfig } from "../../../../src/config/mod.ts";
import { ConvertedConfigBuilder } from "../../../../src/interop/convert/draft.ts";
import { convertKeepalived } from "../../../../src/interop/convert/keepalived/keepalived.ts";
import { StatementConversionTracker } from "../../../../src/interop/convert/statement.ts";
import type { ConverterHostFacts } from "../../../../src/interop/convert/task.ts";
import type { ClusterConfig } from "../../../../src/model/mod.ts";
import { fuzzRuns, mutatedText } from "../../../support/fuzz.ts";

const FOLDER = new URL("../../../golden/convert/", import.meta.url);

/** The keepalived.conf inputs of the golden tests. */
const SOURCES = [...Deno.readDirSync(FOLDER)].map(({ name }) => name).toSorted()
  .filter((name) => name.startsWith("keepalived"))
  .flatMap((name) =>
    [...Deno.readTextFileSync(new URL(name, FOLDER)).matchAll(/^=== .*\.conf\n([^]*?)(?=^=== )/gm)]
      .map(([, text = ""]) => text)
  );

interface Converted {
  readonly account: StatementConversionTracker;
  readonly toml: string;
  readonly errors: readonly string[];
  readonly config: ClusterConfig | null;
}

/** @param texts the contents of the input files, by file name. */
function converted(
  texts: Readonly<Record<string, string>>,
  here: ConverterHostFacts | null = null,
): Converted {
  const account = new StatementConversionTracker();
  const draft = new ConvertedConfigBuilder(account);
  const files = Object.entries(texts).map(([name, text]) => ({ name, text }));
  const task = { files, draft, account, randomBytes: (count: number) => new Uint8Array(count) };
  convertKeepalived(task, here);
  const toml = draft.lines.join("\n");
  const { config, problems } = parseConfig(toml, "");
  const errors = problems.filter(({ severity }) => severity === "error");
  return { account, toml, errors: errors.map(({ message }) => message), config };
}

/**
 * Converts the keepalived.conf files of a MASTER and a BACKUP host. In both files, `more` is added
 * inside the `vrrp_instance` block and `outside` before it.
 */
function pair(more: string, outside = ""): Converted {
  const host = (state: string, priority: number) => `${outside}
    vrrp_instance VI_1 {
      state ${state}
      interface eth0
      virtual_router_id 51
      priority ${priority}
      virtual_ipaddress { 10.0.0.100/24 }
      ${more}
    }`;
  return converted({
    "lb1/keepalived.conf": host("MASTER", 101),
    "lb2/keepalived.conf": host("BACKUP", 90),
  });
}

const remarksWithOutcome = ({ account }: Converted, outcome: string): readonly string[] =>
  account.remarks.filter((remark) => remark.outcome === outcome)
    .map(({ statement, text }) => `${statement.line}: ${statement.text}: ${text}`);

Deno.test("two hosts' keepalived.conf files convert to one cluster with the same host names, preferred node, timers and failback", () => {
  const { config, errors } = pair("advert_int 2");
  assertEquals(errors, []);
  assertEquals(config?.nodes.map(({ name }) => name as string), ["lb1", "lb2"]);
  assertEquals([config?.keepalive, config?.deadtime, config?.autoFailback], [2000, 8000, true]);
  assertEquals(config?.links.map(({ kind }) => kind), ["bcast"]);
  const [vip] = config?.resources ?? [];
  assertEquals([vip?.id as string, vip?.prefer.join()], ["VI_1", "lb1"]);
  assertEquals(vip?.params, { address: "10.0.0.100/24", interface: "eth0" });
});

Deno.test("host names are taken from the part that differs between the paths of the keepalived.conf files", () => {
  const names = (...paths: readonly string[]) =>
    converted(Object.fromEntries(paths.map((path) => [path, SOURCES[1] ?? ""])))
      .toml.match(/(?<=\[\[node\]\]\n(?:#.*\n)*name = ").*(?=")/g);
  assertEquals(names("a.conf", "b.conf"), ["a", "b"]);
  assertEquals(names("/x/lb1/etc/keepalived.conf", "/x/lb2/etc/keepalived.conf"), ["lb1", "lb2"]);
  assertEquals(names("keepalived-lb1.conf", "keepalived-lb2.conf"), ["lb1", "lb2"]);
  assertEquals(names("keepalived.conf.lb1", "keepalived.conf.lb2"), ["lb1", "lb2"]);
  assertEquals(names("keepalived.conf"), ["<this host>", "<other host>"]);
});

Deno.test("hb convert uses the local host's name for a keepalived.conf only if the file's source address belongs to this host", () => {
  const here = (address: string): ConverterHostFacts => ({
    hostname: "lb7",
    interfaces: [{ name: "eth0", up: true, broadcast: true, addresses: [`${address}/24`] }],
    fileExists: () => false,
    commandPath: () => null,
  });
  const first = (name: string, address: string) =>
    converted({ [name]: `${SOURCES[0]}` }, here(address)).toml.match(/name = "(<?[^v].*)"/)?.[1];
  // The source address in this file is 192.0.2.1.
  assertEquals(first("keepalived.conf", "192.0.2.1"), "lb7");
  assertEquals(first("/etc/keepalived/keepalived.conf", "192.0.2.2"), "<this host>");
});

Deno.test("each host's unicast address is inferred from unicast_src_ip and the peer lists", () => {
  const file = (own: string, ...peers: readonly string[]) => `vrrp_instance V {
    interface eth0
    virtual_router_id 1
    ${own}
    unicast_peer {
      ${peers.join("\n")}
    }
    virtual_ipaddress { 10.0.0.100 }
  }`;
  const addresses = (texts: Readonly<Record<string, string>>) =>
    converted(texts).toml.match(/(?<=addresses = ).*/)?.[0];
  const [a, b, c] = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
  assertEquals(
    addresses({ a: file(`unicast_src_ip ${a}`, b), b: file("", a) }),
    `{ a = "${a}", b = "${b}" }`,
  );
  assertEquals(
    addresses({ a: file("", b, c), b: file("", a, c), c: file("", a, b) }),
    `{ a = "${a}", b = "${b}", c = "${c}" }`,
  );
  assertEquals(
    addresses({ "keepalived.conf": file("", b) }),
    `{ "<this host>" = "<its address>", "<other host>" = "${b}" }`,
  );
});

Deno.test("if keepalived.conf lacks a required value, hb convert writes a placeholder that the configuration check rejects", () => {
  const { errors } = converted({ "keepalived.conf": SOURCES[0] ?? "" });
  assertEquals(
    errors.length > 0 && errors.every((each) => each.includes("is a placeholder")),
    true,
  );
});

Deno.test("a keepalived track_script converts to a location score if it has a weight, and to a ban otherwise", () => {
  const script = (weight: string) => `vrrp_script chk { script "killall -0 haproxy"
    interval 2
    fall 3
    ${weight}
  }`;
  const locations = (weight: string) =>
    pair("track_script { chk }", script(weight)).config?.locations
      .filter(({ id }) => id !== "VI_1-requires-carrier")
      .map(({ where }) => where.kind === "node" ? `${where.node} ${where.score}` : where.score);
  assertEquals(locations(""), [-1_000_000]);
  assertEquals(locations("weight -20"), ["lb1 1010", "lb2 900", -200]);
  assertEquals(locations("weight 20"), ["lb1 1010", "lb2 900", 200]);
  const check = pair("track_script { chk }", script("")).config?.resources
    .find(({ id }) => id as string === "chk");
  assertEquals(check?.params, {
    command: "killall -0 haproxy",
    fall: "3",
    default_user: "keepalived_script",
  });
  assertEquals(check?.monitors.map(({ interval }) => interval), [2000]);
});

Deno.test("hb convert adds a rule that bans a node whose VRRP interface has no carrier, unless dont_track_primary is set", () => {
  assertStringIncludes(pair("").toml, 'rule = "defined cable-VI_1"');
  assertEquals(pair("dont_track_primary").config?.locations, []);
});

Deno.test("if a keepalived script has a 60 s interval, the converted monitor gets that interval and a 65 s timeout", () => {
  const script = 'vrrp_script chk { script "/x.sh"\ninterval 60\n}';
  const check = pair("track_script { chk }", script).config?.resources
    .find(({ id }) => id as string === "chk");
  assertEquals([check?.monitors[0]?.interval, check?.timeouts.monitor], [60_000, 65_000]);
});

Deno.test("hb convert turns keepalived's track_process, track_file and track_interface into health check resources", () => {
  const { config } = pair(
    "track_process { web }\ntrack_file { flag }\ntrack_interface { eth1 }",
    `vrrp_track_process web { process /usr/sbin/nginx
      quorum 2
      weight 0 }
    track_file flag { file "/etc/down here"
      weight 0 }`,
  );
  assertEquals(
    config?.resources.flatMap(({ params }) => params["command"] ?? params["file"] ?? []),
    [
      "grep -qx 1 /sys/class/net/eth1/carrier",
      'test "$(pgrep -cx nginx)" -ge 2',
      "/etc/down here",
    ],
  );
});

Deno.test("a track_interface entry in one host's keepalived.conf converts to a location rule for that host only", () => {
  const host = (nic: string, priority: number) => `vrrp_instance V {
    interface ${nic}
    priority ${priority}
    virtual_ipaddress { 10.0.0.9/24 }
    track_interface { ${nic}b }
  }`;
  const { config, errors, toml } = converted({ a: host("eth0", 9), b: host("ens3", 8) });
  assertEquals(errors, []);
  assertEquals(config?.locations.filter(({ resource }) => resource === "V").length, 4);
  for (const rule of ["#uname eq a and (eth0b-up ne 1)", "#uname eq b and (ens3b-up ne 1)"]) {
    assertStringIncludes(toml, `rule = "${rule}"`);
  }
  assertEquals(config?.resources[0]?.params, {
    address: "10.0.0.9/24",
    interfaces: "a=eth0 b=ens3",
  });
});

Deno.test("hb convert turns nopreempt into auto_failback = false, except with state MASTER, because keepalived then ignores nopreempt", () => {
  const asMaster = pair("nopreempt");
  assertEquals(asMaster.config?.autoFailback, true);
  assertStringIncludes(remarksWithOutcome(asMaster, "refused").join(), "with state MASTER");
  const text = "vrrp_instance V { interface eth0\nstate BACKUP\nnopreempt\npriority 9\n" +
    "virtual_ipaddress { 10.0.0.9 }\n}";
  const asBackup = converted({ a: text, b: text.replace("9\n", "8\n") });
  assertEquals(asBackup.config?.autoFailback, false);
});

Deno.test("hb convert evaluates a shared keepalived.conf with @host conditions separately for each host", () => {
  const { config, errors, account } = converted({
    "keepalived.conf": `$VIP=10.0.0.9/24
    vrrp_instance V {
      interface eth0
      @n1 priority 200
      @n2 priority 100
      @^n1 unicast_src_ip 10.0.0.2
      @n1 unicast_src_ip 10.0.0.1
      unicast_peer {
        @^n1 10.0.0.1
        @^n2 10.0.0.2
      }
      virtual_ipaddress { $VIP }
    }`,
  });
  assertEquals([errors, account.unhandled], [[], []]);
  assertEquals(config?.resources[0]?.prefer.join(), "n1");
  assertEquals(config?.links[0]?.kind, "ucast");
});

Deno.test("all errors are reported with their lines, and the rest of the file is still converted", () => {
  const found = pair(`advertt_int 1
      virtual_ipaddress { 10.0.0.300/24 }
      track_script { nosuch }
      priority 300`);
  assertEquals(found.errors, []);
  const messages = remarksWithOutcome(found, "refused").join("\n");
  for (
    const part of [
      "did you mean advert_int?",
      "not a valid address",
      "vrrp_script nosuch is not defined",
      "between 1 and 255",
    ]
  ) {
    assertStringIncludes(messages, part);
  }
  const open = converted({ a: "vrrp_instance A {\n interface eth0\nvrrp_instance B {\n}\n" });
  assertStringIncludes(
    remarksWithOutcome(open, "refused").join(),
    "1: vrrp_instance A: the closing } is missing before line 3",
  );
});

Deno.test("hb convert never prints keepalived's auth_pass, either in cluster.toml or in its messages", () => {
  const { toml, account } = pair(
    "authentication { auth_type PASS\nauth_pass s3cret\n}\nauth_pass s3cret",
  );
  const messages = account.remarks.map(({ statement, text }) => `${statement.text} ${text}`).join();
  assertEquals(`${toml}${messages}`.includes("s3cret"), false);
});

Deno.test("mutated keepalived files convert without an exception, and every line is converted or reported", async () => {
  const sources = SOURCES.map(mutatedText);
  await fc.assert(
    fc.property(fc.oneof(...sources), fc.option(fc.oneof(...sources)), (first, second) => {
      const { account } = converted({
        "a/keepalived.conf": first,
        ...second === null ? {} : { "b/keepalived.conf": second },
      });
      assertEquals(account.unhandled.map(({ line, text }) => `${line}: ${text}`), []);
      assert(account.statements.every(({ line, column }) => line >= 1 && column >= 1));
    }),
    fuzzRuns(300),
  );
});
