import { assertEquals } from "@std/assert";
import { seededRandom } from "../../support/seed.ts";
import { EVENTS } from "./events.ts";
import { divide, expand, nameOf } from "./turns.ts";

Deno.test("the gate plays every event, and the name of each turn repeats it", () => {
  const played = new Set<string>();
  for (const [server, turns] of divide(seededRandom())) {
    for (const turn of turns) {
      assertEquals(expand(nameOf(turn), server), [turn]);
      played.add(turn[0]!.event);
    }
  }
  assertEquals(played, new Set(Object.keys(EVENTS)));
});
