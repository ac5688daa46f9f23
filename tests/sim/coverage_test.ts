/**
 * The coverage counters parse datagrams. If the format changed unnoticed, they would wrongly report
 * untested situations.
 */
import { assertEquals } from "@std/assert";
import { nodeName } from "../../src/model/mod.ts";
import { encodeMessage } from "../../src/engine/wire/addressed_message.ts";
import { parseOrderHeader } from "./checks/coverage.ts";

Deno.test("parseOrderHeader reads the epoch and target generation from an encoded order", () => {
  const epoch = { counter: 7, node: nodeName("n1"), generation: 3 };
  const bytes = encodeMessage({
    to: { node: nodeName("n2"), generation: 5 },
    at: 12,
    message: { kind: "instruct", epoch, orders: [] },
  }, 1);
  assertEquals(parseOrderHeader(bytes), { epoch, generation: 5 });
});
