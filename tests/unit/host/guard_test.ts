import { assertEquals, assertMatch } from "@std/assert";
import { AsyncGuard } from "../../../src/host/system/guard.ts";
import { planted } from "../../support/planted_bug.ts";

const MINUTE = 60_000;

Deno.test("Guard returns the work's value, or undefined after an exception or a rejection", async () => {
  const guard = new AsyncGuard(() => 0, () => {});
  assertEquals(
    [guard.run("a", () => 1), await guard.runAsync("a", () => 2), guard.bugs],
    [1, 2, []],
  );
  assertEquals(guard.run("a", planted), undefined);
  assertEquals(await guard.runAsync("b", planted), undefined);
  assertEquals(await guard.runAsync("c", () => Promise.reject("text")), undefined);
  assertEquals(guard.bugs.map(({ part }) => part), ["a", "b", "c"]);
  assertMatch(guard.bugs[0]!.error, /^TypeError: planted at planted /);
});

Deno.test("Guard reports a part's bug once, and lists it until 15 minutes after its last repetition", () => {
  let [now, reports] = [0, 0];
  const guard = new AsyncGuard(() => now, () => reports++);
  for (; now < 60 * MINUTE; now += 10 * MINUTE) guard.run("a", planted);
  now = 64 * MINUTE;
  guard.run("a", () => {});
  assertEquals([reports, guard.bugs.length], [1, 1]);
  now = 65 * MINUTE;
  assertEquals(guard.bugs, []);
  guard.run("a", planted);
  assertEquals([reports, guard.bugs.length], [2, 1]);
});
