/**
 * Generates the plans of `--disk`: a fenced pair with a shared disk. In each round, the hosts come
 * into use, an administrator runs one command, and a fault may interrupt that command.
 */
import { Random } from "../../../src/base/mod.ts";
import { DISK_USERS } from "../../support/lab/shared_disk.ts";
import {
  type BlackboxPlan,
  COMMANDS,
  JOBS,
  type NemesisAction,
  type NemesisRound,
  type NemesisStep,
  ROUNDS_PER_SEED,
  SHARED_MOUNTS,
} from "./plan.ts";

/** The seed of disk_test.ts. plan_test.ts checks that it generates the important rounds. */
export const FIXED_DISK_SEED = 2387197;

const FAULTS: readonly NemesisAction[] = [
  { kind: "powerLoss" },
  { kind: "powerLoss" },
  { kind: "reboot" },
  { kind: "hang" },
  { kind: "killDatabase" },
  { kind: "killDaemon", typo: false },
  { kind: "systemctl", verbs: ["restart"], typo: false },
  { kind: "systemctl", verbs: ["stop"], typo: false },
  { kind: "partition", drops: "all" },
  { kind: "partition", drops: "incoming" },
];

/** The milliseconds after a command's start at which a move typically begins and ends. */
const MOVE_PERIOD = [250, 1500] as const;

/** The names that `--without` accepts. */
export const INGREDIENTS: readonly string[] = [
  ...SHARED_MOUNTS,
  ...DISK_USERS,
  ...JOBS,
  ...COMMANDS,
  ...new Set(FAULTS.map(({ kind }) => kind)),
];

/** Omitting an ingredient changes no other step, so it can reduce a failing seed. */
export function generateDiskPlan(seed: number, without: readonly string[] = []): BlackboxPlan {
  const random = new Random(seed);
  const mount = random.pick(SHARED_MOUNTS.filter((each) => !without.includes(each)));
  if (mount === undefined) throw new Error(`--without must leave one of ${SHARED_MOUNTS}`);
  // Without a mount unit, `RequiresMountsFor=` protects no job.
  const omitted = mount === "Filesystem" ? [...without, "mirror"] : without;
  return {
    shape: { nodes: 2, fencing: true, grouped: true, monitorSeconds: 0, mount },
    rounds: Array.from(
      { length: ROUNDS_PER_SEED },
      () => drawRound(random.fork()).filter((step) => !omitted.includes(ingredientOf(step))),
    ),
  };
}

export const ingredientOf = (step: NemesisStep): string => "name" in step ? step.name : step.kind;

function drawRound(random: Random): NemesisRound {
  const step = (action: NemesisAction, target = 0, delay = 0): NemesisStep => (
    { ...action, target, delay }
  );
  const users = DISK_USERS.filter(() => random.chance(0.25));
  const jobs = JOBS.filter(() => random.chance(0.35));
  const name = random.pick([...COMMANDS, "move", "move"] as const);
  const isForced = name !== "restart" && name !== "maintenance" && random.chance(0.5);
  const command = { kind: "command", name, isForced, isRemote: random.chance(0.3) } as const;
  const steps = [
    ...users.map((name) => step({ kind: "user", name })),
    ...jobs.map((name) => step({ kind: "job", name })),
    // The delay varies the phase of the jobs.
    step(command, name === "maintenance" ? random.between(0, 1) : 0, random.between(0, 500)),
  ];
  // After a fault, a node in maintenance mode cannot know whether a manual start is safe.
  if (name === "maintenance" || random.chance(0.35)) return steps;
  const delay = random.between(...MOVE_PERIOD);
  return [...steps, step(random.pick(FAULTS), random.pick([0, 0, 1]), delay)];
}
