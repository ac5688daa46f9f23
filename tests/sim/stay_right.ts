/**
 * The liveness check under permanent faults. Within a time limit, the connected majority must run
 * every group on exactly one host.
 */
import type { Random } from "../../src/base/mod.ts";
import { type NodeName, unitsOf } from "../../src/model/mod.ts";
import { mend, Violation, type Watch } from "./checks.ts";
import { coreOf, type Lasting, promisedUnder } from "./lasting.ts";
import type { Stage } from "./scene.ts";
import { unheld } from "./settled.ts";

/**
 * The time limit, in deadtimes. It is longer with fencing, which backs off after repeated failures.
 */
const PATIENCE = 40;
const PATIENCE_WITH_FENCING = 150;

/** All groups must run for this many deadtimes in a row, which is longer than a takeover. */
const STEADY = 4;

/** The number of times that a resource is then killed and must recover. */
const DEATHS = 2;

export function stayRight(stage: Stage, watch: Watch, lasting: Lasting, random: Random): void {
  const { cluster, config } = stage;
  mend(stage);
  // Let the shutdowns in progress finish, then start those daemons again.
  cluster.run(config.deadtime);
  mend(stage);
  cluster.run(config.initdead + config.deadtime);
  const core = coreOf(config, lasting);
  if (core === null || !promisedUnder(config, lasting).atLeastOne) return;
  for (const name of core) watch.operator.intervene(name);
  watch.calm();
  settle(stage, core);
  for (let death = 0; death < DEATHS; death += 1) {
    const { members } = random.pick(unitsOf(config));
    const first = members[0]?.id;
    for (const host of cluster.hosts.values()) if (first) host.running.delete(first);
    cluster.note("fault", `${first} dies`);
    settle(stage, core);
  }
}

function settle(stage: Stage, core: readonly NodeName[]): void {
  const { cluster, config: { deadtime, fencing } } = stage;
  const most = fencing.devices.length > 0 ? PATIENCE_WITH_FENCING : PATIENCE;
  let problem: string | null = "";
  let steady = 0;
  for (let waited = 0; waited < most + STEADY && steady < STEADY; waited += 1) {
    cluster.run(deadtime);
    problem = unheld(stage);
    steady = problem === null ? steady + 1 : 0;
  }
  if (steady < STEADY) throw new Violation(`not held: core ${core.join(" ")}, ${problem}`);
}
