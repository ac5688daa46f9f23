import { assertEquals, assertMatch } from "@std/assert";
import { buildEchoRequest, readEchoReply } from "../../../src/daemon/ping/icmp_echo.ts";
import { asPingNodeName, type PingConfig } from "../../../src/model/mod.ts";
import { NamespaceChild } from "./child.ts";
import { namespaceTest, TestNamespaces } from "./namespaces.ts";
import { eventually } from "../../support/eventually.ts";

Deno.test("an echo request has the layout of RFC 792, and only echo replies are parsed", () => {
  const echo = { sequence: 0x0203, token: Uint8Array.of(0xab, 0xcd, 0xef) };
  const request = buildEchoRequest(4, 0x1234, echo);
  assertEquals([...request], [8, 0, 0x48, 0xfa, 0x12, 0x34, 2, 3, 0xab, 0xcd, 0xef]);
  assertEquals(readEchoReply(4, request), null);
  const reply = Uint8Array.from(request).fill(0, 0, 1);
  assertEquals(readEchoReply(4, reply), echo);
  assertEquals(readEchoReply(6, reply), null);
  assertEquals(readEchoReply(4, reply.subarray(0, 7)), null);
});

/** Two hosts that are connected by one veth link. */
const ONE_LINK = `
  ip link add eth0 netns one type veth peer name eth0 netns two
  for n in 1:one 2:two; do
    ip -n \${n#*:} addr add 10.9.0.\${n%:*}/24 dev eth0
    ip -n \${n#*:} addr add fd00::\${n%:*}/64 dev eth0 nodad
    ip -n \${n#*:} link set eth0 up
  done`;

const ping = (name: string, ...addresses: readonly string[]): PingConfig => ({
  name: asPingNodeName(name),
  addresses,
  interval: 100,
  deadping: 1000,
});

const countOf = (child: NamespaceChild, name: string) =>
  child.messages.filter((message) => message.ping === name).length;

/** Waits for `more` further replies from the ping node `name`. */
async function answers(child: NamespaceChild, name: string, more = 3): Promise<void> {
  const before = countOf(child, name);
  await eventually(() => countOf(child, name) >= before + more);
}

namespaceTest(
  "hb reports replies from reachable IPv4 and IPv6 ping nodes, and no replies from an unreachable address",
  async () => {
    await using spaces = await TestNamespaces.open(["one", "two"], ONE_LINK);
    await using one = new NamespaceChild(spaces, "one");
    const pings = [ping("four", "10.9.0.2"), ping("six", "fd00::2"), ping("nobody", "10.9.0.99")];
    await one.ask({ kind: "pings", pings });
    await answers(one, "four");
    await answers(one, "six");
    assertEquals(countOf(one, "nobody"), 0);
    assertEquals(one.messages.filter(({ problem }) => problem !== undefined), []);
  },
);

namespaceTest(
  "an IPv6 link-local address is pinged through the interface that it names",
  async () => {
    await using spaces = await TestNamespaces.open(["one", "two"], ONE_LINK);
    await using one = new NamespaceChild(spaces, "one");
    const shown = await spaces.sh(["ip -n two -6 -o addr show eth0 scope link"]);
    const address = shown.match(/fe80:\S+(?=\/)/)?.[0];
    await one.ask({ kind: "pings", pings: [ping("near", `${address}%eth0`)] });
    await answers(one, "near");
    assertEquals((await one.until((message) => message.ping !== undefined)).ping, "near");
  },
);

namespaceTest("a ping group is reachable if one of its addresses replies", async () => {
  await using spaces = await TestNamespaces.open(["one", "two"], ONE_LINK);
  await using one = new NamespaceChild(spaces, "one");
  await one.ask({ kind: "pings", pings: [ping("group", "10.9.0.99", "10.9.0.2")] });
  await answers(one, "group");
});

namespaceTest(
  "the pinger reports no replies while a ping node is down, and reports replies again when that node recovers",
  async () => {
    await using spaces = await TestNamespaces.open(["one", "two"], ONE_LINK);
    await using one = new NamespaceChild(spaces, "one");
    await one.ask({ kind: "pings", pings: [ping("main", "10.9.0.2"), ping("other", "fd00::2")] });
    await answers(one, "main");
    await spaces.sh(["ip netns exec two sysctl -qw net.ipv4.icmp_echo_ignore_all=1"]);
    await answers(one, "other");
    const before = countOf(one, "main");
    await answers(one, "other", 5);
    assertEquals(countOf(one, "main"), before);
    await spaces.sh(["ip netns exec two sysctl -qw net.ipv4.icmp_echo_ignore_all=0"]);
    await answers(one, "main");
  },
);

namespaceTest("replies to another process's pings are ignored", async () => {
  await using spaces = await TestNamespaces.open(["one", "two"], ONE_LINK);
  await using one = new NamespaceChild(spaces, "one");
  await using other = new NamespaceChild(spaces, "one");
  await one.ask({ kind: "pings", pings: [ping("silent", "10.9.0.99")] });
  await other.ask({ kind: "pings", pings: [ping("loud", "10.9.0.2")] });
  await answers(other, "loud", 10);
  assertEquals(one.messages.filter((message) => message.ping !== undefined), []);
});

namespaceTest(
  "if an address cannot be pinged, hb reports the error once and keeps pinging the remaining addresses",
  async () => {
    await using spaces = await TestNamespaces.open(["one", "two"], ONE_LINK);
    await using one = new NamespaceChild(spaces, "one");
    const pings = [
      ping("far", "192.0.2.1"),
      ping("near", "10.9.0.2"),
      ping("zone", "fe80::1%eth7"),
    ];
    await one.ask({ kind: "pings", pings });
    await answers(one, "near");
    const problems = one.messages.flatMap(({ problem }) => problem ?? []);
    assertEquals(problems.length, 2);
    assertMatch(problems[0], /^Cannot ping 192\.0\.2\.1: Network is unreachable/);
    assertMatch(problems[1], /^Cannot ping fe80::1%eth7: /);
  },
);

namespaceTest(
  "a reconfiguration starts pinging new ping nodes and stops pinging removed ones",
  async () => {
    await using spaces = await TestNamespaces.open(["one", "two"], ONE_LINK);
    await using one = new NamespaceChild(spaces, "one");
    await one.ask({ kind: "pings", pings: [ping("old", "10.9.0.2")] });
    await answers(one, "old");
    await one.ask({ kind: "pings", pings: [ping("new", "fd00::2")] });
    const before = countOf(one, "old");
    await answers(one, "new", 5);
    assertEquals(countOf(one, "old"), before);
  },
);

namespaceTest(
  "without CAP_NET_RAW, hb pings through an unprivileged ICMP socket, or reports an error if ping_group_range forbids that",
  async () => {
    await using spaces = await TestNamespaces.open(["one", "two"], ONE_LINK);
    await using bare = new NamespaceChild(spaces, "one", ["setpriv", "--bounding-set=-net_raw"]);
    await bare.ask({ kind: "pings", pings: [ping("main", "10.9.0.2")] });
    const { problem } = await bare.until((message) => message.problem !== undefined);
    assertMatch(problem, /^Cannot ping 10\.9\.0\.2: cannot open an ICMP socket: .*CAP_NET_RAW$/);
    await spaces.sh(["ip netns exec one sysctl -qw net.ipv4.ping_group_range='0 0'"]);
    await answers(bare, "main");
  },
);
