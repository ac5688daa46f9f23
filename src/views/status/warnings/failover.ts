/**
 * Reports whether resources could fail over now: as warnings, in the status page's headline, and as
 * metrics.
 */
import { type Condition, conditionOf, type NodeName } from "../../../model/mod.ts";
import type { NodeView } from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import type { MetricSample } from "../metrics/exposition.ts";
import { countWithNoun, formatAbbreviatedList, joinWithAnd } from "../format.ts";
import { sharedPageErrorOf } from "./page_errors.ts";
import { hasPassedReadinessVerification } from "./readiness.ts";
import { isNodeUp, servicesOf } from "../queries.ts";
import {
  describeWhyFailoverIsBlocked,
  isOnlyStarting,
  isUnitUnableToFailOver,
  type UnitFailoverPrediction,
} from "../../../engine/failover/mod.ts";

/**
 * The maximum number of separate "Failover not possible" warnings. One more warning counts the
 * remaining resources.
 */
const MAX_WARNINGS = 5;

/**
 * Returns the predicted result of a failover for each group, clone or standalone resource that is
 * not pinned to its node. Predictions can lag behind the status. A prediction is therefore omitted
 * if its resource no longer exists or already runs on the predicted node.
 */
function entriesOf({ failover, snapshot }: StatusDocument): readonly UnitFailoverPrediction[] {
  const units = new Map(servicesOf(snapshot).map((unit) => [unit.name, unit]));
  return (failover?.units ?? []).filter(({ unit, to, state }) => {
    const activeNodes = units.get(unit)?.holders;
    return activeNodes !== undefined && state !== "pinned" &&
      (to === null || !activeNodes.includes(to));
  });
}

export function failoverReadinessWarnings(document: StatusDocument): readonly Condition[] {
  if (document.failover === null && document.snapshot.coordinator !== null) {
    return [
      conditionOf(
        "failover_unknown",
        "Failover readiness unknown: this node has not finished its assessment",
        { node: document.madeBy },
      ),
    ];
  }
  const groups = [
    ...Map.groupBy(
      entriesOf(document).filter(isUnitUnableToFailOver),
      (entry) => `if ${entry.from} failed, because ${describeWhyFailoverIsBlocked(entry)}`,
    ),
  ];
  const rest = groups.slice(MAX_WARNINGS).flatMap(([, entries]) => entries);
  return [
    ...groups.slice(0, MAX_WARNINGS).map(([why, entries]) =>
      warnOf(
        entries,
        entries.every(({ state }) => state === "unready")
          ? `Failover at risk: ${
            formatAbbreviatedList(unitsOf(entries))
          } would move to a node that is not ready ${why}${describePageError(entries, document)}`
          : `Failover not possible: ${
            formatAbbreviatedList(unitsOf(entries))
          } would be down ${why}`,
      )
    ),
    ...rest.length === 0 ? [] : [warnOf(
      rest,
      `Failover not possible for ${countWithNoun(unitsOf(rest).length, "more resource")}; see: ` +
        "hb status --json",
    )],
  ];
}

/**
 * Builds a warning about resources that cannot fail over reliably. The warning is critical if the
 * nodes' configurations differ and that prevents a failover, because all nodes then still look
 * healthy.
 */
function warnOf(entries: readonly UnitFailoverPrediction[], text: string): Condition {
  const isBlockedByConfig = entries.some(({ state, obstacles }) =>
    state === "impossible" && obstacles.some(({ isConfigMismatch }) => isConfigMismatch)
  );
  const [node, ...others] = new Set(entries.map(({ from }) => from));
  const condition = conditionOf(
    isBlockedByConfig ? "failover_config_mismatch" : "failover_impossible",
    text,
    others.length === 0 ? { node } : {},
  );
  return entries.every(isOnlyStarting) ? { ...condition, inProgress: true } : condition;
}

/** While a start waits for the check, no other warning shows that the active node fails it too. */
function describePageError(
  entries: readonly UnitFailoverPrediction[],
  { snapshot }: StatusDocument,
): string {
  const units = unitsOf(entries);
  const resources = servicesOf(snapshot).filter(({ name }) => units.includes(name))
    .flatMap(({ resources }) => resources)
    .filter(({ on }) => on.some(({ check }) => check?.isStarting));
  for (const resource of resources) {
    const shared = sharedPageErrorOf(resource, snapshot);
    if (shared === null) continue;
    return `. The check of ${resource.id} gets HTTP status ${shared.status} on ` +
      `${joinWithAnd(shared.nodes)}. ${shared.advice}`;
  }
  return "";
}

const unitsOf = (entries: readonly UnitFailoverPrediction[]): readonly string[] => [
  ...new Set(entries.map(({ unit }) => unit)),
];

/**
 * Returns the parts of the status page's headline that describe which nodes are ready to take over,
 * the worst first.
 */
export function failoverHeadlineClauses(document: StatusDocument): readonly string[] {
  const { quorum, phase, maintenance } = document.snapshot;
  if (!quorum.held || phase !== "joined" || maintenance) return [];
  if (document.failover === null) return ["failover readiness is not known yet"];
  const entries = entriesOf(document);
  const impossible = entries.filter(({ state }) => state === "impossible");
  if (impossible.length > 0) {
    const which = impossible.length === entries.length
      ? ""
      : ` ${formatAbbreviatedList(unitsOf(impossible))}`;
    return [`no node is ready to take over${which}`];
  }
  const named = new Set<NodeName>();
  // A running instance can take over although it would fail to start again.
  const stateOf = ({ state, to }: UnitFailoverPrediction): UnitFailoverPrediction["state"] =>
    document.snapshot.nodes.some((node) =>
        node.name === to && isReadyToTakeOver(node, document) === false
      )
      ? "unready"
      : state;
  return (["unready", "unverified", "ready"] as const).flatMap((state) => {
    const targets = new Set(entries.flatMap((one) => stateOf(one) === state ? one.to ?? [] : []));
    const names = document.snapshot.nodes.map(({ name }) => name)
      .filter((name) => targets.has(name) && !named.has(name) && named.add(name));
    if (names.length === 0) return [];
    if (state === "unverified") {
      return `the readiness of ${formatAbbreviatedList(names)} is not verified`;
    }
    const not = state === "unready" ? "NOT " : "";
    return `${formatAbbreviatedList(names)} ${
      names.length === 1 ? "is" : "are"
    } ${not}ready to take over`;
  });
}

/** Why the node is not ready to take over the unit. With null, any unit counts. */
export const obstacleOn = (
  node: NodeName,
  unit: string | null,
  document: StatusDocument,
): string | null =>
  entriesOf(document).filter((one) => one.from !== node && one.unit === (unit ?? one.unit))
    .flatMap(({ obstacles }) => obstacles).find((one) => (one.node ?? node) === node)?.reason ??
    null;

/** Whether the node could take over every resource that it is allowed to run; null if unknown. */
export function isReadyToTakeOver(node: NodeView, document: StatusDocument): boolean | null {
  if (!isNodeUp(node) || node.witness) return null;
  if (obstacleOn(node.name, null, document) !== null) return false;
  const verified = hasPassedReadinessVerification(node);
  return verified && document.failover === null ? null : verified;
}

/**
 * Returns the samples of the `hb_failover_ready` metric. There is one for each group, clone or
 * standalone resource that is expected to fail over.
 */
export const failoverReadinessMetricSamples = (document: StatusDocument): readonly MetricSample[] =>
  [...Map.groupBy(entriesOf(document), ({ unit }) => unit)]
    .map(([unit, entries]) => [{ unit }, !entries.some(isUnitUnableToFailOver)]);
