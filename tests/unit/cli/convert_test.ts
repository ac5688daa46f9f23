import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { parseConfig, parseKeysFile } from "../../../src/config/mod.ts";
import { fakeIo, type FakeIoSetup } from "./fake_io.ts";

const FILES = {
  "/etc/ha.d/ha.cf": "node n1 n2\nkeepalive 1\ndeadtime 10\nbcast eth0\nauto_failback off\n",
  "/etc/ha.d/haresources": "n1 10.0.0.100/24/eth0 nginx\n",
  "/etc/ha.d/authkeys": "auth 1\n1 sha1 0123456789abcdef\n",
  "/etc/ha.d/README.config": "not for hb",
};

async function run(
  typed: string,
  files: Readonly<Record<string, string>>,
  more: FakeIoSetup = {},
) {
  const io = fakeIo({ files, ...more });
  return { io, status: await main(`convert ${typed}`.split(" "), io) };
}

Deno.test("hb convert converts a Heartbeat directory and prints a valid cluster.toml without warnings", async () => {
  const { io, status } = await run("/etc/ha.d/", FILES);
  assertEquals([status, io.complaints.join("")], [0, ""]);
  const { config } = parseConfig(io.printed.join("\n"), "cluster.toml");
  assertEquals(config?.nodes.map(({ name }) => `${name}`), ["n1", "n2"]);
  assertEquals(config?.groups.map(({ members }) => members.length), [2]);
});

Deno.test("hb convert -o writes cluster.toml and a private keys file, and overwrites only with --force", async () => {
  const { io, status } = await run("/etc/ha.d -o /new", FILES);
  assertEquals([status, io.complaints.join("")], [0, ""]);
  const [toml, keys] = ["/new/cluster.toml", "/new/keys"].map((path) => io.written.get(path));
  assertEquals([toml?.mode, keys?.mode], [0o640, 0o600]);
  // The keys file contains the old Heartbeat secret only as a comment. hb therefore does not accept
  // that secret as a key.
  assertStringIncludes(keys?.text ?? "", "# heartbeat-1 30313233343536373839616263646566");
  assertEquals(parseKeysFile(keys?.text ?? "", "keys").keys?.length, 1);

  const there = { ...FILES, "/new/keys": "old" };
  const again = await run("/etc/ha.d -o /new", there);
  assertEquals([again.status, again.io.written.size], [1, 0]);
  assertMatch(again.io.complaints.join(), /Cannot write .* to \/new: .* add --force/);
  assertEquals((await run("/etc/ha.d --force -o /new", there)).io.written.size, 2);
});

Deno.test("the commands that hb convert -o prints use the new keys, and quote the directory", async () => {
  const { io } = await run("/etc/ha.d -o /a&b", FILES);
  assertEquals(io.printed.join("\n").split("\n").slice(1), [
    "  hb check '/a&b'/cluster.toml --keys '/a&b'/keys",
    "  hb setup --config '/a&b'/cluster.toml HOST... --no-start",
  ]);
});

Deno.test("hb convert prints the risk of a takeover without fencing, and still exits with 0", async () => {
  const { io, status } = await run("/etc/ha.d -o /new", {
    ...FILES,
    "/etc/ha.d/haresources": FILES["/etc/ha.d/haresources"].replace(
      /\n?$/,
      " Filesystem::/dev/sdb::/srv\n",
    ),
  });
  assertMatch(io.complaints.join("\n"), /^Takeover without fencing, as in Heartbeat/);
  assertEquals(status, 0);
});

Deno.test("hb convert prints each conversion problem with its file position, and exits with a status that matches its severity", async () => {
  const table: readonly (readonly [string, number, string])[] = [
    ["\trealtime off", 0, ""],
    ["  tipc eth0", 1, "/etc/ha.d/ha.cf:6:3: to be decided: tipc eth0: "],
    ["use = 1", 78, "/etc/ha.d/ha.cf:6:1: error: use = 1: "],
  ];
  for (const [line, expected, printed] of table) {
    const files = { ...FILES, "/etc/ha.d/ha.cf": `${FILES["/etc/ha.d/ha.cf"]}${line}\n` };
    const { io, status } = await run("/etc/ha.d", files);
    assertEquals(status, expected, line);
    assertStringIncludes(io.complaints.join("\n"), printed);
    assertStringIncludes(io.printed.join("\n"), "[cluster]");
  }
});

