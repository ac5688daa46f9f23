import { assertEquals, assertStringIncludes } from "@std/assert";
import type { AgentAction } from "../../../src/model/mod.ts";
import { NamespaceChild } from "./child.ts";
import { namespaceTest, TestNamespaces } from "./namespaces.ts";
import { eventually } from "../../support/eventually.ts";
import { sleepMillis } from "../../../src/cli/demo/lab/mod.ts";

/** Three hosts on one bridge, with the kernel's default locktime for neighbor entries. */
const LAN = `
  ip link add bridge type bridge && ip link set bridge up
  for i in 1 2 3; do
    ip link add port$i type veth peer name eth0 netns host$i
    ip link set port$i master bridge up
    ip -n host$i addr add 10.9.0.$i/24 brd + dev eth0
    ip -n host$i link set eth0 up
  done`;

const HOSTS = ["host1", "host2", "host3"];

const ask = (child: NamespaceChild, action: AgentAction, params: Record<string, string>) =>
  child.ask({ kind: "vip", action, params });

/**
 * Repeats the virtual IP's monitor until its result has notes, such as an address conflict, and
 * returns them.
 */
async function waitForNotes(child: NamespaceChild, params: Record<string, string>) {
  let { notes } = await ask(child, "monitor", params);
  await eventually(async () => {
    if (notes.length === 0) ({ notes } = await ask(child, "monitor", params));
    return notes.length > 0;
  });
  return notes;
}

const addressesOf = (spaces: TestNamespaces, host: string) =>
  spaces.sh([`ip -n ${host} -4 -o addr show eth0 | awk '{print $4, $6, $7, $8, $9}'`]);

namespaceTest(
  "start adds a virtual IP, monitor finds it and stop removes it, idempotently",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    const params = { address: "10.9.0.100", interface: "eth0" };

    assertEquals((await ask(host, "probe", params)).status, 7);
    assertEquals((await ask(host, "start", params)).status, 0);
    assertStringIncludes(
      await addressesOf(spaces, "host1"),
      "10.9.0.100/24 10.9.0.255 scope global secondary",
    );
    assertEquals((await ask(host, "monitor", params)).status, 0);
    assertEquals((await ask(host, "start", params)).status, 0, "starting twice is no error");
    assertEquals((await ask(host, "stop", params)).status, 0);
    assertEquals((await ask(host, "monitor", params)).status, 7);
    assertEquals((await ask(host, "stop", params)).status, 0, "stopping twice is no error");
    assertEquals((await addressesOf(spaces, "host1")).includes("10.9.0.100"), false);
  },
);

namespaceTest("the monitor detects a virtual IP that was removed externally", async () => {
  await using spaces = await TestNamespaces.open(HOSTS, LAN);
  await using host = new NamespaceChild(spaces, "host1");
  const params = { address: "10.9.0.100/24" };
  await ask(host, "start", params);
  await spaces.sh(["ip -n host1 addr del 10.9.0.100/24 dev eth0"]);
  assertEquals((await ask(host, "monitor", params)).status, 7);
});

namespaceTest(
  "a virtual IP selects its interface by subnet, and its monitor fails if that interface is down or deleted",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    const found = { address: "10.9.0.100" };
    const named = { address: "10.9.0.100", interface: "eth0" };

    assertEquals((await ask(host, "start", found)).status, 0);
    assertStringIncludes(await addressesOf(spaces, "host1"), "10.9.0.100/24");
    const elsewhere = await ask(host, "start", { address: "192.168.77.1" });
    assertEquals(elsewhere.status, 6);
    assertStringIncludes(
      elsewhere.output,
      "no interface is on a subnet that contains 192.168.77.1",
    );

    await spaces.sh(["ip -n host1 link set eth0 down"]);
    assertEquals((await ask(host, "monitor", named)).status, 1);
    await spaces.sh(["ip -n host1 link del eth0"]);
    assertEquals((await ask(host, "monitor", named)).status, 7);
    assertEquals((await ask(host, "stop", named)).status, 0, "a missing address counts as stopped");
    const started = await ask(host, "start", named);
    assertEquals(started.status, 1);
    assertStringIncludes(started.output, "interface eth0 does not exist");
  },
);

