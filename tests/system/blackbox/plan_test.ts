/**
 * Tests that the fixed random seed still generates the important fault scenarios. A change to the
 * generator could otherwise drop them unnoticed.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { FIXED_DISK_SEED, generateDiskPlan, ingredientOf } from "./disk_plan.ts";
import { guaranteeForRound } from "./guarantees.ts";
import { FIXED_SEED, generatePlan, type NemesisStep } from "./plan.ts";

function nameOf(step: NemesisStep): string {
  if (step.kind === "systemctl") return step.verbs.join(",");
  return step.kind === "partition" ? `drop-${step.drops}` : step.kind;
}

Deno.test("the fault plan for the fixed seed includes a daemon stop during probes, and partitions with and without maintenance mode", () => {
  const { shape, rounds } = generatePlan(FIXED_SEED);
  assertEquals([shape.nodes, shape.fencing, shape.monitorSeconds], [3, false, 1]);
  const text = rounds
    .map((round) => round.map((step) => `${nameOf(step)}@${step.target}`).join(" ")).join("\n");
  assertMatch(text, /restart,stop@0$/m);
  assertMatch(text, /^drop-all@0$/m);
  assertMatch(text, /^suspend@\d drop-all@0 resume@[12]$/m);
});

Deno.test("the fault plan for the fixed seed includes concurrent configuration changes, write failures and a node reinstallation", () => {
  const kinds: readonly string[] = generatePlan(FIXED_SEED).rounds.flat().map(({ kind }) => kind);
  const wanted = ["concurrentSet", "writeFailure", "copyFile", "reinstall"];
  assertEquals(wanted.filter((kind) => !kinds.includes(kind)), []);
});

Deno.test("the disk plan for the fixed seed has every user and job, a refusal, and a power loss during a forced command", () => {
  const { shape, rounds } = generateDiskPlan(FIXED_DISK_SEED);
  const namesIn = (outcome: string): readonly string[] =>
    rounds.filter((round) => guaranteeForRound(shape, round).outcome === outcome).flat()
      .map(ingredientOf);
  const wanted = ["container", "bindMount", "backup", "logReader", "login", "starter", "mirror"];
  assertEquals(shape.mount, "unit");
  assertEquals(wanted.filter((name) => !namesIn("moves").includes(name)), []);
  assert(namesIn("refuses").length > 0);
  assert(rounds.some((round) =>
    round.some((step) => step.kind === "command" && step.isForced) &&
    round.at(-1)?.kind === "powerLoss"
  ));
});
