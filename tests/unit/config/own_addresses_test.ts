import { assertEquals } from "@std/assert";
import { hasUnicastAddressesOf, parseConfig } from "../../../src/config/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";

const unicast = (net: number): string =>
  `{ kind = "ucast", interface = "eth${net}", addresses = { a = "10.${net}.0.1", b = "10.${net}.0.2" } }`;

function isNodeA(links: readonly string[], ...addresses: readonly string[]): boolean {
  const text = `cluster.name = "c"\nnode = [{ name = "a" }, { name = "b" }]\nlink = [${links}]`;
  const interfaces = [{ name: "eth0", up: true, broadcast: true, addresses }];
  return hasUnicastAddressesOf(asNodeName("a"), parseConfig(text, "").config!, { interfaces });
}

Deno.test("only all of its unicast addresses identify a renamed host", () => {
  const links = [unicast(0), unicast(1)];
  assertEquals(isNodeA(links, "10.0.0.1/24", "10.1.0.1/24"), true);
  assertEquals(isNodeA(links, "10.0.0.9/24", "10.1.0.1/24"), false);
  assertEquals(isNodeA(['{ kind = "bcast", interface = "eth0" }'], "10.0.0.1/24"), false);
});
