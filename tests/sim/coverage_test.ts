/**
 * Checks that the simulator's coverage counters can still parse hb's datagrams. If the datagram
 * format changed unnoticed, the counters would report tested situations as untested.
 */
import { assertEquals } from "@std/assert";
import { asNodeName } from "../../src/model/mod.ts";
import { encodeMessage } from "../../src/engine/wire/addressed_message.ts";
import { parseOrderHeader } from "./checks/coverage.ts";

Deno.test("parseOrderHeader reads the epoch and the recipient's generation from an encoded message that carries the DC's actions", () => {
  const epoch = { counter: 7, node: asNodeName("n1"), generation: 3 };
  const bytes = encodeMessage({
    to: { node: asNodeName("n2"), generation: 5 },
    at: 12,
    message: { kind: "instruct", epoch, orders: [] },
  }, 1);
  assertEquals(parseOrderHeader(bytes), { epoch, generation: 5 });
});
