import { assertEquals, assertMatch } from "@std/assert";
import {
  checkConfigAgainstHost,
  formatConfigProblem,
  type HostFacts,
  parseConfig,
  subnetOn,
} from "../../../src/config/mod.ts";
import { ok } from "../../../src/base/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";

const TEXT = `[cluster]
name = "shop"
keys = "/etc/hb/keys"
[[node]]
name = "node1"
[[node]]
name = "node2"
[[link]]
kind = "bcast"
interface = "eth0"
[[link]]
kind = "ucast"
interface = "eth1"
addresses = { node1 = "10.2.0.1", node2 = "10.2.0.2" }
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "10.1.0.100/24" }
[[resource]]
name = "nginx"
agent = "lsb:nginx"
[[resource]]
name = "database"
agent = "systemd:postgresql@15"
`;

const GOOD: HostFacts = {
  hostname: "node1",
  interfaces: [
    { name: "lo", up: true, broadcast: false, addresses: ["127.0.0.1/8"] },
    { name: "eth0", up: true, broadcast: true, addresses: ["10.1.0.1/24"] },
    { name: "eth1", up: true, broadcast: true, addresses: ["10.2.0.1/24"] },
  ],
  keysFile: { exists: true, mode: 0o600, owner: 0, problem: null },
  fileExists: (path) =>
    ["/etc/init.d/nginx", "/lib/systemd/system/postgresql@.service"].includes(path),
  wayTo: (path) => [{ path, mode: 0o600, uid: 0, gid: 0 }],
  self: { uid: 0, gid: 0 },
  commandPath: (name) => `/usr/sbin/${name}`,
};

function check(facts: Partial<HostFacts>, text = TEXT, node = "node1"): readonly string[] {
  const parsed = parseConfig(text, "cluster.toml");
  return checkConfigAgainstHost(parsed, asNodeName(node), { ...GOOD, ...facts }, "cluster.toml")
    .map((problem) => formatConfigProblem(problem).replace("cluster.toml:", ""));
}

const keysFile = (change: Partial<HostFacts["keysFile"]>): Partial<HostFacts> => ({
  keysFile: { ...GOOD.keysFile, ...change },
});

/** Returns host facts in which one interface of the valid host is changed. */
const withInterface = (
  name: string,
  change: Partial<HostFacts["interfaces"][number]>,
): Partial<HostFacts> => ({
  interfaces: GOOD.interfaces.map((found) => found.name === name ? { ...found, ...change } : found),
});

Deno.test("checkConfigAgainstHost reports nothing for a host that matches the configuration", () =>
  assertEquals(check({}), []));

Deno.test("checkConfigAgainstHost reports nothing if the file itself has errors", () => {
  assertEquals(check({}, "[cluster]\n"), []);
});

Deno.test("checkConfigAgainstHost reports an error if the local node is not listed in cluster.toml", () => {
  assertEquals(check({ hostname: "nod1" }, TEXT, "nod1"), [
    "4:1: error: Cannot find this node in the file: this host is called nod1 (uname -n), " +
    "but the nodes are node1, node2; add it, or select a node with --node; did you mean " +
    '"node1"?',
  ]);
});

Deno.test("checkConfigAgainstHost reports an error unless the keys file exists and is accessible only to root", () => {
  assertEquals(check(keysFile({ exists: false, mode: null, owner: null })), [
    '3:8: error: Cannot use keys = "/etc/hb/keys": there is no such file; create it once ' +
    "with (umask 077; hb keygen > /etc/hb/keys), and copy it to every node",
  ]);
  assertEquals(check(keysFile({ mode: 0o644 })), [
    '3:8: error: Cannot use keys = "/etc/hb/keys": its mode is 0644, which is too ' +
    "permissive for a secret; chmod 600 /etc/hb/keys",
  ]);
  assertEquals(check(keysFile({ owner: 65534 })), [
    '3:8: error: Cannot use keys = "/etc/hb/keys": it belongs to user 65534 instead of root; chown root /etc/hb/keys',
  ]);
  assertEquals(check(keysFile({ problem: "it is empty" })), [
    '3:8: error: Cannot use keys = "/etc/hb/keys": it is empty',
  ]);
  assertEquals(check(keysFile({ mode: 0o400 })), []);
});