namespaceTest(
  "a virtual IP resource with several addresses adds and removes them together, and applies the configured address label",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    const params = {
      address: "10.9.0.100/24 10.9.0.101 fd00::5/64",
      interface: "eth0",
      label: "web",
    };
    const assigned = async () =>
      (await spaces.sh(["ip -n host1 -o addr show eth0"])).match(/10.9.0.10[01]|fd00::5/g) ?? [];

    assertEquals((await ask(host, "probe", params)).status, 7);
    assertEquals((await ask(host, "start", params)).status, 0);
    assertEquals(await assigned(), ["10.9.0.100", "10.9.0.101", "fd00::5"]);
    assertStringIncludes(
      await spaces.sh(["ip -n host1 addr show label eth0:web"]),
      "10.9.0.101/24",
    );
    assertEquals((await ask(host, "monitor", params)).status, 0);

    await spaces.sh(["ip -n host1 addr del 10.9.0.101/24 dev eth0"]);
    const half = await ask(host, "monitor", params);
    assertEquals(half.status, 1);
    assertStringIncludes(half.output, "10.9.0.101 is not assigned to eth0; other addresses");
    assertEquals((await ask(host, "start", params)).status, 0);
    assertEquals((await ask(host, "monitor", params)).status, 0);
    assertEquals((await ask(host, "stop", params)).status, 0);
    assertEquals(await assigned(), []);
    assertEquals((await ask(host, "monitor", params)).status, 7);
  },
);

namespaceTest(
  "with source = true, outgoing traffic uses the virtual IP as its source address until the resource stops",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    const params = { address: "10.9.0.100", interface: "eth0", source: "true" };
    const sender = async () =>
      /via (\S+) .* src (\S+)/.exec(await spaces.sh(["ip -n host1 route get 192.0.2.1"]))?.slice(1);

    const alone = await ask(host, "start", params);
    assertEquals(alone.status, 0);
    assertStringIncludes(alone.output, "no default route uses eth0");

    // hb reads only the first routes, and the kernel lists table 100 before the main table.
    await spaces.sh([
      'for table in 100 main; do for i in $(seq 5000); do echo "route add ' +
      '10.10.$((i / 256)).$((i % 256)) dev eth0 table $table"; done; done | ip -n host1 -batch -',
    ]);
    await spaces.sh(["ip -n host1 route add default via 10.9.0.2"]);
    assertEquals((await ask(host, "monitor", params)).status, 0);
    assertEquals(await sender(), ["10.9.0.2", "10.9.0.100"]);
    await spaces.sh(["ip -n host1 route replace default via 10.9.0.3"]);
    assertEquals((await ask(host, "monitor", params)).status, 0);
    assertEquals(await sender(), ["10.9.0.3", "10.9.0.100"]);

    assertEquals((await ask(host, "stop", params)).status, 0);
    assertEquals((await sender())?.[1], "10.9.0.1", "the host keeps its own way out");
  },
);

namespaceTest(
  "reloading a virtual IP resource adds new addresses and deletes removed addresses, without touching unchanged addresses",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    const reload = (before: Record<string, string>, params: Record<string, string>) =>
      host.ask({ kind: "vip", action: "reload", params, before });
    // The kernel lists addresses in the order in which they were added.
    const assigned = async () =>
      (await addressesOf(spaces, "host1")).match(/(?<=10\.9\.0\.)1\d\d(?=\/)/g);
    const first = { address: "10.9.0.100 10.9.0.101/24 10.9.0.102", interface: "eth0" };
    const second = { address: "10.9.0.103 10.9.0.102 10.9.0.100", interface: "eth0" };

    await ask(host, "start", first);
    assertEquals((await reload(first, second)).status, 0);
    assertEquals(await assigned(), ["100", "102", "103"]);
    assertEquals((await ask(host, "monitor", second)).status, 0);

    assertEquals((await reload(second, { ...second, label: "web" })).status, 0);
    assertStringIncludes(await spaces.sh(["ip -n host1 addr show eth0"]), "secondary eth0:web");
    assertEquals((await assigned())?.toSorted(), ["100", "102", "103"]);
  },
);

