/** Registers a test that takes one shape of cluster through a list of steps. */
import { assert } from "@std/assert";
import { labNow } from "../../../src/cli/demo/lab/until.ts";
import { bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { saveJournals } from "../../support/lab/journals.ts";
import { HB } from "../e2e/scenario.ts";
import { awaitOk } from "./administrator.ts";
import { Cluster } from "./cluster.ts";
import { checkSites, FalseAlarm } from "./judge.ts";
import { expand, type Turn } from "./sequence.ts";
import { type Shape, titleOf } from "./shapes.ts";

const problem = await bootProblem();

/** After a step that leaves the cluster broken, the remaining steps get new hosts. */
export function year(shape: Shape, words: readonly string[], executable: string = HB[0]): void {
  const left = words.flatMap((word) => expand(word, shape));
  const name = `OK means that a failover will work: ${titleOf(shape)}`;
  Deno.test({
    name: problem === null ? name : `${name} (because ${problem})`,
    ignore: problem !== null,
    async fn() {
      const failures: string[] = [];
      while (left.length > 0) {
        const lab = await BootedLab.open(HB, shape.nodes);
        try {
          const cluster = new Cluster(lab, shape);
          await cluster.create(executable);
          await awaitOk(cluster);
          await checkSites(cluster);
          failures.push(...await playUntilBroken(cluster, left));
        } finally {
          await lab.close();
        }
      }
      assert(failures.length === 0, `The last step of each run failed:\n${failures.join("\n")}`);
    },
  });
}

/** Removes the played turns from `left`. Returns a command that repeats each failure. */
async function playUntilBroken(cluster: Cluster, left: Turn[]): Promise<readonly string[]> {
  const failures: string[] = [];
  let command = `deno task test web-year -- ${titleOf(cluster.shape)}`;
  while (left.length > 0) {
    const { name, play } = left.shift()!;
    const began = labNow();
    command += ` ${name}`;
    try {
      await play(cluster);
      console.log(`passed ${name} (${Math.round((labNow() - began) / 1000)} s)`);
    } catch (cause) {
      console.log(`FAILED ${name}, which began at ${new Date(began).toISOString()}: ${cause}`);
      failures.push(command);
      await saveJournals(cluster.nodes, "web-year", `${titleOf(cluster.shape)} ${name}`);
      if (!(cause instanceof FalseAlarm)) break;
    }
  }
  return failures;
}
