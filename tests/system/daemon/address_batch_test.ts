import { assertEquals } from "@std/assert";
import { NamespaceChild } from "./child.ts";
import { namespaceTest, TestNamespaces } from "./namespaces.ts";

const LAN = `
  ip link add port type veth peer name eth0 netns host && ip link set port up
  ip -n host link set eth0 up
  ip netns exec host sysctl -qw net.ipv4.conf.all.promote_secondaries=0
  ip netns exec host sysctl -qw net.ipv4.conf.eth0.promote_secondaries=0`;

const on = (address: string) => ({ address, interface: "eth0" });

const assigned = async (spaces: TestNamespaces) =>
  (await spaces.sh(["ip -n host -o addr show eth0 scope global | awk '{print $4}'"])).trim();

namespaceTest(
  "when many virtual IPs start or stop together, all addresses are changed before the first result is reported",
  async () => {
    await using spaces = await TestNamespaces.open(["host"], LAN);
    await using host = new NamespaceChild(spaces, "host");
    const all = Array.from(
      { length: 600 },
      (_, at) => on(at % 3 ? `10.8.${at >> 7}.${at % 128 + 1}/32` : `fd00::1:${at}/64`),
    );
    for (const [action, count] of [["start", 600], ["stop", 0]] as const) {
      assertEquals(await host.ask({ kind: "vips", action, all }), {
        atFirstResult: count,
        results: all.map(() => 0),
      });
    }
  },
);

namespaceTest(
  "if several virtual IPs start together, a cancelled or failed start does not affect the other addresses",
  async () => {
    await using spaces = await TestNamespaces.open(["host"], LAN);
    await using host = new NamespaceChild(spaces, "host");
    await spaces.sh(["ip netns exec host sysctl -qw net.ipv6.conf.eth0.disable_ipv6=1"]);
    const all = ["10.8.0.1/32", "fd00::1/64", "10.8.0.3/32"].map(on);
    const { results } = await host.ask({ kind: "vips", action: "start", all, cancel: 0 });
    assertEquals(results, ["timedOut", 4, 0]);
    assertEquals(await assigned(spaces), "10.8.0.3/32");
  },
);

namespaceTest(
  "stopping several virtual IPs together keeps the other addresses in their subnet",
  async () => {
    await using spaces = await TestNamespaces.open(["host"], LAN);
    await using host = new NamespaceChild(spaces, "host");
    const all = ["10.8.0.1/24", "10.8.0.2/24", "10.8.0.3/24"].map(on);
    await host.ask({ kind: "vips", action: "start", all });
    await host.ask({ kind: "vips", action: "stop", all: all.slice(0, 2) });
    assertEquals(await assigned(spaces), "10.8.0.3/24");
  },
);

namespaceTest(
  "if a virtual IP resource lists several addresses, an address without a prefix length uses the first address's prefix length",
  async () => {
    await using spaces = await TestNamespaces.open(["host"], LAN);
    await using host = new NamespaceChild(spaces, "host");
    await host.ask({ kind: "vip", action: "start", params: on("10.8.0.1/24 10.8.0.2") });
    assertEquals(await assigned(spaces), "10.8.0.1/24\n10.8.0.2/24");
  },
);