namespaceTest(
  "stopping the virtual IP that is a subnet's primary address does not remove other virtual IPs in that subnet",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    await spaces.sh(["ip netns exec host1 sysctl -qw net.ipv4.conf.eth0.promote_secondaries=0"]);
    const [first, second] = ["10.8.0.1/24", "10.8.0.2/24"].map((address) => (
      { address, interface: "eth0" }
    ));
    await ask(host, "start", first!);
    await ask(host, "start", second!);
    assertEquals((await ask(host, "stop", first!)).status, 0);
    assertEquals((await ask(host, "monitor", second!)).status, 0);
  },
);

/**
 * Answers the probes for every address, as some routers do; Linux's own proxy ARP ignores probes.
 * While the file exists, it answers only for addresses that end in 100. Kernels reply first.
 */
const ROUTER = `
import os, socket
s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3)); s.bind(("eth0", 0))
mac = s.getsockname()[4]; s.settimeout(0.1)
while not os.path.exists("/run/done"):
  try: f = s.recv(99)
  except TimeoutError: continue
  if f[12:14] == bytes([8, 6]) and f[21] == 1 and f[28:32] == bytes(4):
    last, reply = f[41], f[12:21] + bytes([2]) + mac + f[38:42] + f[22:32]
  elif f[12:14] == bytes([0x86, 0xdd]) and f[54] == 135 and f[22:38] == bytes(16):
    last, reply = f[77], f[12:54] + bytes([136]) + f[55:]
  else: continue
  if last == 100 or not os.path.exists("/run/narrow"):
    s.send(f[6:12] + mac + reply)`;

for (
  const [version, addressAt] of [
    ["IPv4", (last: number): string => `10.9.0.${last}/24`],
    ["IPv6", (last: number): string => `fd00::${last.toString(16)}/64`],
  ] as const
) {
  namespaceTest(
    `a host that takes the virtual IP later is reported, but a proxy router is not (${version})`,
    async () => {
      await using spaces = await TestNamespaces.open(HOSTS, LAN);
      await using one = new NamespaceChild(spaces, "host1");
      const add = (host: string, last: number): string =>
        `ip -n ${host} addr add ${addressAt(last)} dev eth0 ${version === "IPv6" ? "nodad" : ""}`;
      const answerOf = async (host: string | null) => [{
        kind: "addressAnswered",
        address: addressAt(100).split("/")[0],
        mac: host &&
          (await spaces.sh([`ip -n ${host} -o link show eth0`])).match(/ether (\S+)/)?.[1],
      }];
      const params = { address: addressAt(100), interface: "eth0", garp_refresh: "1s" };
      // Every other address is in use, so a real host always replies before the router.
      const others = Array.from({ length: 251 }, (_, at) => at + 4).filter((last) => last !== 100);
      await spaces.sh([
        "ip netns add crowd; ip link add port4 type veth peer name eth0 netns crowd",
        "ip link set port4 master bridge up; ip -n crowd link set eth0 up; touch /run/narrow",
        "ip -n host1 addr add fd00::1/64 dev eth0 nodad",
        ...others.map((last) => add("crowd", last)),
      ]);
      const router = spaces.sh([`ip netns exec host3 timeout 120 python3 -c '${ROUTER}'`]);
      try {
        await one.ask({ kind: "lease" });
        await ask(one, "start", params);
        assertEquals(await waitForNotes(one, params), await answerOf("host3"));
        await spaces.sh(["rm /run/narrow"]);
        assertEquals(await waitForNotes(one, params), await answerOf(null));
        await sleepMillis(3000);
        assertEquals((await ask(one, "monitor", params)).notes, []);
        await spaces.sh([add("host2", 100)]);
        assertEquals(await waitForNotes(one, params), await answerOf("host2"));
      } finally {
        await ask(one, "stop", params);
        await spaces.sh(["touch /run/done"]);
        await router;
      }
    },
  );
}

