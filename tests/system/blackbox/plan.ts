/** Generates a random cluster layout and rounds of actions from a seed. */
import { Random } from "../../../src/base/mod.ts";
import type { DiskUser } from "../../support/lab/shared_disk.ts";

export const WORKLOAD_RESOURCES = ["disk", "database", "vip"] as const;
export type WorkloadResource = typeof WORKLOAD_RESOURCES[number];

/**
 * The ways to mount a shared disk: its mount unit is a resource, or the database's unit only
 * requires that unit, or ocf:heartbeat:Filesystem mounts it.
 */
export const SHARED_MOUNTS = ["unit", "required", "Filesystem"] as const;

/** A job keeps starting a unit on all hosts: `starter` the database, and `mirror` a backup. */
export const JOBS = ["starter", "mirror"] as const;
export type Job = typeof JOBS[number];

export const COMMANDS = ["move", "standby", "ban", "restart", "maintenance"] as const;

export interface ClusterShape {
  readonly nodes: number;
  readonly fencing: boolean;
  /**
   * If true, the database and the virtual IP form a group. If false, constraints keep them
   * together.
   */
  readonly grouped: boolean;
  /** How long the disk agent's monitor action takes. A probe takes equally long. */
  readonly monitorSeconds: number;
  /** With `tmpfs`, the disk is not shared, and holds no data. */
  readonly mount: "tmpfs" | typeof SHARED_MOUNTS[number];
}

/** The resources that cluster.toml names. */
export const resourcesOf = ({ mount }: ClusterShape): readonly WorkloadResource[] =>
  WORKLOAD_RESOURCES.filter((resource) => resource !== "disk" || mount !== "required");

type Verb = "start" | "stop" | "restart" | "reload";

export type ConfigChangeAction =
  | { readonly kind: "concurrentSet" }
  | { readonly kind: "writeFailure"; readonly directory: string }
  | { readonly kind: "copyFile"; readonly verb: "reload" | "restart" }
  | { readonly kind: "reinstall"; readonly stale: boolean };

export type LoadAction =
  | { readonly kind: "user"; readonly name: DiskUser }
  | { readonly kind: "job"; readonly name: Job };

/** An hb command about the target node. The next step does not wait for its end. */
export interface CommandAction {
  readonly kind: "command";
  readonly name: typeof COMMANDS[number];
  readonly isForced: boolean;
  /** If true, the command runs on another node than its target. */
  readonly isRemote: boolean;
}

export type NemesisAction =
  | ConfigChangeAction
  | LoadAction
  | CommandAction
  /**
   * Runs `systemctl VERB hb` for each verb, without a pause. If `typo` is set, it first adds an
   * error to cluster.toml.
   */
  | { readonly kind: "systemctl"; readonly verbs: readonly Verb[]; readonly typo: boolean }
  | { readonly kind: "killDaemon"; readonly typo: boolean }
  | { readonly kind: "partition"; readonly drops: "all" | "incoming" | "outgoing" }
  /**
   * `suspend` enters maintenance mode if `resource` is null, and otherwise runs `hb unmanage`.
   * `resume` undoes it.
   */
  | { readonly kind: "suspend" | "resume"; readonly resource: WorkloadResource | null }
  | { readonly kind: "timedMaintenance"; readonly seconds: number }
  | { readonly kind: "apply"; readonly megabytes: number; readonly typo: boolean }
  | { readonly kind: "reconnect" | "hang" | "killDatabase" | "reboot" | "powerLoss" }
  | { readonly kind: "cleanup" | "move" };

export type NemesisStep = NemesisAction & {
  /**
   * The index of the target node. 0 is the active node at the start of the round, and the others
   * follow by name.
   */
  readonly target: number;
  /** Milliseconds to wait before the action. */
  readonly delay: number;
};

/**
 * A sequence of administrator actions and faults. It begins in a healthy cluster, and all of its
 * faults are repaired at its end.
 */
export type NemesisRound = readonly NemesisStep[];

export interface BlackboxPlan {
  readonly shape: ClusterShape;
  readonly rounds: readonly NemesisRound[];
}

export const ROUNDS_PER_SEED = 7;

/** The random seed of the host test. plan_test.ts checks that it generates the important faults. */
export const FIXED_SEED = 496117;

/**
 * The delays between steps, in milliseconds. Some are close to the lease duration (3 s) and
 * deadtime (4 s).
 */
