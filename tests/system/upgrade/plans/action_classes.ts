/** The accepted differences in actions and notifications. */
import { INFINITY, type Unit } from "../../../../src/model/mod.ts";
import {
  type Class,
  dependentsOf,
  type OtherActions,
  type OtherNotice,
  unitOf,
} from "./differences.ts";
import { copiesAfter, type Copy, scoreOf, serviceOf } from "./outcome.ts";
import { type Action, isInterruption } from "./plan.ts";

/** How the result of the new plan differs from that of the old one. The lists name services. */
export function gainsOf({ state, old, now, units }: OtherActions) {
  const [before, after] = [copiesAfter(state, old, units), copiesAfter(state, now, units)];
  const services = [...new Set([...before, ...after].map(serviceOf))];
  const changed = (sign: number, counts = (_: Copy) => true): readonly string[] =>
    services.filter((service) => {
      const count = (copies: readonly Copy[]): number =>
        copies.filter((copy) => serviceOf(copy) === service && counts(copy)).length;
      return Math.sign(count(after) - count(before)) === sign;
    });
  return {
    more: changed(1),
    fewer: changed(-1),
    spared: changed(1, ({ stays }) => stays),
    disturbed: changed(-1, ({ stays }) => stays),
    score: scoreOf(state, after) - scoreOf(state, before),
  };
}

type Gains = ReturnType<typeof gainsOf>;

/** True if a resource that 0.4.0 migrates live now stops and starts. */
const losesMigration = ({ now, dropped }: OtherActions): boolean =>
  dropped.some(({ task, resource }) =>
    task === "migrate_to" &&
    now.values().some((one) => one.task === "start" && one.resource === resource)
  );

/** No class accepts other fencing, or one more interruption of a working resource. */
const ifHarmless =
  (test: (gains: Gains, difference: OtherActions) => boolean) => (difference: OtherActions) => {
    const gains = gainsOf(difference);
    return difference.units.length > 0 && gains.disturbed.length === 0 &&
      !losesMigration(difference) && test(gains, difference);
  };

/** The highest priority among the services. */
const priorityOf = (services: readonly string[], { state }: OtherActions): number =>
  Math.max(...services.map((service) => {
    const { clone, name, members = [] } = unitOf(state, service.split(":")[0] as string) ?? {};
    const group = state.config.groups.find((one) => one.name === name);
    return Math.max(...[clone, group, ...members].map((one) => one?.meta.priority ?? 0));
  }));

const colocationsIn = ({ state, units }: OtherActions) =>
  state.config.colocations.filter(({ resource }) =>
    units.includes(unitOf(state, resource) as Unit)
  );

/** True if the resources can keep each other off a node. */
const compete = (difference: OtherActions): boolean =>
  difference.state.config.options.placementStrategy !== "default" ||
  colocationsIn(difference).some(({ score }) => score <= -INFINITY);

const arrivals = (actions: readonly Action[]): number =>
  actions.filter((one) => !isInterruption(one)).length;

/** True if the unit needs, by an order or a colocation, a unit that the new plan changes. */
function followsChange(resource: string, difference: OtherActions): boolean {
  const { state, now } = difference;
  const unit = unitOf(state, resource);
  const primaries = colocationsIn(difference)
    .filter((one) => one.score >= INFINITY && unitOf(state, one.resource) === unit)
    .map((one) => unitOf(state, one.with));
  return now.values().some((action) => {
    const other = unitOf(state, action.resource);
    return other !== undefined && other !== unit &&
      (dependentsOf(other, state).has(unit) || primaries.includes(other));
  });
}

/** True if hb keeps the failed resource stopped until the failure is cleared. */
const isHeld = ({ resource, node }: Action, { state }: OtherActions): boolean =>
  unitOf(state, resource)?.members.some(({ id, onFail }) =>
    onFail.monitor === "stop" &&
    state.nodes.find(({ name }) => name === node)?.resources?.[id]?.state === "failed"
  ) === true;