namespaceTest(
  "the monitor of a virtual IP reports when an address conflict with another host begins and when it ends",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using one = new NamespaceChild(spaces, "host1");
    await using two = new NamespaceChild(spaces, "host2");
    const params = { address: "10.9.0.100", interface: "eth0" };
    assertEquals((await ask(one, "start", params)).notes, []);

    const mac = (await spaces.sh(["ip -n host1 -o link show eth0"])).match(/ether (\S+)/)?.[1];
    assertEquals((await ask(two, "start", params)).status, 0);
    const expectedNotes = [{ kind: "addressAnswered", address: "10.9.0.100", mac }];
    assertEquals(await waitForNotes(two, params), expectedNotes);
    assertEquals(
      (await ask(two, "monitor", params)).notes,
      [],
      "the conflict is reported only once",
    );
    await ask(one, "stop", params);
    assertEquals(await waitForNotes(two, params), [{ ...expectedNotes[0], mac: null }]);
  },
);

namespaceTest(
  "with conflict = refuse, a start fails if another host answers for the address",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using one = new NamespaceChild(spaces, "host1");
    await using two = new NamespaceChild(spaces, "host2");
    const params = { address: "10.9.0.100", interface: "eth0", conflict: "refuse" };
    assertEquals((await ask(one, "start", params)).status, 0, "no host has the address");
    assertEquals((await ask(one, "start", params)).status, 0, "this host itself has the address");

    const refused = await ask(two, "start", params);
    assertEquals(refused.status, 1);
    const mac = await macOf(spaces, "host1");
    assertStringIncludes(
      refused.output,
      `Cannot start 10.9.0.100: the address is in use by ${mac};`,
    );
    assertEquals((await addressesOf(spaces, "host2")).includes("10.9.0.100"), false);
    assertEquals((await ask(two, "monitor", params)).status, 7);

    await ask(one, "stop", params);
    assertEquals(
      (await ask(two, "start", params)).status,
      0,
      "the other host has removed the address",
    );
  },
);

namespaceTest(
  "with conflict = refuse, a start fails if duplicate address detection is unavailable",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using bare = new NamespaceChild(spaces, "host1", ["setpriv", "--bounding-set=-net_raw"]);
    const params = { address: "10.9.0.100", interface: "eth0" };
    const refused = await ask(bare, "start", { ...params, conflict: "refuse" });
    assertEquals(refused.status, 4);
    assertStringIncludes(refused.output, "cannot check for a duplicate address");
    assertEquals((await ask(bare, "start", { ...params, conflict: "warn" })).status, 0);
  },
);

/**
 * Returns the MAC address in host3's neighbor table for `address`, or undefined if there is none.
 */
const neighborMac = async (spaces: TestNamespaces, address: string) =>
  (await spaces.sh([`ip -n host3 neigh show ${address}`])).match(/lladdr (\S+)/)?.[1];

const macOf = async (spaces: TestNamespaces, host: string) =>
  (await spaces.sh([`ip -n ${host} -o link show eth0`])).match(/ether (\S+)/)?.[1];

namespaceTest("a third host's ARP table follows a virtual IP to its new node", async () => {
  await using spaces = await TestNamespaces.open(HOSTS, LAN);
  await using one = new NamespaceChild(spaces, "host1");
  await using two = new NamespaceChild(spaces, "host2");
  const params = { address: "10.9.0.100", interface: "eth0" };
  const sendDatagram = "ip netns exec host3 bash -c 'echo > /dev/udp/10.9.0.100/9'";

  await ask(one, "start", params);
  await spaces.sh([sendDatagram]);
  const first = await macOf(spaces, "host1");
  await eventually(async () => await neighborMac(spaces, "10.9.0.100") === first);
  await ask(one, "stop", params);
  await ask(two, "start", params);
  const second = await macOf(spaces, "host2");
  await eventually(async () => await neighborMac(spaces, "10.9.0.100") === second);
});

/**
 * Makes host3 add an ARP cache entry whenever it receives a gratuitous ARP. Tests that use this can
 * treat a new entry as proof that such a packet arrived.
 */
const acceptGratuitousArp = (spaces: TestNamespaces) =>
  spaces.sh(["ip netns exec host3 sysctl -qw net.ipv4.conf.eth0.arp_accept=1"]);

