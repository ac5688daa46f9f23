/** A plan in the form in which two releases can be compared. */
import { stripInstanceSuffix } from "../../../../src/model/mod.ts";
import { resourceInstancesOf } from "../../../../src/engine/executor/mod.ts";
import type { ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import type { SimulationResultJson } from "../../../../src/views/simulation/mod.ts";

/** An action of an agent or a fence device. Probes and monitors are not compared. */
export interface Action {
  /** `start vip on n1`, `notify pre-start db on n1` or `fence n1`. */
  readonly id: string;
  readonly task: string;
  /** Empty for fencing. An anonymous instance has no number. */
  readonly resource: string;
  readonly node: string;
  /** The actions that it waits for with no other action between them. */
  readonly next: ReadonlySet<string>;
  /** All actions that it waits for. */
  readonly after: ReadonlySet<string>;
}

export type Plan = ReadonlyMap<string, Action>;
export type Planner = (state: ScheduleInput) => Promise<Plan>;

const TASKS = /^(start|stop|promote|demote|migrate_to|migrate_from|reload.*|announce|notify)$/;

export const isInterruption = ({ task }: Action): boolean =>
  ["stop", "demote", "migrate_to"].includes(task);

/** Reads the output of `hb simulate --json`, which lists each action after those it waits for. */
export function readPlan({ actions }: SimulationResultJson, { config }: ScheduleInput): Plan {
  const known = new Set<string>(resourceInstancesOf(config).map(([{ id }]) => id));
  const plan = new Map<string, Action>();
  // The compared actions that an entry stands for: itself, or else those that it waits for.
  const meanings = new Map<number, readonly string[]>();
  for (const entry of actions) {
    const next = new Set(entry.after.flatMap((first) => meanings.get(first) ?? []));
    const isFence = entry.key.startsWith("stonith-") && entry.task !== "on";
    if (entry.pseudo || entry.node === null || !(isFence || TASKS.test(entry.task))) {
      meanings.set(entry.id, [...next]);
      continue;
    }
    const { node, resource: name } = entry;
    const resource = name === null ? "" : known.has(name) ? name : stripInstanceSuffix(name);
    const task = isFence ? "fence" : entry.task.replace("-agent", "");
    const notice = /_(pre|post)_notify_(\w+)_0$/.exec(entry.key)?.slice(1).join("-");
    const id = isFence
      ? `fence ${node}`
      : [task, notice ?? [], resource, "on", node].flat().join(" ");
    const after = new Set([...next].flatMap((first) => [first, ...plan.get(first)?.after ?? []]));
    plan.set(id, { id, task, resource, node, next, after });
    meanings.set(entry.id, [id]);
  }
  return plan;
}
