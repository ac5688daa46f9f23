/**
 * `deno task bench engine` measures, in the simulator, the CPU time that hb's cluster logic (the
 * engine) uses during a move or failover. Moves are repeated to show the time after V8 has
 * optimized the code and the CPU caches are warm.
 */
import { asNodeName, asUnitName } from "../../src/model/mod.ts";
import type { Effect } from "../../src/engine/node/mod.ts";
import { clusterConfig } from "../support/cluster_config.ts";
import { Rig, WEB } from "../unit/engine/node/rig.ts";

const [N1, N2] = [asNodeName("n1"), asNodeName("n2")];

/** Adds up the time that all nodes spend in `node.step()` while `isRunning` is true. */
class Stopwatch {
  isRunning = false;
  total = 0;

  /**
   * @param see receives the result of each `node.step()` call, and may start or stop the stopwatch.
   * The call that starts the stopwatch is included in the total.
   */
  constructor(rig: Rig, see: (effects: readonly Effect[], watch: Stopwatch) => void) {
    for (const { node } of rig.daemons.values()) {
      const step = node.step.bind(node);
      node.step = (input, now) => {
        const [wasRunning, began] = [this.isRunning, performance.now()];
        const effects = step(input, now);
        const took = performance.now() - began;
        see(effects, this);
        if (wasRunning || this.isRunning) this.total += took;
        return effects;
      };
    }
  }
}

const starts = (effects: readonly Effect[], id: string): boolean =>
  effects.some((effect) =>
    effect.kind === "runAgent" && effect.operation.action === "start" &&
    effect.operation.resource.id === id
  );

/**
 * Moves nginx `count` times. Returns the CPU time of each move, from the completed stop on one node
 * until the start on the other.
 */
function timeMoves(count: number): readonly number[] {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  const watch = new Stopwatch(rig, (effects, watch) => {
    if (starts(effects, "nginx")) watch.isRunning = false;
  });
  rig.logging = false;
  rig.onAgent = (_, { action, resource }, outcome) => {
    if (action === "stop" && resource.id === "nginx" && outcome !== null) watch.isRunning = true;
  };
  return Array.from({ length: count }, (_, move) => {
    watch.total = rig.steps.length = 0;
    rig.sendRequest(N1, { kind: "move", unit: asUnitName("web"), to: move % 2 === 0 ? N2 : N1 });
    rig.run(400);
    return watch.total;
  });
}

/**
 * Measures the CPU time of a failover, from the moment the active node is declared dead until the
 * first resource start.
 */
function timeFailover(size: number): number {
  const alone = Array.from({ length: size }, (_, at) => `v${at}`);
  const resource = Object.fromEntries(alone.map((id, at) => [id, [
    'agent = "hb:vip"',
    `params = { address = "10.1.${at >> 7}.${1 + at % 128}/32", interface = "eth0" }`,
    'prefer = ["n1"]',
  ]]));
  const rig = new Rig(clusterConfig({ nodes: 2, alone, resource }));
  for (const name of rig.names) rig.start(name);
  rig.until(() => rig.runsOn(N1).length === size, 60_000);
  rig.run(3000);
  let hasBegun = false;
  const watch = new Stopwatch(rig, (effects, watch) => {
    watch.isRunning ||= effects.some((one) =>
      one.kind === "report" && one.event.kind === "peerDead"
    );
    hasBegun ||= starts(effects, "v0");
  });
  rig.crash(N1);
  rig.until(() => hasBegun, 60_000);
  return watch.total;
}

const median = (values: readonly number[]): string =>
  (values.toSorted((one, other) => one - other)[values.length >> 1] ?? NaN).toFixed(1);

export function measureEngine(): void {
  const moves = timeMoves(1000);
  console.log(`First 10 moves: ${median(moves.slice(0, 10))} ms`);
  console.log(`Last 100 of ${moves.length} moves: ${median(moves.slice(-100))} ms`);
  const failovers = Array.from({ length: 3 }, () => timeFailover(1000));
  console.log(`Failover of 1,000 virtual IP resources: ${median(failovers)} ms`);
}
