import { assertEquals } from "@std/assert";
import { ROOT } from "../../../tools/checkout.ts";
import { namespaceTest, TestNamespaces } from "./namespaces.ts";

const SOURCE = new URL("../../../src/", import.meta.url);

const SETUP = `
  ip -n host link set lo up
  ip -n host address add fd00::9/128 dev lo nodad
  ip netns exec host nft 'add table inet t
    add chain inet t out { type nat hook output priority -100; }
    add rule inet t out udp dport 1 redirect to 2'`;

/** Prints for each steady sender whether it reaches a port that is published after its start. */
const SCRIPT = `
import { createSocket } from "node:dgram";
import { execSync } from "node:child_process";
import { UdpFlowSweeper } from "${SOURCE}daemon/vip/udp_flows.ts";
const reached = new Set();
const server = createSocket("udp6").on("message", (text) => reached.add(String(text)));
await new Promise((done) => server.bind(5514, "::", done));
const senders = ["127.0.0.8", "127.0.0.9", "fd00::9"].map((address) => {
  const socket = createSocket(address.includes(":") ? "udp6" : "udp4").on("error", () => {});
  return () => new Promise((done) => socket.send(address, 514, address, done));
});
const send = async () => {
  for (const sender of senders) await sender();
  await new Promise((done) => setTimeout(done, 50));
};
await send();
execSync("nft add rule inet t out udp dport 514 redirect to 5514");
await send();
console.log([...reached].join());
new UdpFlowSweeper(() => ["127.0.0.9", "fd00::9"], console.log)
  .onEvent({ kind: "operation", action: "start", good: true });
for (let round = 0; round < 400 && reached.size < 2; round++) await send();
await send();
console.log([...reached].sort().join());
Deno.exit();
`;

namespaceTest(
  "after a start, UDP flows to a virtual IP follow a new NAT rule, and other flows keep their entries",
  async () => {
    await using spaces = await TestNamespaces.open(["host"], SETUP);
    const output = await spaces.sh([
      `ip netns exec host ${Deno.execPath()} run -A --no-check --config '${ROOT}/deno.json' - <<'END'`,
      SCRIPT,
      "END",
    ]);
    assertEquals(output, "\n127.0.0.9,fd00::9\n");
  },
);