const deleteNeighbor = (spaces: TestNamespaces, address: string) =>
  spaces.sh([`ip -n host3 neigh del ${address} dev eth0 2>/dev/null || true`]);

/**
 * Waits for the longest gap between two gratuitous ARP packets, and then for the packet of a second
 * virtual IP. By then, a repeated packet for the first virtual IP would have arrived.
 */
async function waitForLaterArp(spaces: TestNamespaces, host: NamespaceChild): Promise<void> {
  const address = "10.9.0.101";
  await sleepMillis(900);
  await ask(host, "start", { address });
  await eventually(async () => await neighborMac(spaces, address) !== undefined);
}

namespaceTest(
  "stopping a virtual IP cancels the gratuitous ARP packets that are still scheduled",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    await acceptGratuitousArp(spaces);
    await ask(host, "start", { address: "10.9.0.100" });
    await ask(host, "stop", { address: "10.9.0.100" });
    await deleteNeighbor(spaces, "10.9.0.100");
    await waitForLaterArp(spaces, host);
    assertEquals(await neighborMac(spaces, "10.9.0.100"), undefined);
  },
);

namespaceTest(
  "if the daemon resumes after SIGSTOP, it does not send the gratuitous ARP that became due during the pause",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    await acceptGratuitousArp(spaces);
    await ask(host, "start", { address: "10.9.0.100" });
    host.signal("SIGSTOP");
    // The next packet is due within 900 ms, and counts as late after another 250 ms.
    await sleepMillis(1200);
    await deleteNeighbor(spaces, "10.9.0.100");
    host.signal("SIGCONT");
    await waitForLaterArp(spaces, host);
    assertEquals(await neighborMac(spaces, "10.9.0.100"), undefined);
  },
);

/** A script that builds the three-host network `LAN` and gives each host an IPv6 address. */
const IPV6 = `${LAN}
  for i in 1 2 3; do
    ip -n host$i addr add fd00:9::$i/64 dev eth0 nodad
  done`;

const FLOATING = { address: "fd00:9::100/64", interface: "eth0" };

const ipv6On = (spaces: TestNamespaces, host: string) =>
  spaces.sh([`ip -n ${host} -6 -o addr show eth0 scope global | awk '{print $4, $7, $8}'`]);

namespaceTest(
  "an IPv6 virtual IP is usable immediately after its start, and can be monitored and stopped",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, IPV6);
    await using host = new NamespaceChild(spaces, "host1");
    assertEquals((await ask(host, "probe", FLOATING)).status, 7);
    assertEquals((await ask(host, "start", FLOATING)).status, 0);
    const shown = await ipv6On(spaces, "host1");
    assertStringIncludes(shown, "fd00:9::100/64");
    assertEquals(shown.includes("tentative"), false);
    assertEquals((await ask(host, "monitor", FLOATING)).status, 0);
    assertEquals((await ask(host, "start", FLOATING)).status, 0, "starting twice is no error");
    assertEquals((await ask(host, "stop", FLOATING)).status, 0);
    assertEquals((await ask(host, "stop", FLOATING)).status, 0, "stopping twice is no error");
    assertEquals((await ipv6On(spaces, "host1")).includes("fd00:9::100"), false);
    const elsewhere = await ask(host, "start", { ...FLOATING, interface: "eth7" });
    assertEquals(
      [elsewhere.status, elsewhere.output],
      [1, "Cannot start fd00:9::100: interface eth7 does not exist"],
    );
  },
);

namespaceTest(
  "if another host has an IPv6 virtual IP, hb reports the conflict, and fails the start only with conflict = refuse",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, IPV6);
    await using one = new NamespaceChild(spaces, "host1");
    await using two = new NamespaceChild(spaces, "host2");
    const strict = { ...FLOATING, conflict: "refuse" };
    assertEquals((await ask(one, "start", strict)).status, 0, "no host has the address");
    const mac = await macOf(spaces, "host1");

    const refused = await ask(two, "start", strict);
    assertEquals(refused.status, 1);
    assertStringIncludes(
      refused.output,
      `Cannot start fd00:9::100: the address is in use by ${mac};`,
    );
    assertEquals((await ipv6On(spaces, "host2")).includes("fd00:9::100"), false);

    const taken = await ask(two, "start", FLOATING);
    assertEquals(taken.status, 0);
    const expectedNotes = [{ kind: "addressAnswered", address: "fd00:9::100", mac }];
    assertEquals(await waitForNotes(two, FLOATING), expectedNotes);

    await ask(two, "stop", FLOATING);
    await ask(one, "stop", FLOATING);
    assertEquals(
      (await ask(two, "start", strict)).status,
      0,
      "the other host has removed the address",
    );
  },
);

