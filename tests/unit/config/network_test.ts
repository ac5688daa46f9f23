/** Parsing and matching of IPv4 and IPv6 networks. */
import { assertEquals } from "@std/assert";
import { isInNetwork, parseIpNetwork } from "../../../src/config/schema/address.ts";

const isIn = (address: string, network: string): boolean | null => {
  const parsed = parseIpNetwork(network);
  return parsed && isInNetwork(address, parsed);
};

Deno.test("isInNetwork compares the bits within the prefix length", () => {
  assertEquals(isIn("10.0.0.7", "10.0.0.0/24"), true);
  assertEquals(isIn("10.0.1.7", "10.0.0.0/24"), false);
  assertEquals(isIn("10.0.1.7", "10.0.0.5/16"), true);
  assertEquals(isIn("10.0.0.7", "10.0.0.7"), true);
  assertEquals(isIn("10.0.0.8", "10.0.0.7"), false);
  assertEquals(isIn("203.0.113.9", "0.0.0.0/0"), true);
  assertEquals(isIn("fd00::1:2", "fd00::/8"), true);
  assertEquals(isIn("fe80::1%eth0", "fe80::/10"), true);
  assertEquals(isIn("2001:db8:0:1::9", "2001:db8:0:1::/64"), true);
  assertEquals(isIn("2001:db8:0:2::9", "2001:db8:0:1::/64"), false);
  assertEquals(isIn("::1", "::1"), true);
});

Deno.test("an IPv4-mapped address counts as IPv4, and IPv4 and IPv6 never match each other", () => {
  assertEquals(isIn("::ffff:10.0.0.7", "10.0.0.0/24"), true);
  assertEquals(isIn("10.0.0.7", "::ffff:10.0.0.0/24"), true);
  assertEquals(isIn("10.0.0.7", "::/0"), false);
  assertEquals(isIn("::1", "0.0.0.0/0"), false);
});

Deno.test("parseIpNetwork returns null for malformed text", () => {
  for (const text of ["", "10.0.0.0/33", "10.0.0/8", "fd00::/129", "::1/", "a", "10.0.0.1/8/8"]) {
    assertEquals([text, parseIpNetwork(text)], [text, null]);
  }
});

Deno.test("parseIpNetwork accepts a zone such as %eth0 only between an IPv6 address and its prefix length", () => {
  assertEquals(isIn("fe80::2", "fe80::1%eth0/64"), true);
  assertEquals([parseIpNetwork("fe80::1/64%eth0"), parseIpNetwork("10.0.0.1%eth0")], [null, null]);
});
