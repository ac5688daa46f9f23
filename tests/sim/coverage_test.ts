/** What counts has to see: a counter that cannot rise says that nothing was tried. */
import { assertEquals } from "@std/assert";
import { nodeName } from "../../src/model/mod.ts";
import { encodeMessage } from "../../src/engine/wire/addressed_message.ts";
import { orderOf } from "./coverage.ts";

Deno.test("an order is told by its epoch and by the life that it is for, as it stands on the wire", () => {
  const epoch = { counter: 7, node: nodeName("n1"), generation: 3 };
  const bytes = encodeMessage({
    to: { node: nodeName("n2"), generation: 5 },
    at: 12,
    message: { kind: "instruct", epoch, orders: [] },
  }, 1);
  assertEquals(orderOf(bytes), { epoch, generation: 5 });
});
