import { assert, assertEquals } from "@std/assert";
import { asLinkName, asNodeName, type LinkConfig, type NodeName } from "../../../src/model/mod.ts";
import { libc } from "../../../src/host/system/libc.ts";
import { LinkManager } from "../../../src/daemon/link/links.ts";
import { type ChildMessage, NamespaceChild } from "./child.ts";
import { namespaceTest, TestNamespaces } from "./namespaces.ts";
import { eventually } from "../../support/eventually.ts";

/** Two hosts that are connected by two veth links. */
const TWO_LINKS = `
  for i in 0 1; do
    ip link add eth$i netns one type veth peer name eth$i netns two
    ip -n one addr add 10.$i.0.1/24 dev eth$i && ip -n one link set eth$i up
    ip -n two addr add 10.$i.0.2/24 dev eth$i && ip -n two link set eth$i up
  done`;

/**
 * Load libc before any test starts. The library stays open until the process exits, so Deno would
 * report a leak if a test loaded it.
 */
libc();

const ONE = asNodeName("one");
const TWO = asNodeName("two");
const PORT = 6940;

const bcast = (at: string): LinkConfig => ({
  kind: "bcast",
  name: asLinkName(`bcast:${at}`),
  interface: at,
  port: PORT,
});

const ucast = (network: number): LinkConfig => ({
  kind: "ucast",
  name: asLinkName(`ucast:eth${network}`),
  interface: `eth${network}`,
  port: PORT,
  addresses: { [ONE]: `10.${network}.0.1`, [TWO]: `10.${network}.0.2` } as Record<NodeName, string>,
});

const isDatagram = (link: string, text: string) => (message: ChildMessage) =>
  message.link === link && message.heard === text;
const state = (link: string, state: string) => (message: ChildMessage) =>
  message.link === link && message.state === state;

interface Scene {
  readonly spaces: TestNamespaces;
  readonly one: NamespaceChild;
  readonly two: NamespaceChild;
}

/** Registers a test with two hosts that both have these links configured. */
function linksTest(
  name: string,
  links: readonly LinkConfig[],
  run: (scene: Scene) => Promise<void>,
): void {
  namespaceTest(name, async () => {
    await using spaces = await TestNamespaces.open(["one", "two"], TWO_LINKS);
    await using one = new NamespaceChild(spaces, "one");
    await using two = new NamespaceChild(spaces, "two");
    await one.ask({ kind: "links", links, self: ONE });
    await two.ask({ kind: "links", links, self: TWO });
    await run({ spaces, one, two });
  });
}

/**
 * Sends `text` repeatedly until `to` receives it on `link`, because a link may take time to come
 * up.
 */
async function sendUntilReceived(
  from: NamespaceChild,
  to: NamespaceChild,
  link: string,
  text: string,
): Promise<void> {
  await eventually(async () => {
    await from.ask({ kind: "send", text, to: null });
    return to.messages.some(isDatagram(link, text));
  });
}

linksTest(
  "two broadcast links on the same port each receive only from their own network",
  [bcast("eth0"), bcast("eth1")],
  async ({ spaces, one, two }) => {
    await one.ask({ kind: "send", text: "hello", to: null });
    await two.until(isDatagram("bcast:eth0", "hello"));
    await two.until(isDatagram("bcast:eth1", "hello"));
    assertEquals(two.messages.filter((message) => message.heard === "hello").length, 2);

    await spaces.sh(["ip -n one link set eth0 down"]);
    await one.ask({ kind: "send", text: "one cable", to: null });
    await two.until(isDatagram("bcast:eth1", "one cable"));
    assertEquals(two.messages.filter((message) => message.heard === "one cable").length, 1);
    const counters = await one.ask({ kind: "counters" });
    assertEquals(counters["bcast:eth0.sendErrors.ENETUNREACH"], 1);
    assertEquals(counters["bcast:eth1.sentPackets"], 2);
    assertEquals(counters["bcast:eth1.sentBytes"], 14);
  },
);

linksTest(
  "a unicast link sends to the addressed peer, and never to its own node",
  [ucast(0), ucast(1)],
  async ({ one, two }) => {
    await one.ask({ kind: "send", text: "to two", to: TWO });
    await one.ask({ kind: "send", text: "to one", to: ONE });
    await one.ask({ kind: "send", text: "to all", to: null });
    await two.until(isDatagram("ucast:eth0", "to all"));
    await two.until(isDatagram("ucast:eth1", "to all"));
    assertEquals(two.messages.filter((message) => message.heard === "to two").length, 2);
    assertEquals((await one.ask({ kind: "counters" }))["ucast:eth0.sentPackets"], 2);
    assertEquals(one.messages.some((message) => message.heard !== undefined), false);
    assertEquals(two.messages.some((message) => message.heard === "to one"), false);
  },
);

