/** The output line and exit status for Nagios. */
import { escapeUnprintable } from "../../../base/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import type { Severity } from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";
import { countResourceInstances, firstActiveNodeOf, isNodeUp } from "../queries.ts";
import { statusWarningsOf } from "../warnings/warnings.ts";
import { countWithNoun } from "../format.ts";

export interface NagiosResult {
  /** OK, WARNING, CRITICAL, UNKNOWN. Source: Monitoring Plugins' development guidelines. */
  readonly code: 0 | 1 | 2 | 3;
  readonly line: string;
}

/** @param details texts to append if the result is critical. */
export function nagiosResultOf(
  document: StatusDocument,
  details: readonly string[] = [],
): NagiosResult {
  const { snapshot } = document;
  const warnings = statusWarningsOf(document);
  const textsOf = (wanted: Severity) =>
    warnings.filter(({ severity }) => severity === wanted).map(({ text }) => text);
  const critical = textsOf("critical");
  const lesser = textsOf("warning");
  const figures = performanceData(snapshot);
  if (critical.length > 0) {
    return { code: 2, line: lineOf("CRIT", [...critical, ...details], figures) };
  }
  if (lesser.length > 0) return { code: 1, line: lineOf("WARN", lesser, figures) };
  return { code: 0, line: lineOf("OK", [okSummary(snapshot), ...textsOf("notice")], figures) };
}

/** The CRITICAL result for a status that could not be obtained. */
export const nagiosResultForMissingStatus = (why: string): NagiosResult => ({
  code: 2,
  line: lineOf("CRIT", [why], ""),
});

/**
 * Formats the Nagios output line. Any `|` in the messages is replaced, because Nagios treats it as
 * the start of the performance data.
 */
const lineOf = (label: string, texts: readonly string[], figures: string): string =>
  escapeUnprintable(`CLUSTER ${label}: ${texts.join("; ").replaceAll("|", "/")}${figures}`);

function okSummary({ nodes, units }: ClusterStatusSnapshot): string {
  const at = (nodeState: string) => nodes.filter((node) => node.standing === nodeState).length;
  const standby = at("standby");
  const maintenance = at("maintenance");
  const online = nodes.filter(isNodeUp).length - standby - maintenance;
  const instances = countResourceInstances({ units }).instances;
  return [
    `${countWithNoun(online, "node")} online`,
    ...(standby === 0 ? [] : [countWithNoun(standby, "standby node")]),
    ...(maintenance === 0 ? [] : [`${countWithNoun(maintenance, "node")} in maintenance`]),
    `${countWithNoun(instances, "resource instance")} configured`,
  ].join(", ");
}

/** Formats Nagios performance data: `label=value` pairs after a `|`. */
function performanceData(snapshot: ClusterStatusSnapshot): string {
  const up = snapshot.nodes.filter(isNodeUp).length;
  const held = snapshot.units.filter((unit) => firstActiveNodeOf(unit, snapshot) !== null).length;
  return ` | nodes_up=${up};;;0;${snapshot.nodes.length}` +
    ` units_held=${held};;;0;${snapshot.units.length}`;
}
