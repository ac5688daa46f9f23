/** The Safeguards section: one line for each configured protection against split brain. */
import type { Paint } from "../../../base/mod.ts";
import { formatMillis } from "../../../model/mod.ts";
import type { NodeView, Snapshot } from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import { failuresOf } from "../fence_state.ts";
import type { Screen, Section } from "./section.ts";
import { isUp } from "../queries.ts";
import { count, listOf } from "../format.ts";

export function safeguards({ document, paint }: Pick<Screen, "document" | "paint">): Section {
  const { snapshot, promises } = document;
  const doubtful = promises.filter(({ atMostOne }) => !atMostOne).length;
  const promised = doubtful === 0
    ? "guaranteed in every failure scenario"
    : `not guaranteed in ${doubtful} of ${count(promises.length, "failure scenario")} (see hb ` +
      "check --verbose)";
  const lines = [
    ...promises.length === 0 ? [] : [`Split-brain protection: ${promised}`],
    ...fencingLine(snapshot, paint),
    ...arbiterLine(document, paint),
    ...watchdogLine(snapshot, paint),
    ...pingLine(snapshot, paint),
  ];
  return { title: "Safeguards", lines: lines.map((line) => `  * ${line}`) };
}

/** Summarizes fencing, such as `Fencing: 2 devices, ipmi-n2 FAILED on n3`. */
function fencingLine({ fencing }: Snapshot, paint: Paint): readonly string[] {
  const { devices, enabled } = fencing;
  if (devices.length === 0) return [];
  const failing = devices.flatMap((device) => {
    const nodes = failuresOf(device).map(({ node }) => node);
    if (nodes.length === 0) return [];
    return [`${device.name} ${paint(`FAILED on ${listOf(nodes)}`, "red")}`];
  });
  const off = enabled ? [] : [`${paint("DISABLED", "yellow")} (manual hb fence only)`];
  return [`Fencing: ${[count(devices.length, "device"), ...off, ...failing].join(", ")}`];
}

/**
 * Summarizes the arbiter: `Arbiter (etcd /hb/shop): n2 has its vote`. A warning explains any
 * failure.
 */
function arbiterLine(
  { snapshot: { arbiter, node }, arbiterWriteCheck }: StatusDocument,
  paint: Paint,
): readonly string[] {
  if (arbiter === null) return [];
  const { kind, key, held, holder, problem } = arbiter;
  const has = held || holder === node ? "this node has its vote" : `${holder} has its vote`;
  const said = [
    ...holder === null && !held ? [] : [has],
    ...problem === null ? [] : [paint("UNREACHABLE", "red")],
    ...arbiterWriteCheck?.problem ? [paint("NOT WRITABLE", "red")] : [],
  ];
  const words = said.length === 0 ? "no node needs its vote now" : said.join(", ");
  return [`Arbiter (${kind} ${key}): ${words}`];
}

/**
 * Summarizes the watchdogs of the nodes that are up: `Watchdog: armed on n1 and n2 (10s), NOT armed
 * on n3`. A warning explains any failure.
 */
function watchdogLine({ nodes }: Snapshot, paint: Paint): readonly string[] {
  const up = nodes.filter(isUp);
  const armed = Map.groupBy(
    up.flatMap(({ name, watchdog }) => watchdog?.armed ? [{ name, ...watchdog }] : []),
    ({ timeout }) => formatMillis(timeout),
  );
  const said = [
    ...[...armed].map(([timeout, those]) =>
      `armed on ${listOf(those.map(({ name }) => name))} (${timeout})`
    ),
    ...unarmedIn(up).map(({ nodes }) => `${paint("NOT armed", "red")} on ${nodes}`),
  ];
  return said.length === 0 ? [] : [`Watchdog: ${said.join(", ")}`];
}

/** Nodes whose watchdog is not armed though it should be, grouped by reason. */
export function unarmedIn(
  nodes: readonly NodeView[],
): readonly { readonly nodes: string; readonly why: string }[] {
  const unarmed = nodes.filter(({ watchdog }) => watchdog?.armed === false);
  const alike = Map.groupBy(unarmed, ({ watchdog }) => watchdog?.problem ?? null);
  return [...alike].map(([problem, those]) => ({
    nodes: listOf(those.map(({ name }) => name)),
    why: problem === null ? "" : `: ${problem}`,
  }));
}

/**
 * Summarizes the nodes that are up: `Ping nodes: n1 and n3 reach 2/2, n2 reaches 1/2 (not
 * gateway)`.
 */
function pingLine({ nodes }: Snapshot, paint: Paint): readonly string[] {
  const alike = Map.groupBy(
    nodes.filter((node) => isUp(node) && reachOf(node).of > 0),
    (node) => reachWord(reachOf(node), paint),
  );
  const said = [...alike].map(([reach, those]) =>
    `${listOf(those.map(({ name }) => name))} ${those.length > 1 ? "reach" : "reaches"} ${reach}`
  );
  return said.length === 0 ? [] : [`Ping nodes: ${said.join(", ")}`];
}

function reachWord({ reached, of, missed }: ReachView, paint: Paint): string {
  const colour = missed.length === 0 ? "green" : reached === 0 ? "red" : "yellow";
  const figure = paint(`${reached}/${of}`, colour);
  return missed.length === 0 ? figure : `${figure} (not ${listOf(missed)})`;
}

interface ReachView {
  readonly reached: number;
  readonly of: number;
  readonly missed: readonly string[];
}

/** How many ping nodes a node reaches, of those that it reports. */
export function reachOf({ pings }: NodeView): ReachView {
  const known = Object.entries(pings);
  const missed = known.flatMap(([ping, reached]) => reached ? [] : ping);
  return { reached: known.length - missed.length, of: known.length, missed };
}