const GROUP = { kind: "mcast", interface: "eth0", port: PORT, ttl: 1 } as const;

const GROUPS: readonly LinkConfig[] = [
  { ...GROUP, name: asLinkName("mcast:four"), group: "239.192.6.94" },
  { ...GROUP, name: asLinkName("mcast:six"), group: "ff05::694", port: PORT + 1 },
];

const FLOODS = [
  { name: "mcast:four", port: PORT, flooder: "10.0.0.9", flooded: "10.0.0.2" },
  { name: "mcast:six", port: PORT + 1, flooder: "fd00::9", flooded: "fd00::2" },
] as const;

const FLOOD = `
import socket, sys
family = socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET
flooder = socket.socket(family, socket.SOCK_DGRAM)
flooder.bind((sys.argv[1], 0))
for _ in range(3000): flooder.sendto(b"junk", (sys.argv[2], int(sys.argv[3])))`;

linksTest(
  "a multicast link reaches the other group members over IPv4 and IPv6",
  GROUPS,
  async ({ one, two }) => {
    await sendUntilReceived(one, two, "mcast:four", "to the group");
    await sendUntilReceived(one, two, "mcast:six", "to the group");
    assertEquals(
      one.messages.some((message) => message.heard !== undefined),
      false,
      "a node does not receive its own datagrams",
    );
  },
);

linksTest(
  "during an IPv4 or IPv6 flood, the kernel drops datagrams from non-peers and delivers those from peers",
  GROUPS,
  async ({ spaces, one, two }) => {
    await spaces.sh([
      "ip -n one addr add 10.0.0.9/24 dev eth0",
      // `preferred_lft 0` marks fd00::9 as deprecated. The kernel therefore uses it as a source
      // address only for sockets that bind to it.
      "ip -n one addr add fd00::1/64 dev eth0 nodad",
      "ip -n one addr add fd00::9/64 dev eth0 nodad preferred_lft 0",
      "ip -n two addr add fd00::2/64 dev eth0 nodad",
    ]);
    for (const { name, port, flooder, flooded } of FLOODS) {
      await sendUntilReceived(one, two, name, "known");
      const flood = `ip netns exec one python3 -c '${FLOOD}' ${flooder} ${flooded} ${port}`;
      await eventually(async () => {
        await spaces.sh([flood]);
        return two.messages.some(({ flood }) => flood?.startsWith(`Packet flood on ${name}:`));
      });
      await spaces.sh([flood]);
      await sendUntilReceived(one, two, name, "heard all the same");
      assert((await two.ask({ kind: "counters" }))[`${name}.filteredPackets`] > 0);
    }
  },
);

linksTest(
  "a unicast link works with IPv6 link-local addresses",
  [{
    ...ucast(0),
    addresses: { [ONE]: "fe80::1", [TWO]: "fe80::2" } as Record<NodeName, string>,
  } as LinkConfig],
  async ({ spaces, one, two }) => {
    assertEquals(
      (await one.until(state("ucast:eth0", "down"))).why,
      "eth0 does not have this node's address fe80::1",
    );
    await spaces.sh([
      "ip -n one addr add fe80::1/64 dev eth0 nodad; ip -n two addr add fe80::2/64 dev eth0 nodad",
    ]);
    await sendUntilReceived(one, two, "ucast:eth0", "there");
    await sendUntilReceived(two, one, "ucast:eth0", "and back");
  },
);

linksTest(
  "a link failure and its recovery are both reported",
  [bcast("eth0")],
  async ({ spaces, one, two }) => {
    await one.until(state("bcast:eth0", "up"));
    await spaces.sh(["ip -n two link set eth0 down"]);
    const cut = await one.until(state("bcast:eth0", "down"));
    assertEquals(cut.why, "no carrier on eth0");
    assertEquals((await two.until(state("bcast:eth0", "down"))).why, "interface eth0 is down");
    const before = one.messages.length;
    await spaces.sh(["ip -n two link set eth0 up"]);
    await one.until(state("bcast:eth0", "up"), before);
    await sendUntilReceived(two, one, "bcast:eth0", "again");
  },
);

