import { assertEquals } from "@std/assert";
import { FLOOD_CHECK_INTERVAL, FloodGuard } from "../../../src/daemon/link/flood_guard.ts";
import { asInstant } from "../../../src/model/mod.ts";

/**
 * Returns how many simultaneous datagrams from a non-peer address trigger flood detection, or null
 * if 10,000 do not.
 */
function floodOf(guard: FloodGuard, at: number): number | null {
  for (let count = 1; count <= 10_000; count += 1) {
    if (guard.note("10.0.0.9", false, asInstant(at))) return count;
  }
  return null;
}

Deno.test("1,000 datagrams from a non-peer in one second are a flood, but 500 per second are not", () => {
  const guard = new FloodGuard(["10.0.0.1"]);
  for (let at = 0; at < 10_000; at += 2) {
    assertEquals(guard.note("10.0.0.9", false, asInstant(at)), false);
  }
  assertEquals(floodOf(guard, 20_000), 1000);
  assertEquals(guard.senders, ["10.0.0.1"]);
});

Deno.test("FloodGuard does not detect a datagram flood until it knows the address of at least one peer", () => {
  const guard = new FloodGuard([]);
  assertEquals(floodOf(guard, 0), null);
  guard.note("10.0.0.2", true, asInstant(0));
  assertEquals(floodOf(guard, 0), 1);
  assertEquals(guard.senders, ["10.0.0.2"]);
});

Deno.test("a flood ends when the kernel drops fewer datagrams than the threshold", () => {
  const guard = new FloodGuard(["10.0.0.1"]);
  assertEquals(
    [0, FLOOD_CHECK_INTERVAL - 1, FLOOD_CHECK_INTERVAL].map((dropped) => guard.isOver(dropped)),
    [
      true,
      true,
      false,
    ],
  );
});
