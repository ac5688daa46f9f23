/** The load throttle, which runs fewer agents concurrently if the engine's timers fire late. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asInstant, PACEMAKER_DEFAULT_CLUSTER_OPTIONS } from "../../../../src/model/mod.ts";
import { LoadThrottle } from "../../../../src/engine/node/load_throttle.ts";

const CONFIG = { keepalive: 200, deadtime: 1000, options: PACEMAKER_DEFAULT_CLUSTER_OPTIONS };

const note = (throttle: LoadThrottle, late: number, now: number) =>
  throttle.note(late, CONFIG, asInstant(now)).map((event) =>
    event.kind === "heldUp" ? event.by : event
  );
const concurrencyLimit = (throttle: LoadThrottle, now: number) =>
  throttle.agentsAtOnce("ready", CONFIG, asInstant(now));

Deno.test("the concurrency limit is twice the number of processors, unless node_action_limit is set", () => {
  const throttle = new LoadThrottle(4);
  assertEquals(concurrencyLimit(throttle, 0), 8);
  const options = { ...PACEMAKER_DEFAULT_CLUSTER_OPTIONS, nodeActionLimit: 3 };
  assertEquals(throttle.agentsAtOnce("ready", { ...CONFIG, options }, asInstant(0)), 3);
});

Deno.test("while a node stops all its resources without a DC, any number of agents may run concurrently", () => {
  assertEquals(new LoadThrottle(1).agentsAtOnce("releasing", CONFIG, asInstant(0)), Infinity);
});

Deno.test("if timers fire late, hb halves the number of concurrent agents, and raises it again once timers are on time", () => {
  const throttle = new LoadThrottle(2);
  note(throttle, 60, 1000);
  assertEquals(concurrencyLimit(throttle, 1000), 2);
  note(throttle, 60, 1100);
  assertEquals(concurrencyLimit(throttle, 1100), 2, "at most once per keepalive interval");
  note(throttle, 60, 1200);
  note(throttle, 60, 1400);
  assertEquals(concurrencyLimit(throttle, 1400), 1, "never below one");
  assertEquals(
    [
      concurrencyLimit(throttle, 2399),
      concurrencyLimit(throttle, 2400),
      concurrencyLimit(throttle, 3400),
    ],
    [1, 2, 4],
  );
});

Deno.test("if timer delays exceed a threshold, hb logs the longest delay at most once a minute", () => {
  const throttle = new LoadThrottle(2);
  assertEquals(note(throttle, 100, 1000), []);
  assertEquals(note(throttle, 101, 2000), [101]);
  assertEquals(note(throttle, 400, 3000), []);
  assertEquals(note(throttle, 150, 61_999), []);
  assertEquals(note(throttle, 120, 62_000), [400]);
});

Deno.test("the load throttle reports the longest timer delay, and resets that value after one to two days", () => {
  const throttle = new LoadThrottle(2);
  note(throttle, 300, 0);
  note(throttle, 40, 1000);
  const worst = (now: number) => throttle.view("ready", CONFIG, asInstant(now)).worstLateness;
  const day = 86_400_000;
  assertEquals([worst(1000), worst(1.5 * day), worst(3 * day)], [300, 300, 0]);
});
