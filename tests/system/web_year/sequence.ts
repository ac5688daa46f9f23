/** Reads and draws the steps of a run. */
import { assert } from "@std/assert";
import { Random } from "../../../src/base/random.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { Cluster } from "./cluster.ts";
import type { Shape } from "./shapes.ts";
import { FAULTS } from "./faults.ts";
import { judgeFault, judgeMistake, judgeRoutine } from "./judge.ts";
import { MISTAKES, SLOW, UNOBSERVABLE } from "./mistakes.ts";
import { ROUTINE } from "./routine.ts";
import { ROLES, type Step } from "./step.ts";

/** A step on the node that has one role. */
export interface Turn {
  /** `STEP:ROLE` */
  readonly name: string;
  readonly play: (cluster: Cluster) => Promise<void>;
}

const turnsOf = <Kind extends Step>(
  shape: Shape,
  steps: Readonly<Record<string, Kind>>,
  judge: (step: Kind, cluster: Cluster, node: BootedHost) => Promise<void>,
): readonly Turn[] =>
  Object.entries(steps).flatMap(([name, step]) =>
    ROLES.filter((role) => step.appliesTo?.(shape, role) ?? true).map((role): Turn => ({
      name: `${name}:${role}`,
      play: async (cluster) => judge(step, cluster, await cluster[role]()),
    }))
  );

/** Repeats no turn until it has drawn all of them. */
function draw(turns: readonly Turn[], count: number, random: Random): readonly Turn[] {
  const left: Turn[] = [];
  return Array.from({ length: count }, () => {
    if (left.length === 0) left.push(...turns);
    return left.splice(random.between(0, left.length - 1), 1)[0]!;
  });
}

/** Expands `STEP:ROLE`, `STEP` for both roles, the name of a kind, or `COUNT@SEED`. */
export function expand(word: string, shape: Shape): readonly Turn[] {
  const kinds: Readonly<Record<string, readonly Turn[]>> = {
    routine: turnsOf(shape, ROUTINE, judgeRoutine),
    faults: turnsOf(shape, FAULTS, judgeFault),
    mistakes: turnsOf(shape, MISTAKES, judgeMistake),
  };
  const drawable = Object.values(kinds).flat();
  const [, count, seed] = /^(\d+)@(\d+)$/.exec(word) ?? [];
  if (count !== undefined) return draw(drawable, Number(count), new Random(Number(seed)));
  const all = [...drawable, ...turnsOf(shape, { ...SLOW, ...UNOBSERVABLE }, judgeMistake)];
  const found = kinds[word] ?? all.filter(({ name }) => `${name}:`.startsWith(`${word}:`));
  assert(
    found.length > 0,
    `This cluster has no step ${word}; use ${all.map(({ name }) => name).join(" ")}`,
  );
  return found;
}
