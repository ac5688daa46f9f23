/**
 * Generates concurrent configuration changes, and the faults and manual edits that interrupt them.
 */
import { Random } from "../../../src/base/mod.ts";
import { asNodeName, type Millis, type NodeName } from "../../../src/model/mod.ts";
import { IDEAL_HARDWARE } from "../cluster/cluster.ts";
import { generateGroupsToml, parseConfigLines } from "./config.ts";
import type { Fault, ScheduledFault } from "../faults/fault.ts";
import { isolationFault, SAFEGUARD_TOML } from "./focused.ts";
import type { RunSpec } from "./run_spec.ts";

const DEADTIME = 1000;
const EPISODES = 2;
/**
 * The duration of one test episode. It is long enough for all of the episode's faults and
 * configuration changes to end.
 */
const EPISODE: Millis = 12_000;
const MERGE_AT: Millis = 10_000;
const SHAPES = [
  [3, []],
  [3, []],
  [3, []],
  [3, []],
  [3, []],
  [4, []],
  [5, []],
  [3, SAFEGUARD_TOML.fencing],
  [2, SAFEGUARD_TOML.arbiter],
  [2, SAFEGUARD_TOML.fencing],
] as const;

interface EpisodeContext {
  readonly random: Random;
  readonly names: readonly NodeName[];
  readonly episode: number;
  /**
   * Returns a random time at which the first `hb set` commands of this test episode are still in
   * progress.
   */
  readonly midChange: () => Millis;
}

export function generateTransactionRun(seed: number): RunSpec {
  const random = new Random(seed);
  const [nodes, safeguard] = random.pick(SHAPES);
  const names = Array.from({ length: nodes }, (_, index) => asNodeName(`n${index + 1}`));
  const shape = { nodes, units: 1, keepalive: 200, deadtime: DEADTIME, failback: false };
  const [slowest, slowestWrite] = [random.pick([1, 25]), random.pick([0, 20, 100])];
  const midChange = (): Millis => random.between(25, 60 + 4 * (slowest + slowestWrite));
  const mayFork = nodes === 2 && safeguard === SAFEGUARD_TOML.fencing && seed % 2 === 0;
  const faults = Array.from({ length: EPISODES }, (_, episode) => {
    const draw = mayFork && episode === EPISODES - 1
      ? fork
      : random.pick([interruption, interruption, manualEdit, rollout, reinstallation]);
    const merge: ScheduledFault = {
      at: MERGE_AT,
      fault: { kind: "merge", node: random.pick(names) },
    };
    return [...draw({ random, names, episode, midChange }), merge]
      .map(({ at, fault }) => ({ at: 2 * DEADTIME + episode * EPISODE + at, fault }));
  });
  const config = parseConfigLines([...generateGroupsToml(random, shape, names), ...safeguard]);
  return {
    load: "transactions",
    seed,
    config: mayFork ? { ...config, waitForAll: false } : config,
    networkConditions: { loss: random.pick([0, 0.03]), doubling: 0.02, slowest },
    agentProfile: { slowestStart: 50, slowestStop: 30, startFails: 0 },
    hardware: { ...IDEAL_HARDWARE, boot: DEADTIME, slowestDevice: 100, slowestWrite },
    starts: {},
    faults: faults.flat().toSorted((one, other) => one.at - other.at),
  };
}

/**
 * Returns `hb set` commands at three times: before a fault, while it lasts, and as the nodes
 * rejoin.
 */
function commands({ random, names }: EpisodeContext): ScheduledFault[] {
  return [0, random.between(1000, 3000), random.between(3000, 5000)].flatMap((at) =>
    Array.from({ length: random.between(1, 2) }, (): ScheduledFault => ({
      at: at + random.pick([0, 0, 5, 40]),
      fault: { kind: "set", node: random.pick(names) },
    }))
  );
}

function drawFault({ random, names }: EpisodeContext, node: NodeName): Fault {
  const duration = random.pick([100, random.between(500, 4000), 4000]);
  return random.pick<Fault>([
    isolationFault(node, names, false, duration),
    isolationFault(node, names, random.chance(0.5), duration),
    { kind: "crash", node, for: duration },
    { kind: "kill", node, for: random.pick([20, duration]) },
    { kind: "leave", node, for: DEADTIME + duration },
    { kind: "disk", node, for: duration },
    { kind: "readOnlyConfig", node, for: duration },
    { kind: "slowDisk", node, for: duration },
  ]);
}

/**
 * Returns `hb set` commands and faults that interrupt them. A two-node cluster gets only one fault.
 * With several faults, each node could run alone in turn, and their configurations could diverge.
 */
function interruption(draw: EpisodeContext): ScheduledFault[] {
  const { random, names, midChange } = draw;
  const at = midChange();
  const faults = names.length > 2 && random.chance(0.25)
    ? names.map((node): ScheduledFault => (
      { at, fault: { kind: "crash", node, for: random.pick([200, 200, 4000]) } }
    ))
    : Array.from({ length: names.length > 2 ? random.between(1, 3) : 1 }, (): ScheduledFault => ({
      at: random.pick([at, at, midChange(), random.between(0, 3000)]),
      fault: drawFault(draw, random.pick(names)),
    }));
  return [...commands(draw), ...faults];
}

/**
 * Returns `hb set` commands and a concurrent manual edit of one host's cluster.toml, possibly while
 * that host has a fault.
 */
function manualEdit(draw: EpisodeContext): ScheduledFault[] {
  const { random, names, episode: edit, midChange } = draw;
  const node = random.pick(names);
  const then = random.pick(["nothing", "reload", "restart"] as const);
  return [
    ...commands(draw),
    ...random.chance(0.5) ? [{ at: midChange(), fault: drawFault(draw, node) }] : [],
    { at: random.pick([0, midChange(), 900]), fault: { kind: "edit", node, edit, then } },
  ];
}

/**
 * Simulates a configuration management tool, which makes the same edit to cluster.toml on every
 * host.
 */
function rollout(draw: EpisodeContext): ScheduledFault[] {
  const { random, names, episode: edit } = draw;
  const then = random.pick(["reload", "restart"] as const);
  const edits = names.map((node): ScheduledFault => (
    { at: random.between(0, 2000), fault: { kind: "edit", node, edit, then } }
  ));
  return [...edits, ...random.chance(0.5) ? commands(draw) : []];
}

/**
 * Reinstalls a host, usually while `hb set` commands run. The reinstallation may erase a copy of a
 * configuration change that only a bare majority has saved. No other fault is added, because it
 * could destroy the last copy.
 */
function reinstallation(draw: EpisodeContext): ScheduledFault[] {
  const { random, names, midChange } = draw;
  const [node, stale] = [random.pick(names), random.chance(0.5)];
  const fault: Fault = { kind: "reinstall", node, stale, for: random.between(200, 4000) };
  return [{ at: midChange(), fault }, ...random.chance(0.7) ? commands(draw) : []];
}

/** Each node of a pair runs alone in turn and commits a change, so one change must lose. */
function fork({ random, names }: EpisodeContext): ScheduledFault[] {
  const [first, second] = (random.chance(0.5) ? names : names.toReversed()) as [NodeName, NodeName];
  return [
    { at: 0, fault: { kind: "leave", node: second, for: 3000 } },
    { at: 1000, fault: { kind: "set", node: first } },
    { at: 2000, fault: { kind: "leave", node: first, for: 7000 } },
    { at: random.between(5000, 7000), fault: { kind: "set", node: second } },
  ];
}
