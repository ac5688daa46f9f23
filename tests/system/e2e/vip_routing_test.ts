/**
 * Tests virtual IPs on routers: routes that move with the address, and the Router flag in IPv6
 * neighbor advertisements.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import {
  type DemoLab,
  labClusterToml,
  type LabNode,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, LONG_TIMERS, scenario } from "./scenario.ts";

const configure = (lab: DemoLab, params: string, more = "", timers = {}): Promise<void> =>
  lab.configure(
    `${labClusterToml({ nodes: lab.names, directory: lab.directory, groups: [], ...timers })}
[[resource]]
name = "vip"
agent = "hb:vip"
prefer = ["n1"]
params = { interface = "eth0", ${params} }
${more}
`,
  );

const routesOn = async (node: LabNode): Promise<readonly string[]> =>
  (await node.shell("for v in 4 6; do ip -$v route show table all proto 104; done"))
    .split("\n").map((line) => line.replace(/ (metric 1024 )?pref medium/, "").trim())
    .filter(Boolean).sort();

const ROUTES = [
  "10.1.0.0/16 via 10.77.0.100 dev eth0 src 10.77.0.200",
  "10.2.0.0/16 dev eth0 scope link metric 5",
  "blackhole 10.3.0.0/16",
  "default via 10.77.0.100 dev eth0",
  "default via 10.77.0.100 dev eth0 table 1007",
  "fd01::/64 via fd00::100 dev eth0",
];

scenario(
  "routes move with the virtual IP, and the host's own routes are untouched",
  {},
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const withRoutes = (routes: readonly string[]) =>
      configure(
        lab,
        `address = ["10.77.0.200/24", "fd00::200/64"], routes = "${routes.join(", ")}"`,
      );
    const has = (node: LabNode, routes: readonly string[]) => {
      const found = async () => (await routesOn(node)).join("\n");
      return until(
        "the routes",
        EVENTUAL_TIMEOUT_MS,
        async () => await found() === routes.join("\n"),
        found,
      );
    };
    await withRoutes([...ROUTES, "10.9.0.0/16 via 192.0.2.1"]);
    await n1.shell("ip route add default via 10.77.0.100");
    for (const node of lab.nodes) {
      node.start();
    }
    await n1.sees("vip", "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals([await routesOn(n1), await routesOn(n2)], [ROUTES, []]);
    assertMatch(
      await n1.diagnostics(),
      /Cannot add route 10\.9\.0\.0\/16 via 192\.0\.2\.1: Network is unreach/,
    );

    console.log("a removed route returns");
    await n1.shell("ip route del blackhole 10.3.0.0/16");
    await has(n1, ROUTES);

    console.log("a changed list applies without a restart");
    await withRoutes(ROUTES.slice(1));
    for (const node of lab.nodes) node.signal("SIGHUP");
    await has(n1, ROUTES.slice(1));
    assertEquals((await n1.diagnostics()).includes("stop of vip"), false);

    assertEquals((await n1.hb("move", "vip", "n2")).code, 0);
    assertEquals([await routesOn(n1), await routesOn(n2)], [[], ROUTES.slice(1)]);
    assertMatch(await n1.shell("ip route show default"), /^default via 10\.77\.0\.100/);
  },
);

scenario(
  "a neighbor advertisement has the Router flag only on a forwarding host",
  {},
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const client = (script: string) => runOrThrow(lab.client.enter(["sh", "-c", script]));
    const entryWith = async (node: LabNode): Promise<string> => {
      const mac = /ether (\S+)/.exec(await node.shell("ip link show eth0"))?.[1];
      const entry = () => client("ip neighbor show fe80::1");
      await until(
        "the client has the MAC",
        EVENTUAL_TIMEOUT_MS,
        async () => (await entry()).includes(mac!),
        entry,
      );
      return await entry();
    };
    await configure(lab, 'address = "fe80::1/64"');
    await n1.shell("echo 1 >/proc/sys/net/ipv6/conf/all/forwarding");
    await client("ip neighbor add fe80::1 dev eth0 lladdr 02:00:00:00:00:01 nud stale");
    for (const node of lab.nodes) {
      node.start();
    }
    assertMatch(await entryWith(n1), / router /);
    await n2.sees("vip", "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals((await n1.hb("move", "vip", "n2")).code, 0);
    assertEquals((await entryWith(n2)).includes("router"), false);
  },
);

scenario(
  "a node is not avoided because the default route has left it with the virtual IP",
  {},
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    await configure(lab, 'address = "10.77.0.200/24", routes = "default via 10.77.0.100"');
    for (const node of lab.nodes) node.start();
    await n1.sees("vip", "n1", EVENTUAL_TIMEOUT_MS);
    // The daemon looks the default route up twice a second.
    const lookups = () => new Promise((resolve) => setTimeout(resolve, 1500));
    await lookups();
    assertEquals((await n1.hb("move", "vip", "n2")).code, 0);
    await lookups();
    assertEquals(await routesOn(n1), []);
    assertEquals((await n2.hb("status", "--json")).output.includes("route-vip"), false);
  },
);

scenario(
  "with a notify script, a daemon that restarts on the active node still watches the default route",
  {},
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const script = '[[notify]]\nresource = "vip"\ncommand = ["/bin/true"]';
    await configure(lab, 'address = "10.77.0.200/24"', script, LONG_TIMERS);
    for (const node of lab.nodes) await node.shell("ip route add default via 10.77.0.100");
    for (const node of lab.nodes) node.start();
    await n1.sees("vip", "n1", EVENTUAL_TIMEOUT_MS);
    await n1.killDaemon();
    n1.start();
    await n1.sees("vip", "n1", EVENTUAL_TIMEOUT_MS);
    await n2.sees("vip", "n1", EVENTUAL_TIMEOUT_MS);
    await n1.shell("ip route del default");
    await n2.sees("vip", "n2", EVENTUAL_TIMEOUT_MS);
  },
);
