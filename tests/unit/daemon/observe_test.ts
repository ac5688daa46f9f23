/** Tests how the daemon gathers the facts about a host's sockets, firewall and IPv6. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { ok, refuse } from "../../../src/base/mod.ts";
import { diffConfigs } from "../../../src/config/mod.ts";
import { readClientFirewall } from "../../../src/daemon/checks/observe/firewall.ts";
import { FirewallWatch } from "../../../src/daemon/checks/observe/firewall_watch.ts";
import { ListenerScanner } from "../../../src/daemon/checks/observe/listeners.ts";
import { verifyVipInterfaces } from "../../../src/daemon/checks/readiness/verify.ts";
import { zoneThatCloses } from "../../../src/engine/node/readiness/ports.ts";
import type { FirewalldHostIo } from "../../../src/host/facts/firewalld.ts";
import { findSocketHolders, readListeningSockets } from "../../../src/host/net/listeners.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import type { RunUtility } from "../../../src/host/system/utility.ts";
import { asNodeName, type Instant } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";

const run: RunUtility = (argv, kept) => runHostUtility(argv, 60_000, kept);
const at = (seconds: number): Instant => seconds * 1000 as Instant;
const configOf = (resource: Readonly<Record<string, readonly string[]>>) =>
  clusterConfig({ nodes: 2, alone: Object.keys(resource), resource });

Deno.test("the kernel's tables give a listening socket and its process, but no connection", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  using client = await Deno.connect({ hostname: "127.0.0.1", port: listener.addr.port });
  const sockets = await readListeningSockets(run);
  assert(sockets.ok);
  const own = sockets.value.filter(({ protocol, address, port }) =>
    protocol === "tcp" && address === "127.0.0.1" &&
    [listener.addr.port, client.localAddr.port].includes(port)
  );
  assertEquals(own.map(({ port }) => port), [listener.addr.port]);
  const holders = await findSocketHolders(own, run);
  assert(holders.ok);
  const self = Number(await Deno.readLink("/proc/self"));
  assert(holders.value.get(own[0]!.inode)?.some(({ pid }) => pid === self));
});

Deno.test("a socket's unit is found in whichever cgroup hierarchy systemd uses", async () => {
  const path = "/system.slice/nginx.service";
  const layouts = [
    `0::${path}`,
    `2:cpu:/\n1:name=systemd:${path}\n0::/`,
    `1:name=systemd:${path}\n0::${path}`,
    // A cgroup v2 host has an unused v1 hierarchy if a container has mounted one.
    `1:name=systemd:/\n0::${path}`,
  ];
  const proc = await Deno.makeTempDir();
  try {
    await Deno.mkdir(`${proc}/7/fd`, { recursive: true });
    await Deno.symlink("socket:[5]", `${proc}/7/fd/3`);
    await Deno.writeTextFile(`${proc}/7/comm`, "nginx\n");
    for (const layout of layouts) {
      await Deno.writeTextFile(`${proc}/7/cgroup`, `${layout}\n`);
      const holders = await findSocketHolders(
        [{ inode: "5" }],
        ([program, ...args], kept) =>
          run([program, ...args.map((one) => one.replace("/proc", proc))], kept),
      );
      assert(holders.ok);
      assertEquals(holders.value.get("5")?.map(({ unit }) => unit), ["nginx.service"], layout);
    }
  } finally {
    await Deno.remove(proc, { recursive: true });
  }
});

Deno.test("sockets are assigned to resources, and their processes are looked up only after a change", async () => {
  const sockets: [string, string, ...string[]][] = [
    ["tcp", "00000000:0050", "7\t/system.slice/nginx.service\tnginx"],
    ["udp", `${"0".repeat(32)}:01BB`, "7\t/system.slice/nginx.service/worker\tnginx"],
    ["tcp", "0100007F:0051", "7\t/system.slice/nginx.service\tnginx"],
    ["tcp", "0900000A:0052", "8\t/user.slice/user-0.slice/session-1.scope\tnginx"],
    ["tcp", "00000000:0053", "9\t/system.slice/hb.service\tnginx"],
    ["tcp", "00000000:0054", "1\t/init.scope\tsystemd"],
    ["tcp", "00000000:0055", "10\t/system.slice/sorry.service\tsorry"],
    ["tcp", "00000000:0056"],
  ];
  let lookups = 0;
  const fake: RunUtility = (argv) => {
    const isLookup = argv.join().includes("-lname");
    lookups += Number(isLookup);
    const lines = argv[0] === "systemctl"
      ? ["Id=nginx.service", "TriggeredBy=nginx.socket", "Conflicts=shutdown.target sorry.service"]
      : isLookup
      ? sockets.flatMap(([, , ...held], inode) => held.map((one) => `socket:[${inode}]\t${one}`))
      : sockets.map(([kind, local], inode) => `${kind} ${local} ${inode}`);
    return Promise.resolve({ status: 0, output: lines.join("\n") });
  };
  const scanner = new ListenerScanner(configOf({ web: ['agent = "systemd:www"'] }).resources, fake);
  const scan = async (isThorough: boolean): Promise<readonly string[]> => {
    const found = await scanner.scan(isThorough, at(0));
    assert(found.ok);
    return found.value.map(({ address, port, protocol, owners, occupant, yieldsTo }) =>
      `${address} ${port}/${protocol} [${owners}] ${occupant} [${yieldsTo}]`
    );
  };
  assertEquals((await scan(true))[0], "0.0.0.0 80/tcp [] null []");
  const expected = [
    "0.0.0.0 80/tcp [web] null []",
    ":: 443/udp [web] null []",
    "127.0.0.1 81/tcp [] null []",
    "10.0.0.9 82/tcp [] nginx (PID 8 in session-1.scope) []",
    "0.0.0.0 83/tcp [] null []",
    "0.0.0.0 84/tcp [] systemd (PID 1 in init.scope) [web]",
    "0.0.0.0 85/tcp [] sorry (PID 10 in sorry.service) [web]",
    "0.0.0.0 86/tcp [] null []",
  ];
  assertEquals([await scan(false), lookups], [expected, 1]);
  sockets.push(["tcp", "00000000:0057", "7\t/system.slice/nginx.service\tnginx"]);
  assertEquals([await scan(false), lookups], [expected, 1]);
  assertEquals([(await scan(false)).at(-1), lookups], ["0.0.0.0 87/tcp [web] null []", 2]);
});

const SERVICES: Readonly<Record<string, string>> = {
  https: '<port protocol="tcp" port="443"/>',
  web: '<include service="web"/><include service="https"/>',
  any: '<protocol value="tcp"/>',
};

function firewalld(
  outputs: Readonly<Record<string, string>>,
  calls: string[] = [],
): FirewalldHostIo {
  return {
    runTool: (argv) => {
      const last = argv.at(-1) ?? "";
      calls.push(last);
      const output = outputs[last] ?? { firewalld: "active", "--get-default-zone": "public" }[last];
      return Promise.resolve({ status: output?.startsWith("error") ? 2 : 0, output: output ?? "" });
    },
    readFile: (path) => {
      const xml = SERVICES[/(\w+)\.xml$/.exec(path)?.[1] ?? ""];
      return Promise.resolve(xml === undefined ? refuse("missing") : ok(xml));
    },
  };
}

const rich = (rule: string): string => `public\n  rich rules: \n\trule family="ipv4" ${rule}`;
const trusted = (source: string): string =>
  `public\ntrusted (active)\n  target: ACCEPT\n  sources: ${source}`;
const policy = (header: string): string => `${header}\n  egress-zones: HOST\n  services: https`;

const RULES: readonly [string, string, Readonly<Record<string, string>>?][] = [
  ["closed", "public\n  ports: 443/udp 80/tcp"],
  ["open", "public\n  services: https"],
  ["open", "public\n  services: web"],
  ["open", "public\n  services: any"],
  ["open", "public\n  ports: 400-500/tcp"],
  ["open", "public\n  target: ACCEPT"],
  ["open", "public\ndmz\n  interfaces: eth0\n  services: https"],
  ["closed", "public\n  services: https\ndmz\n  interfaces: eth0"],
  ["open", rich('source address="10.1.0.0/16" port port="443" protocol="tcp" accept')],
  ["open", rich('service name="https" accept')],
  ["closed", rich('port port="443" protocol="tcp" reject')],
  ["closed", rich('protocol value="vrrp" accept')],
  ["closed", rich('source address="10.0.0.2" accept')],
  ["unknown", rich('source address="10.1.0.0/16" accept')],
  ["unknown", rich('forward-port port="443" protocol="tcp" to-port="8443"')],
  ["unknown", "public\n  forward-ports: \n\tport=443:proto=tcp:toport=8443:toaddr="],
  ["closed", trusted("10.0.0.2")],
  ["open", trusted("10.0.0.0/8")],
  ["unknown", trusted("ipset:clients")],
  ["unknown", "dmz"],
  ["unknown", "public", { "--list-all-policies": policy("web (active)") }],
  ["closed", "public", { "--list-all-policies": policy("web") }],
  ["closed", "public", { "--list-all-policies": "error: unrecognized arguments" }],
  ["unknown", "public", { "--get-all-rules": "ipv4 filter INPUT 0 -p tcp --dport 443 -j ACCEPT" }],
  ["closed", "public", { "--get-all-rules": "ipv4 filter INPUT 0 -p tcp --dport 22 -j ACCEPT" }],
];

Deno.test("a port is closed only if no rule of firewalld can admit it", async () => {
  for (const [expected, zones, more] of RULES) {
    const rules = await readClientFirewall(firewalld({ "--list-all-zones": zones, ...more }));
    assert(rules.ok);
    const firewall = rules.value("eth0", "10.0.0.1/24");
    const zone = zoneThatCloses({ protocol: "tcp", port: 443 }, [firewall], true);
    const verdict = zone === null ? "open" : zone === undefined ? "unknown" : "closed";
    assertEquals(verdict, expected, JSON.stringify([zones, more]));
  }
  assert(!(await readClientFirewall(firewalld({ "--list-all-zones": "error: D-Bus" }))).ok);
});

Deno.test("firewall-cmd runs again only after a change of the rules, and at a limited rate", async () => {
  const calls: string[] = [];
  let generation = 1;
  const watch = new FirewallWatch(firewalld({}, calls), () => generation);
  const reads = () => calls.filter((call) => call === "--list-all-zones").length;
  for (let second = 0; second < 600; second += 10) await watch.read(at(second));
  assertEquals(reads(), 1);
  generation += 1;
  await watch.read(at(600));
  assertEquals(reads(), 2);
  for (let second = 610; second < 4200; second += 10, generation += 1) await watch.read(at(second));
  assert(reads() > 30 && reads() < 45, `${reads()} reads`);
});

Deno.test("firewall-cmd does not run without firewalld", async () => {
  const calls: string[] = [];
  const rules = await new FirewallWatch(firewalld({ firewalld: "inactive" }, calls), () => 1)
    .read(at(0));
  assertEquals([rules.ok && rules.value("eth0", ""), calls], ["off", ["firewalld"]]);
});

Deno.test("a change of the compared files does not redefine the resource", () => {
  const agent = 'agent = "systemd:nginx"';
  const { redefined, atOnce } = diffConfigs(
    configOf({ web: [agent] }),
    configOf({ web: [agent, 'compare = ["/etc/nginx"]', 'compare_exclude = ["*.bak"]'] }),
  );
  assertEquals([redefined.size, atOnce], [0, ["resource web: compare, compare_exclude"]]);
});

Deno.test("disabled IPv6 or a missing subnet makes a node unready only for an IPv6 virtual IP on that interface", () => {
  const reason = (params: string, disabled: string, ...addresses: readonly string[]): string =>
    verifyVipInterfaces(
      configOf({ vip: ['agent = "hb:vip"', `params = { ${params} }`] }).resources,
      asNodeName("n1"),
      [
        { name: "eth0", up: true, broadcast: true, addresses: ["192.0.2.1/24", ...addresses] },
        { name: "eth1", up: true, broadcast: true, addresses: [] },
      ],
      (name) => name === disabled ? "enable it" : null,
    ).map((finding) => finding.reason).join();
  const [bySubnet, named] = [
    'address = "fd00::9/64"',
    'address = "fd00::9/64", interface = "eth0"',
  ];
  assertEquals(reason(named, "eth0"), "IPv6 is disabled on eth0; enable it");
  assertEquals(reason(named, "eth1"), "");
  assertMatch(reason(bySubnet, "eth0"), /subnet of fd00::9, and IPv6 is disabled on eth0/);
  assertEquals(reason(bySubnet, "eth1", "fd00::1/64"), "");
  assertMatch(
    reason(bySubnet, "", "fe80::1/64"),
    /no interface on this host is in the subnet of fd00::9/,
  );
  assertEquals(reason(named, "", "fe80::1/64"), "");
  assertEquals(reason('address = "192.0.2.9/24"', "eth0"), "");
});
