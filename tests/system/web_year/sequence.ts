/** Reads and draws the steps of a run. */
import { assert } from "@std/assert";
import { Random } from "../../../src/base/random.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { Cluster } from "./cluster.ts";
import type { Shape } from "./shapes.ts";
import { FAULTS } from "./faults.ts";
import { GROWTH } from "./growth.ts";
import { judgeFault, judgeMistake, judgeRoutine } from "./judge.ts";
import { MISTAKES, UNOBSERVABLE } from "./mistakes.ts";
import { ROUTINE } from "./routine.ts";
import { type Action, type Mistake, ROLES, type Step } from "./step.ts";

/** A step on the node that has one role. */
export interface Turn {
  /** `STEP:ROLE` */
  readonly name: string;
  /** An estimate, by which the steps are divided among clusters. */
  readonly seconds: number;
  readonly play: (cluster: Cluster) => Promise<void>;
}

/** A mistake's trials restart the service and boot a host. */
const secondsOf = (step: Step | Mistake): number => "noticedIn" in step ? step.noticedIn + 60 : 25;

const turnsOf = <Kind extends Step>(
  shape: Shape,
  steps: Readonly<Record<string, Kind>>,
  judge: (step: Kind, cluster: Cluster, node: BootedHost) => Promise<void>,
): readonly Turn[] =>
  Object.entries(steps).flatMap(([name, step]) =>
    ROLES.filter((role) => step.appliesTo?.(shape, role) ?? true).map((role): Turn => ({
      name: `${name}:${role}`,
      seconds: secondsOf(step) + (step.growth ? 60 : 0),
      async play(cluster) {
        const change = async (action?: Action): Promise<void> => {
          if (action === undefined) return;
          await judgeRoutine({ play: action }, cluster, await cluster.active());
        };
        await change(step.growth?.add);
        await judge(step, cluster, await cluster[role]());
        await change(step.growth?.remove);
      },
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

const kindsOf = (shape: Shape): Readonly<Record<string, readonly Turn[]>> => ({
  routine: turnsOf(shape, ROUTINE, judgeRoutine),
  faults: turnsOf(shape, FAULTS, judgeFault),
  growth: turnsOf(shape, GROWTH, judgeFault),
  mistakes: turnsOf(shape, MISTAKES, judgeMistake),
});

export const drawableOn = (shape: Shape): readonly Turn[] => Object.values(kindsOf(shape)).flat();

/** The turns that CI plays. */
export const WEEK: readonly string[] = ["renew:active", "restart-hb:active", "closed-port:standby"];

/** The turns that only the soak plays. */
export const SOAK_ONLY: readonly string[] = [
  // tests/system/no_worse judges the same damage by its clients, and follows the same remedies.
  ...ROLES.flatMap((role) => [`server-crash:${role}`, `server-freeze:${role}`]),
  ...["add-backend", "typo", "missing-key", "masked-unit"].map((name) => `${name}:active`),
  // Each takes five minutes. The other role leaves the same difference between the nodes.
  ...["stray-edit:active", "undeployed-edit:standby", "undeployed-renewal:standby"],
];

/** Gives each other turn to one of the shapes, so that all end at about the same time. */
export function divide(shapes: readonly Shape[], random: Random): Map<Shape, readonly string[]> {
  const hands = shapes.map((shape) => ({
    shape,
    possible: drawableOn(shape),
    turns: [] as Turn[],
  }));
  const all = new Map(hands.flatMap(({ possible }) => possible).map((turn) => [turn.name, turn]));
  for (const name of [...WEEK, ...SOAK_ONLY]) all.delete(name);
  const lengthOf = (turns: readonly Turn[]): number =>
    turns.reduce((sum, { seconds }) => sum + seconds, 0);
  for (const turn of [...all.values()].toSorted((a, b) => b.seconds - a.seconds)) {
    const [shortest] = hands.filter(({ possible }) =>
      possible.some((one) => one.name === turn.name)
    )
      .toSorted((a, b) => lengthOf(a.turns) - lengthOf(b.turns));
    shortest!.turns.push(turn);
  }
  return new Map(
    hands.map((
      { shape, turns },
    ) => [shape, draw(turns, turns.length, random).map(({ name }) => name)]),
  );
}

/** Expands `STEP:ROLE`, `STEP` for both roles, the name of a kind, or `COUNT@SEED`. */
export function expand(word: string, shape: Shape): readonly Turn[] {
  const drawable = drawableOn(shape);
  const [, count, seed] = /^(\d+)@(\d+)$/.exec(word) ?? [];
  if (count !== undefined) return draw(drawable, Number(count), new Random(Number(seed)));
  const all = [...drawable, ...turnsOf(shape, UNOBSERVABLE, judgeMistake)];
  const found = kindsOf(shape)[word] ?? all.filter(({ name }) => `${name}:`.startsWith(`${word}:`));
  assert(
    found.length > 0,
    `This cluster has no step ${word}; use ${all.map(({ name }) => name).join(" ")}`,
  );
  return found;
}
