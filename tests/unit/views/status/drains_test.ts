import { assertEquals } from "@std/assert";
import { asNodeName, asResourceId } from "../../../../src/model/mod.ts";
import { describeDrain } from "../../../../src/views/status/mod.ts";

Deno.test("a drain's description gives a number only if it has counted connections", () => {
  const drain = { node: asNodeName("n1"), resource: asResourceId("vip") };
  assertEquals([0, 1].map((connections) => describeDrain({ ...drain, connections })), [
    "n1 is finishing its connections to vip",
    "n1 is finishing 1 connection to vip",
  ]);
});