export const ACTION_CLASSES: readonly Class<OtherActions>[] = [
  {
    name: "tie",
    reason: "The same resources run, on other nodes or as other instances, with the same score.",
    matches: ifHarmless(({ more, fewer, spared, score }, { dropped, added }) =>
      more.length + fewer.length + spared.length === 0 && score === 0 &&
      arrivals(dropped) === arrivals(added)
    ),
  },
  {
    name: "more resources",
    reason: "The new plan runs all that 0.4.0 runs, and has found a node for more.",
    matches: ifHarmless(({ more, fewer }) => more.length > 0 && fewer.length === 0),
  },
  {
    name: "higher score",
    reason: "The same resources run, and the configured scores add up to more.",
    matches: ifHarmless(({ fewer, score }) => fewer.length === 0 && score > 0),
  },
  {
    name: "not displaced",
    reason: "A running resource no longer yields its node to one without a higher priority.",
    matches: ifHarmless(({ more, fewer, spared }, difference) =>
      compete(difference) && spared.some((service) => more.includes(service)) &&
      priorityOf(fewer, difference) <= priorityOf(more, difference)
    ),
  },
  {
    name: "tie for a node",
    reason: "Resources compete for a node, and another one without a lower priority starts there.",
    matches: ifHarmless(({ more, fewer }, difference) =>
      compete(difference) && fewer.length > 0 && more.length > 0 &&
      priorityOf(fewer, difference) <= priorityOf(more, difference)
    ),
  },
  {
    name: "weight of a dependent",
    reason: "The same resources run, but finite scores weigh differently across a colocation.",
    matches: ifHarmless(({ fewer, score }, difference) =>
      fewer.length === 0 && score > -INFINITY / 10 &&
      colocationsIn(difference).some(({ score }) => Math.abs(score) < INFINITY)
    ),
  },
  {
    name: "live migration",
    reason: "The same resources run on the same nodes, and one that 0.4.0 stopped migrates live.",
    matches: ifHarmless(({ more, fewer, score }, { added }) =>
      more.length + fewer.length === 0 && score === 0 &&
      added.every(({ task }) => task.startsWith("migrate_"))
    ),
  },
  {
    name: "spread instances",
    reason: "A unique instance prefers a node without a sibling to one with a higher finite score.",
    matches: ifHarmless(({ fewer }, { state, added }) =>
      fewer.length === 0 &&
      added.some(({ resource }) => (unitOf(state, resource)?.clone?.meta.cloneNodeMax ?? 1) > 1)
    ),
  },
  {
    name: "on_fail",
    reason: 'An instance with on_fail = "stop" stays stopped, as the manual says.',
    matches: (difference) =>
      difference.dropped.some((one) => one.task === "start" && isHeld(one, difference)),
  },
  {
    name: "follows its support",
    reason: "A resource stops or restarts with one that it requires. 0.4.0 left it running.",
    matches: (difference) => {
      const { disturbed, fewer } = gainsOf(difference);
      return disturbed.length > 0 && fewer.every((one) => disturbed.includes(one)) &&
        disturbed.every((one) => followsChange(one.split(":")[0] as string, difference));
    },
  },
  {
    name: "conflict",
    reason: "Resources compete for nodes. Both schedulers are greedy, and they choose differently.",
    matches: (difference) => difference.units.length > 0 && compete(difference),
    isListed: true,
  },
  {
    name: "look-ahead",
    reason: "A resource weighs the nodes of its dependents differently when it chooses its own.",
    matches: (difference) => colocationsIn(difference).some(({ score }) => score >= INFINITY),
    isListed: true,
  },
];

export const NOTICE_CLASSES: readonly Class<OtherNotice>[] = [
  {
    name: "no instance to notify",
    reason: "0.4.0 reported a start or a promotion to a node on which the clone does not run.",
    matches: ({ state, old, notice: { id, resource, node } }) =>
      old.has(id) && /-(start|promote) /.test(id) &&
      !copiesAfter(state, old, state.units).some((one) =>
        one.resource === resource && one.node === node
      ),
  },
  {
    name: "unnamed phase",
    reason: "Both plans have the notification, but the key of 0.4.0 does not name its phase.",
    matches: ({ old, notice: { resource, node } }) => old.has(`notify ${resource} on ${node}`),
  },
];
