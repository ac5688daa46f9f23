/** Golden tests for the planner. Each file in tests/golden/scheduler is one scenario. */
import { assertEquals } from "@std/assert";
import { computePlan } from "../../../../src/engine/scheduler/mod.ts";
import { planViolations } from "./verify.ts";
import { replayGoldenCases } from "../../../support/replay.ts";
import { formatPlan, parseScheduleScenario } from "./schedule_scenario.ts";

replayGoldenCases("golden/scheduler", (given) => {
  const input = parseScheduleScenario(given);
  const plan = computePlan(input);
  assertEquals(planViolations(plan, input), []);
  return formatPlan(plan);
});