namespaceTest(
  "a third host's neighbor table follows an IPv6 virtual IP to its new node",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, IPV6);
    await using one = new NamespaceChild(spaces, "host1");
    await using two = new NamespaceChild(spaces, "host2");
    const sendDatagram = "ip netns exec host3 bash -c 'echo > /dev/udp/fd00:9::100/9'";
    await ask(one, "start", FLOATING);
    await spaces.sh([sendDatagram]);
    const first = await macOf(spaces, "host1");
    await eventually(async () => await neighborMac(spaces, "fd00:9::100") === first);
    await ask(one, "stop", FLOATING);
    await ask(two, "start", FLOATING);
    const second = await macOf(spaces, "host2");
    await eventually(async () => await neighborMac(spaces, "fd00:9::100") === second);
  },
);

namespaceTest(
  "with source = true, traffic keeps the virtual IP as source and the default route's MTU, even after a new default route appears",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    const params = { address: "10.9.0.100", interface: "eth0", source: "true" };
    const route = "default via 10.8.0.1 dev eth0 onlink mtu 1300";
    for (const [action, protocol] of [["start", "boot"], ["monitor", "dhcp"]] as const) {
      await spaces.sh([`ip -n host1 route prepend ${route} proto ${protocol}`]);
      assertEquals((await ask(host, action, params)).output, "");
      const used = await spaces.sh(["ip -n host1 route get 192.0.2.1"]);
      assertStringIncludes(used, "src 10.9.0.100");
      assertStringIncludes(used, "mtu 1300");
    }
  },
);

namespaceTest(
  "with preferred_lft = 0, the host does not use an IPv6 virtual IP as its source address",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, IPV6);
    await using host = new NamespaceChild(spaces, "host1");
    const params = { ...FLOATING, interface: "eth7", interfaces: "n1=eth0", preferred_lft: "0" };
    assertEquals((await ask(host, "start", params)).status, 0);
    assertStringIncludes(await spaces.sh(["ip -n host1 addr show deprecated"]), FLOATING.address);
    assertStringIncludes(await spaces.sh(["ip -n host1 route get fd00:9::101"]), "src fd00:9::1 ");
  },
);

namespaceTest(
  "a probe finds a virtual IP even if the kernel's netlink notification about it was lost or never sent",
  async () => {
    await using spaces = await TestNamespaces.open(HOSTS, LAN);
    await using host = new NamespaceChild(spaces, "host1");
    await spaces.sh([
      "ip -n host1 link add idle type veth peer name off",
      "ip -n host1 link set idle up",
    ]);
    const noCarrier = { ...FLOATING, interface: "idle" };
    assertEquals((await ask(host, "probe", noCarrier)).status, 7);
    await spaces.sh([`ip -n host1 addr add ${FLOATING.address} dev idle nodad`]);
    assertEquals((await ask(host, "probe", noCarrier)).status, 0);

    const addresses = Array.from({ length: 1000 }, (_, at) => `10.7.${at >> 7}.${1 + at % 128}/16`);
    const many = { address: addresses.join(" "), interface: "eth0" };
    host.signal("SIGSTOP");
    await spaces.sh([`printf 'addr add %s dev eth0\\n' ${many.address} | ip -n host1 -batch -`])
      .finally(() => host.signal("SIGCONT"));
    assertEquals((await ask(host, "probe", many)).status, 0);
    assertEquals((await ask(host, "stop", many)).status, 0);
    assertEquals((await addressesOf(spaces, "host1")).includes("10.7."), false);
  },
);