linksTest(
  "a link recovers after its interface is deleted and recreated",
  [ucast(0)],
  async ({ spaces, one, two }) => {
    await sendUntilReceived(one, two, "ucast:eth0", "before");
    const before = one.messages.length;
    await spaces.sh(["ip -n one link del eth0"]);
    const gone = await one.until(state("ucast:eth0", "down"), before);
    assertEquals(gone.why, "interface eth0 does not exist");
    await one.ask({ kind: "send", text: "lost", to: null });
    const counters = await one.ask({ kind: "counters" });
    assertEquals(counters["ucast:eth0.sendErrors.ENODEV"], 1);

    await spaces.sh([`
      ip link add eth0 netns one type veth peer name eth0 netns two
      ip -n one link set eth0 up && ip -n two link set eth0 up`]);
    const bare = await one.until((message) => message.why?.includes("IPv4"), before);
    assertEquals(bare.why, "eth0 has no IPv4 address");
    await spaces.sh([
      "ip -n one addr add 10.0.0.1/24 dev eth0; ip -n two addr add 10.0.0.2/24 dev eth0",
    ]);
    await sendUntilReceived(one, two, "ucast:eth0", "there");
    await sendUntilReceived(two, one, "ucast:eth0", "and back");
  },
);

linksTest(
  "a link comes up when its missing interface is created",
  [bcast("later0")],
  async ({ spaces, one, two }) => {
    const missing = await one.until(state("bcast:later0", "down"));
    assertEquals(missing.why, "interface later0 does not exist");
    await spaces.sh([`
    ip link add later0 netns one type veth peer name later0 netns two
    for n in 1:one 2:two; do
      ip -n \${n#*:} addr add 10.5.0.\${n%:*}/24 dev later0; ip -n \${n#*:} link set later0 up
    done`]);
    await one.until(state("bcast:later0", "up"));
    await sendUntilReceived(one, two, "bcast:later0", "here");
  },
);

linksTest("a broadcast link keeps working after its interface moves to another subnet", [
  bcast("eth0"),
], async ({ spaces, one, two }) => {
  await spaces.sh(
    ["one", "two"].map((host, i) =>
      `ip -n ${host} addr flush dev eth0; ip -n ${host} addr add 172.20.0.${i + 1}/16 dev eth0`
    ),
  );
  await sendUntilReceived(one, two, "bcast:eth0", "from afar");
});

linksTest(
  "datagrams from 0 to 20,000 bytes are delivered, and an oversized one counts as a send error",
  [bcast("eth0")],
  async ({ one, two }) => {
    for (const size of [0, 1, 1473, 20_000]) {
      const text = "x".repeat(size);
      await one.ask({ kind: "send", text, to: null });
      await two.until(isDatagram("bcast:eth0", text));
    }
    await one.ask({ kind: "send", text: "x".repeat(70_000), to: null });
    const counters = await one.ask({ kind: "counters" });
    assertEquals(counters["bcast:eth0.sendErrors.EMSGSIZE"], 1);
    assertEquals((await two.ask({ kind: "counters" }))["bcast:eth0.receivedPackets"], 4);
  },
);

linksTest(
  "a reconfiguration closes removed links and keeps unchanged links open",
  [bcast("eth0"), bcast("eth1")],
  async ({ one, two }) => {
    await sendUntilReceived(one, two, "bcast:eth1", "both");
    await two.ask({ kind: "links", links: [bcast("eth1")], self: TWO });
    const counters = await two.ask({ kind: "counters" });
    assertEquals(Object.keys(counters).some((name) => name.startsWith("bcast:eth0")), false);
    assertEquals(counters["bcast:eth1.receivedPackets"] > 0, true);
    const before = two.messages.length;
    await one.ask({ kind: "send", text: "which", to: null });
    await two.until(isDatagram("bcast:eth1", "which"), before);
    assertEquals(two.messages.some(isDatagram("bcast:eth0", "which")), false);
  },
);

Deno.test("if a link goes down before an event listener is registered, the listener is still notified, exactly once", async () => {
  const links = new LinkManager();
  links.configure([bcast("nowhere0")], ONE);
  const states: string[] = [];
  const events = {
    onDatagram: () => true,
    onFlood: () => {},
    onState: (...state: readonly string[]) => void states.push(state.join(" ")),
  };
  links.listen(events);
  links.listen(events);
  // A link must not be reopened if only the order of its configuration fields changes. The order
  // can change after a daemon restart, because the new daemon first reads the links from a file in
  // /run.
  const { name, ...rest } = bcast("nowhere0");
  links.configure([{ ...rest, name }], ONE);
  links.configure([bcast("nowhere1")], ONE);
  links.close();
  assertEquals(states, [
    "bcast:nowhere0 down interface nowhere0 does not exist",
    "bcast:nowhere1 down interface nowhere1 does not exist",
  ]);
  // Give the thread that waits for netlink notifications time to exit.
  await new Promise((resolve) => setTimeout(resolve, 50));
});