Deno.test("a link's interface must exist, be up and, for bcast, support broadcast", () => {
  assertEquals(check(withInterface("eth0", { name: "eth00" })), [
    '10:13: error: Cannot use link bcast:eth0: this host has no interface eth0; it has lo, eth00, eth1; did you mean "eth00"?',
  ]);
  assertEquals(check(withInterface("eth1", { up: false })), [
    "13:13: warning: ucast:eth1 is down: interface eth1 is not up",
  ]);
  assertEquals(check(withInterface("eth0", { broadcast: false })), [
    "10:13: error: Cannot use link bcast:eth0: interface eth0 does not support broadcast; " +
    'use kind = "ucast" with addresses',
  ]);
});

Deno.test("a node's link address must be on the link's interface", () => {
  const text = TEXT.replace("10.2.0.1", "10.1.0.1");
  assertEquals(check({}, text), [
    "14:23: error: Cannot use address 10.1.0.1 of node1: interface eth1 of this host has 10.2.0.1/24; 10.1.0.1 is on eth0",
  ]);
});

Deno.test("the host check reports an error if a virtual IP matches no interface's subnet, or names an interface that does not exist", () => {
  const elsewhere = TEXT.replace("10.1.0.100", "192.168.7.100");
  assertEquals(check({}, elsewhere), [
    "18:22: error: Cannot bring up vip: no interface on this host is in the subnet of " +
    '192.168.7.100/24; add interface = "…" to params',
  ]);
  const listed = TEXT.replace('"10.1.0.100/24"', '["10.1.0.100/24", "192.168.7.100/24"]');
  assertEquals(check({}, listed).length, 1);
  const named = elsewhere.replace('100/24" }', '100/24", interface = "eth1" }');
  assertEquals(check({}, named), []);
  assertEquals(
    check(
      {},
      named.replace('"eth1" }', '"eth9" }'),
    ),
    [
      '18:54: error: Cannot bring up vip: this host has no interface eth9; it has lo, eth0, eth1; did you mean "eth0"?',
    ],
  );
});

Deno.test("a missing init script, systemd unit or systemctl causes a warning", () => {
  assertEquals(check({ fileExists: () => false }), [
    "21:9: warning: nginx cannot run on this host: cannot find /etc/init.d/nginx; install " +
    "it, or correct the name",
    "24:9: warning: database cannot run on this host: cannot find " +
    "/etc/systemd/system/postgresql@.service or /run/systemd/system/postgresql@.service; " +
    "install it, or correct the name",
  ]);
  assertEquals(check({ commandPath: () => null }), [
    "24:9: warning: database cannot run on this host: systemctl is not installed",
  ]);
});

const ADVISED = { timeout: null, interval: null, depth: 0, automatic: false };

Deno.test("a promotable clone causes a warning if its agent's meta-data lacks promote and demote", () => {
  const text = `${TEXT}[[clone]]
name = "dummies"
of = "dummy"
promotable = true
[[resource]]
name = "dummy"
agent = "ocf:heartbeat:Dummy"
`;
  const fileExists = () => true;
  const asked = (...names: readonly string[]) => {
    const actions = names.map((name) => ({ ...ADVISED, name }));
    const agents = new Map([["ocf:heartbeat:Dummy", ok({ parameters: [], actions })]]);
    return check({ fileExists, agents }, text);
  };
  assertEquals(check({ fileExists }, text), []);
  assertEquals(asked("start", "stop", "monitor", "promote", "demote"), []);
  assertEquals(asked("start", "stop", "monitor"), [
    "28:14: warning: dummy can never be promoted: its agent ocf:heartbeat:Dummy does not " +
    "support promote and demote, only start, stop, monitor; remove promotable, or use " +
    "another agent",
  ]);
});

const SAFE = TEXT + `[fencing]
panic = ["/usr/local/sbin/end"]
[[fence]]
name = "ipmi"
agent = "fence_ipmilan"
params = { username = "hb", password = "secret" }
from = ["node1"]
nodes = ["node2"]
[[fence]]
name = "glue"
agent = "external/ipmi"
level = 2
[[fence]]
name = "switch"
agent = "command"
command = ["power"]
level = 3
[watchdog]
[arbiter]
kind = "etcd"
endpoints = ["https://10.9.0.1:2379"]
username = "hb"
password_file = "/etc/hb/etcd-password"
ca_file = "/etc/hb/ca.pem"
`;

/**
 * Runs the host checks on the configuration `SAFE`, and omits the problems with resources and link
 * addresses.
 */
const checkSafe = (facts: Partial<HostFacts>, node = "node1") =>
  check(facts, SAFE, node).filter((line) =>
    !/ (cannot run on this host|Cannot use address)/.test(line)
  );