const DELAYS = [0, 0, 100, 500, 1500, 3200, 4200, 6000];

export function generatePlan(seed: number): BlackboxPlan {
  const random = new Random(seed);
  const shape: ClusterShape = {
    nodes: random.pick([2, 3, 3]),
    fencing: random.chance(0.4),
    grouped: random.chance(0.5),
    monitorSeconds: random.pick([0, 0.2, 1]),
    mount: "tmpfs",
  };
  const rounds = Array.from({ length: ROUNDS_PER_SEED - 1 }, () => drawRound(random.fork(), shape));
  // The round of configuration changes comes last, because `hb apply` in another round would
  // replace cluster.toml and erase the changes that the test tracks.
  return { shape, rounds: [...rounds, drawChangeRound(random.fork(), shape)] };
}

/**
 * Generates a test round that makes every kind of configuration change in random order. The round
 * ends with a fault that is injected during concurrent changes.
 */
function drawChangeRound(random: Random, { nodes, fencing }: ClusterShape): NemesisRound {
  const step = (action: NemesisAction, delay: number = 0): NemesisStep => (
    { ...action, target: random.between(0, nodes - 1), delay }
  );
  const changes: readonly ConfigChangeAction[] = [
    { kind: "concurrentSet" },
    { kind: "writeFailure", directory: random.pick(["/etc/hb", "/var/lib/hb"]) },
    { kind: "copyFile", verb: random.pick(["reload", "restart"]) },
    { kind: "reinstall", stale: random.chance(0.5) },
  ];
  const steps: NemesisStep[] = [];
  for (const change of changes) steps.splice(random.between(0, steps.length), 0, step(change));
  const faults: NemesisAction[] = [{ kind: "killDaemon", typo: false }, { kind: "powerLoss" }];
  // Do not partition two nodes without fencing. Both would have quorum, so their configuration
  // changes could conflict.
  if (nodes > 2 || fencing) faults.push({ kind: "partition", drops: "all" });
  const fault = step(random.pick(faults), random.between(100, 1000));
  return [...steps, step({ kind: "concurrentSet" }), fault];
}

function drawRound(random: Random, { nodes }: ClusterShape): NemesisRound {
  const anyNode = (): number => random.between(0, nodes - 1);
  const step = (action: NemesisAction, target: number): NemesisStep => (
    { ...action, target, delay: random.pick(DELAYS) }
  );
  const steps: NemesisStep[] = [];
  for (let left = random.between(1, 3); left > 0; left -= 1) {
    const next = step(drawAction(random), random.chance(0.5) ? 0 : anyNode());
    steps.push(next);
    if (next.kind === "partition" && random.chance(0.3)) {
      steps.push(step({ kind: "reconnect" }, next.target));
    }
  }
  if (random.chance(0.35)) {
    const resource = random.chance(0.6) ? null : random.pick(WORKLOAD_RESOURCES);
    const begin: NemesisAction = random.chance(0.25)
      ? { kind: "timedMaintenance", seconds: random.between(3, 8) }
      : { kind: "suspend", resource };
    steps.splice(random.pick([0, 0, 1]), 0, step(begin, anyNode()));
    if (begin.kind === "suspend" && random.chance(0.8)) {
      steps.push(step({ kind: "resume", resource }, anyNode()));
    }
  }
  if (random.chance(0.2)) {
    // Put `hb apply` first in the round, before any fault. The test can expect it to succeed only
    // on a healthy cluster.
    const megabytes = random.between(2, 64);
    steps.unshift(step({ kind: "apply", megabytes, typo: random.chance(0.3) }, anyNode()));
  }
  return steps.map((each, index) => index === 0 ? { ...each, delay: 0 } : each);
}

function drawAction(random: Random): NemesisAction {
  const dice = random.next();
  if (dice < 0.35) {
    const verbs = Array.from(
      { length: random.between(1, 4) },
      () => random.pick<Verb>(["start", "stop", "restart", "reload"]),
    );
    return { kind: "systemctl", verbs, typo: random.chance(0.15) };
  }
  if (dice < 0.6) {
    return { kind: "partition", drops: random.pick(["all", "all", "incoming", "outgoing"]) };
  }
  if (dice < 0.7) return { kind: "killDaemon", typo: random.chance(0.4) };
  return { kind: random.pick(["hang", "killDatabase", "reboot", "powerLoss", "cleanup", "move"]) };
}
