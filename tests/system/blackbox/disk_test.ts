/** Runs the black-box test on a shared disk with one fixed random seed. */
import { assert } from "@std/assert";
import { bootProblem } from "../../support/lab/booted_host.ts";
import { HB } from "../e2e/scenario.ts";
import { FIXED_DISK_SEED } from "./disk_plan.ts";
import { runSeed } from "./run_seed.ts";

const NAME = "a shared disk that is in use keeps its writes if faults interrupt commands";
const problem = await bootProblem();

Deno.test({
  name: problem === null ? NAME : `${NAME} (because ${problem})`,
  ignore: problem !== null,
  fn: async () => {
    const report = await runSeed({ seed: FIXED_DISK_SEED, executable: HB[0], disk: true });
    assert(report === null, report ?? "");
  },
});
