/** The Safeguards section: one line for each configured protection against split brain. */
import type { Colourizer } from "../../../base/mod.ts";
import { splitBrainRisksOf } from "../../../config/mod.ts";
import { formatMillis } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView } from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import { fenceDeviceMonitorFailuresOf } from "../fence_state.ts";
import type { StatusRenderInput, StatusSection } from "./section.ts";
import { isNodeUp } from "../queries.ts";
import { countWithNoun, joinWithAnd } from "../format.ts";

export function renderSplitBrainProtectionSection(
  { document, paint }: Pick<StatusRenderInput, "document" | "paint">,
): StatusSection {
  const { snapshot, promises } = document;
  const doubtful = splitBrainRisksOf(promises).length;
  const promised = doubtful === 0
    ? promises.some(({ harmless }) => harmless)
      ? "sufficient for stateless services"
      : "guaranteed in every failure scenario"
    : `not guaranteed in ${doubtful} of ${
      countWithNoun(promises.length, "failure scenario")
    } (see hb ` +
      "check --verbose)";
  const lines = [
    ...promises.length === 0 ? [] : [`Split-brain protection: ${promised}`],
    ...promises.filter(({ fault, atLeastOne }) => fault === "crash" && !atLeastOne)
      .map(({ because }) => `Failover after a crash: not automatic, because ${because}`),
    ...fencingLine(snapshot, paint),
    ...arbiterLine(document, paint),
    ...watchdogLine(snapshot, paint),
    ...pingLine(snapshot, paint),
  ];
  return { title: "Safeguards", lines: lines.map((line) => `  * ${line}`) };
}

/** Summarizes fencing, such as `Fencing: 2 devices, ipmi-n2 FAILED on n3`. */
function fencingLine({ fencing }: ClusterStatusSnapshot, paint: Colourizer): readonly string[] {
  const { devices, enabled } = fencing;
  if (devices.length === 0) return [];
  const failing = devices.flatMap((device) => {
    const nodes = fenceDeviceMonitorFailuresOf(device).map(({ node }) => node);
    if (nodes.length === 0) return [];
    return [`${device.name} ${paint(`FAILED on ${joinWithAnd(nodes)}`, "red")}`];
  });
  const off = enabled ? [] : [`${paint("DISABLED", "yellow")} (manual hb fence only)`];
  return [`Fencing: ${[countWithNoun(devices.length, "device"), ...off, ...failing].join(", ")}`];
}

/**
 * Formats the arbiter's status line, such as `Arbiter (etcd /hb/shop): n2 has its vote`. The
 * details of a failure are left to the warnings section.
 */
function arbiterLine(
  { snapshot: { arbiter, node }, arbiterWriteCheck }: StatusDocument,
  paint: Colourizer,
): readonly string[] {
  if (arbiter === null) return [];
  const { kind, key, held, holder, problem } = arbiter;
  const has = held || holder === node ? "this node has its vote" : `${holder} has its vote`;
  const parts = [
    ...holder === null && !held ? [] : [has],
    ...problem === null ? [] : [paint("UNREACHABLE", "red")],
    ...arbiterWriteCheck?.problem ? [paint("NOT WRITABLE", "red")] : [],
  ];
  const words = parts.length === 0 ? "no node needs its vote now" : parts.join(", ");
  return [`Arbiter (${kind} ${key}): ${words}`];
}

/**
 * Formats the watchdog state of the nodes that are up, such as `Watchdog: armed on n1 and n2 (10s),
 * NOT armed on n3`. The details of a failure are left to the warnings section.
 */
function watchdogLine({ nodes }: ClusterStatusSnapshot, paint: Colourizer): readonly string[] {
  const up = nodes.filter(isNodeUp);
  const armed = Map.groupBy(
    up.flatMap(({ name, watchdog }) => watchdog?.armed ? [{ name, ...watchdog }] : []),
    ({ timeout }) => formatMillis(timeout),
  );
  const parts = [
    ...[...armed].map(([timeout, those]) =>
      `armed on ${joinWithAnd(those.map(({ name }) => name))} (${timeout})`
    ),
    ...nodesWithUnarmedWatchdog(up).map(({ nodes }) => `${paint("NOT armed", "red")} on ${nodes}`),
  ];
  return parts.length === 0 ? [] : [`Watchdog: ${parts.join(", ")}`];
}

/** Nodes whose watchdog is not armed though it should be, grouped by reason. */
export function nodesWithUnarmedWatchdog(
  nodes: readonly NodeView[],
): readonly { readonly nodes: string; readonly why: string }[] {
  const unarmed = nodes.filter(({ watchdog }) => watchdog?.armed === false);
  const alike = Map.groupBy(unarmed, ({ watchdog }) => watchdog?.problem ?? null);
  return [...alike].map(([problem, those]) => ({
    nodes: joinWithAnd(those.map(({ name }) => name)),
    why: problem === null ? "" : `: ${problem}`,
  }));
}

/**
 * Formats how many ping nodes each online node reaches, such as `Ping nodes: n1 and n3 reach 2/2,
 * n2 reaches 1/2 (not gateway)`.
 */
function pingLine({ nodes }: ClusterStatusSnapshot, paint: Colourizer): readonly string[] {
  const alike = Map.groupBy(
    nodes.filter((node) => isNodeUp(node) && countReachablePingNodes(node).of > 0),
    (node) => formatReachability(countReachablePingNodes(node), paint),
  );
  const parts = [...alike].map(([reach, those]) =>
    `${joinWithAnd(those.map(({ name }) => name))} ${
      those.length > 1 ? "reach" : "reaches"
    } ${reach}`
  );
  return parts.length === 0 ? [] : [`Ping nodes: ${parts.join(", ")}`];
}

function formatReachability({ reached, of, missed }: ReachView, paint: Colourizer): string {
  const colour = missed.length === 0 ? "green" : reached === 0 ? "red" : "yellow";
  const figure = paint(`${reached}/${of}`, colour);
  return missed.length === 0 ? figure : `${figure} (not ${joinWithAnd(missed)})`;
}

interface ReachView {
  readonly reached: number;
  readonly of: number;
  readonly missed: readonly string[];
}

/** Counts the ping nodes that a cluster node reaches, and lists those that it does not reach. */
export function countReachablePingNodes({ pings }: NodeView): ReachView {
  const known = Object.entries(pings);
  const missed = known.flatMap(([ping, reached]) => reached ? [] : ping);
  return { reached: known.length - missed.length, of: known.length, missed };
}
