/** `deno task test no-worse -- [SERVER] [--hb EXECUTABLE] [TURN…]` */
import { assert } from "@std/assert";
import { parseArgs } from "@std/cli";
import { resolve } from "node:path";
import { labNow } from "../../../src/cli/demo/lab/until.ts";
import { bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { saveJournals } from "../../support/lab/journals.ts";
import { seededRandom } from "../../support/seed.ts";
import { HB } from "../e2e/scenario.ts";
import { judge, recover } from "./judge.ts";
import { Pairs } from "./pairs.ts";
import { type ServerName, SERVERS } from "./servers.ts";
import { divide, expand, nameOf, SERVER_NAMES, type Turn } from "./turns.ts";

const words: string[] = [];
const args = parseArgs(Deno.args, {
  string: ["hb"],
  unknown: (word) => {
    words.push(word);
    return false;
  },
});
const executable = resolve(args.hb ?? HB[0]);
const named = SERVER_NAMES.filter((server) => words.includes(server));
const turns = words.filter((word) => !(word in SERVERS));
const problem = await bootProblem();

/** Plays turns on new hosts until one fails, and removes them from `left`. Returns the failure. */
async function play(server: ServerName, left: Turn[]): Promise<readonly string[]> {
  const lab = await BootedLab.open(HB, 4);
  const pairs = new Pairs(lab, SERVERS[server]);
  try {
    await pairs.create(executable);
    await recover(pairs);
    let command = `deno task test no-worse -- ${args.hb ? `--hb ${executable} ` : ""}${server}`;
    while (left.length > 0) {
      const turn = left.shift()!;
      const [name, began] = [nameOf(turn), labNow()];
      command += ` ${name}`;
      try {
        await judge(pairs, turn);
        console.log(`passed ${name} (${Math.round((labNow() - began) / 1000)} s)`);
      } catch (cause) {
        console.log(`FAILED ${name}, which began at ${new Date(began).toISOString()}: ${cause}`);
        await saveJournals(lab.hosts, "no-worse", `${server} ${name}`);
        return [command];
      }
    }
    return [];
  } finally {
    await pairs.close();
  }
}

for (const server of named.length > 0 ? named : SERVER_NAMES) {
  const name = `hb is no worse than no manager: ${server}`;
  Deno.test({
    name: problem === null ? name : `${name} (because ${problem})`,
    ignore: problem !== null,
    async fn() {
      const left = turns.length > 0
        ? turns.flatMap((word) => expand(word, server))
        : divide(seededRandom()).get(server)!;
      const failures: string[] = [];
      while (left.length > 0) failures.push(...await play(server, left));
      assert(failures.length === 0, `The last turn of each run failed:\n${failures.join("\n")}`);
    },
  });
}
