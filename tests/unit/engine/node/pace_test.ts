/** The load throttle, which limits concurrent agents according to the engine's delays. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { DEFAULT_OPTIONS, instant } from "../../../../src/model/mod.ts";
import { LoadThrottle } from "../../../../src/engine/node/load_throttle.ts";

const CONFIG = { keepalive: 200, deadtime: 1000, options: DEFAULT_OPTIONS };

const note = (pace: LoadThrottle, late: number, now: number) =>
  pace.note(late, CONFIG, instant(now)).map((event) => event.kind === "heldUp" ? event.by : event);
const atOnce = (pace: LoadThrottle, now: number) =>
  pace.agentsAtOnce("ready", CONFIG, instant(now));

Deno.test("the concurrency limit is twice the number of processors, unless node_action_limit is set", () => {
  const pace = new LoadThrottle(4);
  assertEquals(atOnce(pace, 0), 8);
  const options = { ...DEFAULT_OPTIONS, nodeActionLimit: 3 };
  assertEquals(pace.agentsAtOnce("ready", { ...CONFIG, options }, instant(0)), 3);
});

Deno.test("a local stop has no concurrency limit", () => {
  assertEquals(new LoadThrottle(1).agentsAtOnce("releasing", CONFIG, instant(0)), Infinity);
});

Deno.test("each delay halves the concurrency limit, which recovers when the delays end", () => {
  const pace = new LoadThrottle(2);
  note(pace, 60, 1000);
  assertEquals(atOnce(pace, 1000), 2);
  note(pace, 60, 1100);
  assertEquals(atOnce(pace, 1100), 2, "at most once per keepalive interval");
  note(pace, 60, 1200);
  note(pace, 60, 1400);
  assertEquals(atOnce(pace, 1400), 1, "never below one");
  assertEquals([atOnce(pace, 2399), atOnce(pace, 2400), atOnce(pace, 3400)], [1, 2, 4]);
});

Deno.test("delays that peers may notice are logged at most once a minute, with the worst value", () => {
  const pace = new LoadThrottle(2);
  assertEquals(note(pace, 100, 1000), []);
  assertEquals(note(pace, 101, 2000), [101]);
  assertEquals(note(pace, 400, 3000), []);
  assertEquals(note(pace, 150, 61_999), []);
  assertEquals(note(pace, 120, 62_000), [400]);
});

Deno.test("the worst delay is remembered for one to two days", () => {
  const pace = new LoadThrottle(2);
  note(pace, 300, 0);
  note(pace, 40, 1000);
  const worst = (now: number) => pace.view("ready", CONFIG, instant(now)).worstLateness;
  const day = 86_400_000;
  assertEquals([worst(1000), worst(1.5 * day), worst(3 * day)], [300, 300, 0]);
});