Deno.test("checkConfigAgainstHost reports a missing fence agent, panic command, watchdog device or arbiter file", () => {
  assertEquals(checkSafe({ fileExists: () => true }), []);
  assertEquals(checkSafe({ fileExists: () => false, commandPath: () => null }), [
    "26:10: warning: Panic command missing, so this host cannot fence itself: cannot find " +
    "/usr/local/sbin/end; copy it to this host, or correct the name",
    "29:9: warning: Fence device ipmi cannot be used on this host: cannot find " +
    "fence_ipmilan; correct the name, or install it (RHEL, with the High Availability Add-On: " +
    "dnf install /usr/sbin/fence_ipmilan; Debian: apt install fence-agents)",
    "35:9: warning: Fence device glue cannot be used on this host: cannot find " +
    "/usr/lib/stonith/plugins/external/ipmi; install cluster-glue, or correct the name",
    "39:9: warning: Fence device switch cannot be used on this host: cannot find power; " +
    "copy it to this host, or correct the name",
    "42:1: warning: Watchdog device missing: /dev/watchdog does not exist; load its driver " +
    "at boot. A virtual machine needs its hypervisor's fence agent instead (hb fence add " +
    "--help). A physical host without watchdog hardware can use softdog: echo softdog > " +
    "/etc/modules-load.d/watchdog.conf",
    '47:17: error: Cannot use password_file = "/etc/hb/etcd-password": there is no such file; copy it to this host',
    '48:11: error: Cannot use ca_file = "/etc/hb/ca.pem": there is no such file; copy it to this host',
  ]);
});

Deno.test("a fence agent need not be installed on a node that may not use the device", () => {
  const absent = checkSafe({ fileExists: () => true, commandPath: () => null }, "node2");
  assertEquals(absent.filter((line) => line.includes("fence_ipmilan")), []);
});

Deno.test("the host check warns if non-root users can read a fence device's or the arbiter's password", () => {
  assertEquals(
    checkSafe({ fileExists: () => true, wayTo: (path) => [{ path, mode: 0o644, uid: 0, gid: 0 }] }),
    [
      "30:40: warning: Non-root users can read password of ipmi: chmod 600 cluster.toml, " +
      'or supply it from a script: password_script = "/PATH"',
      "47:17: warning: Non-root users can read /etc/hb/etcd-password: chmod 600 " +
      "/etc/hb/etcd-password",
    ],
  );
});

Deno.test("checkConfigAgainstHost warns once about each configuration file, directory or agent that non-root users can modify", () => {
  const exists = { fileExists: () => true };
  const loose = (...paths: readonly string[]): Partial<HostFacts> => ({
    ...exists,
    wayTo: (path) =>
      ["/", path].map((each) => ({
        path: each,
        mode: paths.includes(each) ? 0o777 : 0o600,
        uid: 0,
        gid: 0,
      })),
  });
  const text = `${TEXT}[[resource]]\nname = "nginx2"\nagent = "lsb:nginx"\nparams = { a = "1" }\n`;
  assertEquals(check(loose("cluster.toml", "/etc/hb", "/etc/init.d/nginx"), text), [
    "1:1: warning: Non-root users can modify this file: cluster.toml is world-writable " +
    "(mode 0777); chmod o-w cluster.toml",
    "3:8: warning: Non-root users can modify the directory of the keys file: /etc/hb is " +
    "world-writable (mode 0777); chmod o-w /etc/hb",
    "21:9: warning: Non-root users can modify lsb:nginx: /etc/init.d/nginx is " +
    "world-writable (mode 0777); chmod o-w /etc/init.d/nginx",
  ]);
  const fences = [
    "/usr/local/sbin/end",
    "/usr/sbin/fence_ipmilan",
    "/usr/lib/stonith/plugins/external/ipmi",
    "/usr/sbin/power",
    "/etc/hb/ca.pem",
  ];
  const messages = checkSafe(loose(...fences)).map((line) => line.replace(/; chmod.*/, ""));
  assertEquals(messages, [
    "26:10: warning: Non-root users can modify the panic command: /usr/local/sbin/end is " +
    "world-writable (mode 0777)",
    "29:9: warning: Non-root users can modify the agent of fence device ipmi: " +
    "/usr/sbin/fence_ipmilan is world-writable (mode 0777)",
    "35:9: warning: Non-root users can modify the agent of fence device glue: " +
    "/usr/lib/stonith/plugins/external/ipmi is world-writable (mode 0777)",
    "39:9: warning: Non-root users can modify the agent of fence device switch: " +
    "/usr/sbin/power is world-writable (mode 0777)",
    "48:11: warning: Non-root users can modify ca_file: /etc/hb/ca.pem is world-writable " +
    "(mode 0777)",
  ]);
});

