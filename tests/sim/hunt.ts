/**
 * `hunt.ts LOAD FROM SEEDS` simulates the workload LOAD with SEEDS seeds, starting at seed FROM. It
 * prints the first seed that violates safety or availability, if any.
 */
import { SCHEDULED_LOADS } from "./generate/config.ts";
import { executeRun } from "./run/execute.ts";
import { generateRun } from "./generate/by_load.ts";

const [named, from = "1", seeds = "10"] = Deno.args;
const load = SCHEDULED_LOADS.find((each) => each === named) ?? "cuts";
const UNSAFE =
  /runs on|is promoted on|is started on|too many|change (lost|present)|overwritten|Fork lost/;
/**
 * Matches the violations that count as detecting an injected bug. For the workloads `outages`,
 * `restarts` and `disturbances`, these are a needless stop or an outage. For all other workloads,
 * they are safety violations.
 */
const expected = ["outages", "restarts", "disturbances"].includes(load)
  ? /^(needless|unavailable:)/
  : UNSAFE;

for (let seed = Number(from); seed < Number(from) + Number(seeds); seed += 1) {
  const { violation } = executeRun(generateRun(load, seed), { short: true });
  if (violation === null || !expected.test(violation)) continue;
  console.log(seed);
  break;
}