Deno.test("if an input is unreadable or has nothing to convert, hb convert fails and prints its path and the reason", async () => {
  const table: readonly (readonly [string, RegExp])[] = [
    ["/etc/none", /^Cannot read \/etc\/none: there is no such file$/],
    ["/var", /^Cannot convert \/var: the directory contains no ha.cf, /],
    ["/var/notes", /Cannot convert \/var\/notes: unknown file type/],
  ];
  for (const [typed, printed] of table) {
    const { io, status } = await run(typed, { "/var/notes": "buy milk" });
    assertEquals([status, io.printed], [1, []]);
    assertMatch(io.complaints.join("\n"), printed);
  }
});

Deno.test("hb convert infers both ucast addresses if it runs on one of the two nodes", async () => {
  const files = { ...FILES, "/etc/ha.d/ha.cf": "node n1 n2\nucast eth0 10.0.0.2\n" };
  const links = async (lines: string, resources: string) => {
    const { io, status } = await run("/etc/ha.d", {
      ...files,
      "/etc/ha.d/ha.cf": lines,
      "/etc/ha.d/haresources": resources,
    });
    const text = io.printed.join("\n");
    return [status, /kind = "(\w+)"/.exec(text)?.[1], /^addresses = (.*)/m.exec(text)?.[1]];
  };
  const [away, here] = ["n1 192.168.9.9/24/eth5 nginx\n", "n1 10.0.0.100/24/eth0 nginx\n"];
  const both = '{ n1 = "10.0.0.1", n2 = "10.0.0.2" }';
  assertEquals(await links("node n1 n2\nucast eth0 10.0.0.2\n", away), [0, "ucast", both]);
  assertEquals(
    await links("node N1 n2\nucast eth0 10.0.0.1\nucast eth0 10.0.0.2\n", away),
    [0, "ucast", both.replace("n1", "N1")],
  );
  // Here hb convert runs on a host outside the cluster. It chooses a broadcast link, because the
  // virtual IP is on the same network as the ucast address.
  assertEquals(await links("node a b\nucast eth0 10.0.0.2\n", here), [78, "bcast", undefined]);
  const { io } = await run("/etc/ha.d", { "/etc/ha.d/ha.cf": "bcast eth0\nnode a b\n" });
  assertMatch(io.complaints.join("\n"), /ha.cf:2:1: error: .* this host, whose name is n1/);
  // If the virtual IP is on another network, the ucast addresses are left for the administrator to
  // fill in.
  assertEquals(await links("node a b\nucast eth0 10.0.0.2\n", away), [78, "ucast", undefined]);
});

for (const [agent, unfencing] of [["fence_scsi", true], ["fence_sbd", false]] as const) {
  Deno.test(`a CIB with ${agent} converts to a file that passes hb check`, async () => {
    const meta = '<meta_attributes id="m"><nvpair id="p" name="provides" value="unfencing"/>' +
      "</meta_attributes>";
    const cib = `<cib validate-with="pacemaker-3.2"><configuration><crm_config/>
      <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
      <resources>
        <primitive id="disk" class="stonith" type="${agent}">
          <instance_attributes id="i">
            <nvpair id="d" name="devices" value="/dev/sdb"/>
            <nvpair id="h" name="pcmk_host_list" value="n1 n2"/>
          </instance_attributes>${unfencing ? meta : ""}
        </primitive>
        <primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/>
      </resources><constraints/></configuration><status/></cib>`;
    const text = (await run("/cib.xml", { "/cib.xml": cib })).io.printed.join("\n");
    const devices = parseConfig(text, "c.toml").config?.fencing.devices;
    assertEquals<unknown>(devices?.map((each) => [each.unfencing, each.params, each.targets]), [
      [unfencing, { devices: "/dev/sdb" }, { n1: "n1", n2: "n2" }],
    ]);
    const io = fakeIo({ files: { "/c.toml": text } });
    assertEquals(await main(["check", "/c.toml"], io), 0, io.printed.join("\n"));
  });
}

Deno.test("hb convert names the agents that leave with Pacemaker, and keeps its exit status", async () => {
  const convert = (agent: string) =>
    run("/etc/cluster.crm", { "/etc/cluster.crm": `node n1\nnode n2\nprimitive net ${agent}\n` });
  const [ping, other] = [await convert("ocf:pacemaker:ping"), await convert("ocf:heartbeat:Dummy")];
  assertMatch(ping.io.complaints.join("\n"), /ocf:pacemaker:ping .* package.*\[\[ping\]\]/);
  assertEquals([ping.status, /package/.test(other.io.complaints.join())], [other.status, false]);
});