Deno.test("a resource's secret parameter causes a warning if non-root users can read the file", () => {
  const text = `${TEXT}[[resource]]
name = "share"
agent = "ocf:heartbeat:Filesystem"
params = { device = "//nas/x", directory = "/mnt", options = "username=a,password=secret" }
`;
  const open = {
    fileExists: () => true,
    wayTo: (path: string) => [{ path, mode: 0o644, uid: 0, gid: 0 }],
  };
  assertEquals(check(open, text), [
    "28:62: warning: Non-root users can read options of share: chmod 600 cluster.toml",
  ]);
  assertEquals(
    check({ ...open, wayTo: (path) => [{ path, mode: 0o640, uid: 0, gid: 0 }] }, text),
    [],
  );
});

Deno.test("a witness does not need the resource agents installed", () => {
  const text = TEXT.replace('name = "node1"', 'name = "node1"\nwitness = true');
  assertEquals(check({ fileExists: () => false, commandPath: () => null }, text), []);
});

Deno.test("a virtual IP that is the host's only address causes a warning, and the file still loads", () => {
  const parsed = parseConfig(TEXT.replace(/\[\[link]]\nkind = "ucast"[^[]*/, ""), "cluster.toml");
  const problemsWith = (...addresses: readonly string[]): readonly string[] => {
    const eth0 = { name: "eth0", up: true, broadcast: true, addresses };
    const facts = { ...GOOD, interfaces: [GOOD.interfaces[0]!, eth0] };
    return checkConfigAgainstHost(parsed, asNodeName("node1"), facts, "cluster.toml")
      .map(({ severity, message }) => `${severity}: ${message}`);
  };
  assertEquals(problemsWith("10.1.0.100/24", "fe80::1/64"), [
    "warning: vip cannot move safely: the virtual IP 10.1.0.100 is this host's only address; " +
    "give the host an address of its own",
  ]);
  assertEquals(problemsWith("10.1.0.1/24", "10.1.0.100/24"), []);
});

const IN_SMALL_SUBNET = ["10.1.0.65/26", "fd00::1/64"];

function checkPrefix(
  address: string,
  addresses: readonly string[] = IN_SMALL_SUBNET,
  facts: Partial<HostFacts> = {},
): readonly string[] {
  const text = TEXT.replace('"10.1.0.100/24"', `"${address}", interface = "eth0"`);
  return check({ ...withInterface("eth0", { addresses }), ...facts }, text);
}

Deno.test("a prefix that is wider than the host's subnet is reported with both prefixes and a command", () => {
  const advice = (...args: Parameters<typeof checkPrefix>): string => checkPrefix(...args).join();
  const expected =
    /warning: .* 10.1.0.100\/24, .* \/26, .*hb set resource.vip.params.address 10.1.0.100\/26$/;
  assertMatch(advice("10.1.0.100/24"), expected);
  assertMatch(advice("10.1.0.100/24", [...IN_SMALL_SUBNET, "10.1.0.100/24"]), expected);
  const readOnLinkRoutes = () => [
    ...subnetOn("eth1", "10.1.0.0/24"),
    ...subnetOn("eth0", "10.1.0.0/25"),
  ];
  assertMatch(advice("10.1.0.100/24", IN_SMALL_SUBNET, { readOnLinkRoutes }), expected);
  assertMatch(advice("fd00::100/48"), /address fd00::100\/64$/);
  assertMatch(advice("10.1.0.99 10.1.0.100/24"), /10.1.0.100\/24, .* hb config edit$/);
});

Deno.test("a prefix is accepted if it diverts no traffic, or if the subnet is unknown", () => {
  const healthy = ["10.1.0.100", "10.1.0.100/26", "10.1.0.100/32", "10.9.0.1/24", "fd00::9/128"];
  for (const address of healthy) assertEquals(checkPrefix(address), [], address);
  assertEquals(checkPrefix("10.1.0.100/24", ["10.1.0.65/32"]), []);
  assertEquals(checkPrefix("fd00::100/64", ["10.1.0.65/26", "fd00::1/128"]), []);
  assertEquals(checkPrefix("10.1.0.100/24", [...IN_SMALL_SUBNET, "10.1.0.200/24"]), []);
  for (const routes of [subnetOn("eth0", "10.1.0.0/24"), null]) {
    assertEquals(
      checkPrefix("10.1.0.100/24", IN_SMALL_SUBNET, { readOnLinkRoutes: () => routes }),
      [],
    );
  }
});
