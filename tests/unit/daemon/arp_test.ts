import { assertEquals } from "@std/assert";
import { arpSenderMac, buildArpFrame } from "../../../src/daemon/vip/arp.ts";
import { formatIpv4 } from "../../../src/host/net/ip.ts";
import { formatMac } from "../../../src/daemon/vip/packet_socket.ts";
import { haveSameNetworkPrefix, parseIpv4 } from "../../../src/base/mod.ts";

const MAC = Uint8Array.of(2, 0xfc, 0, 0, 0, 1);
const address = (text: string) => parseIpv4(text)!;
const hex = (bytes: Uint8Array) => [...bytes].map((b) => b.toString(16).padStart(2, "0")).join("");

Deno.test("a gratuitous ARP frame has the layout of RFC 826", () => {
  const frame = buildArpFrame(1, MAC, address("10.0.0.5"), new Uint8Array(6), address("10.0.0.5"));
  assertEquals(
    hex(frame),
    "ffffffffffff" + "02fc00000001" + "0806" + "0001" + "0800" + "06" + "04" + "0001" +
      "02fc00000001" + "0a000005" + "000000000000" + "0a000005",
  );
});

Deno.test("arpSenderMac returns the sender's MAC address for an ARP reply, and null for an ARP probe or a truncated frame", () => {
  const reply = buildArpFrame(2, MAC, address("10.0.0.5"), MAC, address("10.0.0.9"));
  const probe = buildArpFrame(1, MAC, 0, new Uint8Array(6), address("10.0.0.5"));
  assertEquals(arpSenderMac(reply, address("10.0.0.5")), formatMac(MAC));
  assertEquals(arpSenderMac(probe, address("10.0.0.5")), null);
  assertEquals(arpSenderMac(reply.subarray(0, 41), address("10.0.0.5")), null);
});

Deno.test("parseIpv4 rejects malformed addresses", () => {
  for (
    const wrong of ["", "10.0.0", "10.0.0.256", "10.0.0.01", "10.0.0.1.", " 10.0.0.1", "1e1.0.0.1"]
  ) {
    assertEquals(parseIpv4(wrong), null, wrong);
  }
  assertEquals(formatIpv4(address("255.1.0.254")), "255.1.0.254");
});

Deno.test("haveSameNetworkPrefix compares only the prefix bits of two IPv4 addresses", () => {
  const isIn = (one: string, other: string, prefix: number) =>
    haveSameNetworkPrefix(address(one), address(other), prefix);
  assertEquals(isIn("10.0.0.200", "10.0.0.1", 24), true);
  assertEquals(isIn("10.0.0.200", "10.0.0.1", 25), false);
  assertEquals(isIn("192.168.1.1", "10.0.0.1", 0), true);
  assertEquals(isIn("10.0.0.1", "10.0.0.1", 32), true);
});
