/** Golden tests for the planner. Each file in tests/golden/scheduler is one scenario. */
import { assertEquals } from "@std/assert";
import { schedule } from "../../../../src/engine/scheduler/mod.ts";
import { verify } from "./verify.ts";
import { replay } from "../../../support/replay.ts";
import { readStory, tellPlan } from "./story.ts";

replay("golden/scheduler", (given) => {
  const input = readStory(given);
  const plan = schedule(input);
  assertEquals(verify(plan, input), []);
  return tellPlan(plan);
});
