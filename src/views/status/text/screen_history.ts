/** The sections of `hb status` for node attributes, operations, failures and recent events. */
import { formatMillis, formatScore } from "../../../model/mod.ts";
import type { FinishedOperationReport } from "../../../model/mod.ts";
import type { NodeView } from "../../../engine/node/mod.ts";
import { describeEvent } from "../events/describe.ts";
import type { StatusDocument } from "../document.ts";
import { countReachablePingNodes } from "./screen_safeguards.ts";
import type { StatusRenderInput, StatusSection } from "./section.ts";
import {
  allReportedResources,
  isNodeUp,
  type ReportedResource,
  reportedResourcesByNode,
} from "../queries.ts";
import { databaseInstancesOf, lagOf } from "../warnings/databases.ts";
import { formatProtocolLevelRange } from "../warnings/versions.ts";
import { formatElapsedTime, formatOperationWithInterval, formatWallTime } from "../format.ts";

/** The number of recent events that the text status shows. */
const RECENT = 10;

/**
 * Renders the Node Attributes section (`hb status -A`): built-in values such as each node's
 * generation and version, then its attributes, sorted by name as in crm_mon.
 */
export function renderNodeAttributesSection({ document }: StatusRenderInput): StatusSection {
  const { nodes } = document.snapshot;
  return {
    title: "Node Attributes",
    lines: nodes.flatMap((node) => [
      `  * Node: ${node.name}:`,
      row("generation", node.generation === null ? "unknown" : String(node.generation)),
      row("standby", node.standby ? "on" : "off"),
      ...(node.maintenance ? [row("maintenance", "on")] : []),
      row(
        "cluster.toml",
        node.sameConfig === null
          ? "unknown"
          : node.sameTerms === false
          ? "DIFFERENT (quorum configuration)"
          : node.sameConfig
          ? "same"
          : "DIFFERENT",
      ),
      ...(node.hb
        ? [
          row(
            "hb",
            `${node.hb.version ?? "unknown version"}, ${formatProtocolLevelRange(node.hb)}`,
          ),
        ]
        : []),
      ...(node.witness ? [row("witness", "yes")] : []),
      ...(node.votes === 1 ? [] : [row("votes", String(node.votes))]),
      ...(isNodeUp(node) ? [...watchdogRow(node), ...pingRow(node)] : []),
      ...lagRows(node, document),
      ...Object.entries({ ...node.attributes.permanent, ...node.attributes.transient })
        .toSorted(([one], [other]) => one < other ? -1 : 1)
        .map(([name, value]) => row(name, value)),
    ]),
  };
}

const lagRows = ({ name }: NodeView, { snapshot }: StatusDocument): readonly string[] =>
  databaseInstancesOf(snapshot).flatMap((one) => {
    const lag = one.here.node === name ? lagOf(one) : null;
    return lag === null ? [] : row(`lag of ${one.resource.id}`, `${lag} bytes`);
  });

function watchdogRow({ watchdog }: NodeView): readonly string[] {
  if (watchdog === null) return [];
  const { armed, timeout, problem } = watchdog;
  const state = armed ? `armed, ${formatMillis(timeout)}` : `NOT armed: ${problem ?? "not yet"}`;
  return [row("watchdog", state)];
}

/** The number of ping nodes that the node reaches, with crm_mon's connectivity remarks. */
function pingRow(node: NodeView): readonly string[] {
  const { reached, of } = countReachablePingNodes(node);
  if (of === 0) return [];
  const remark = reached === 0
    ? ": Connectivity is lost"
    : reached < of
    ? `: Connectivity is degraded (Expected=${of})`
    : "";
  return [row("ping nodes reached", `${String(reached).padEnd(10)}${remark}`.trimEnd())];
}

/** Formats a node attribute line. As in crm_mon, the name is padded to 32 columns. */
const row = (name: string, value: string): string => `    * ${name.padEnd(32)}: ${value}`;

/** The `-f` section: fail counts by node. */
export function migrationSummarySection(screen: StatusRenderInput): StatusSection {
  const failed = reportedResourcesByNode(
    screen.document.snapshot,
    ({ here }) => here.failcount > 0,
  );
  return {
    title: "Migration Summary",
    lines: failed.flatMap(({ node, places }) => [
      `  * Node: ${node}:`,
      ...places.map((one) => `    * ${migrationOf(one, screen)}`),
    ]),
  };
}

/** The `-o` section: the operation history, with times if `-t` is given. */
export function renderOperationHistorySection(screen: StatusRenderInput): StatusSection {
  const run = reportedResourcesByNode(
    screen.document.snapshot,
    ({ here }) => here.history.length > 0 || here.failcount > 0,
  );
  return {
    title: "Operations",
    lines: run.flatMap(({ node, places }) => [
      `  * Node: ${node}:`,
      ...places.flatMap((one) => [
        `    * ${migrationOf(one, screen)}:`,
        ...one.here.history.map((entry) => `      * ${operationLine(entry, screen)}`),
      ]),
    ]),
  };
}

/**
 * Renders the last failure of each resource on each node. This section is shown whatever the
 * options.
 */
export function failedActionsSection(screen: StatusRenderInput): StatusSection {
  const failures = allReportedResources(screen.document.snapshot).flatMap(({ resource, here }) => {
    const failure = here.lastFailure;
    // The history keeps a check that has recovered by itself.
    const hasRecovered = failure?.checkInterval !== undefined && here.check?.state === "passing";
    if (failure === null || hasRecovered) return [];
    const task = failure.checkInterval === undefined
      ? formatOperationWithInterval(failure.action, failure.interval)
      : formatOperationWithInterval("health check", failure.checkInterval);
    const reason = failure.reason === "" ? "" : ` (${failure.reason})`;
    return [
      `  * ${resource.id} ${task} on ${here.node} returned '${failure.meaning}'${reason}` +
      ` at ${formatWallTime(failure.wall, screen.zone)} after ${formatElapsedTime(failure.took)}`,
    ];
  });
  return { title: "Failed Resource Actions", lines: failures };
}

/** Describes the last `limit` events above debug level, oldest first. */
const describeRecentEvents = ({ events }: StatusDocument, limit: number) =>
  events.map(({ wall, event }) => ({ wall, ...describeEvent(event) }))
    .filter(({ level }) => level !== "debug").slice(-limit);

/** The recent events, oldest first. */
export function renderRecentEventsSection(
  { document, paint, zone }: StatusRenderInput,
): StatusSection {
  return {
    title: "Recent Events",
    lines: describeRecentEvents(document, RECENT).map(({ wall, level, text }) => {
      const shown = level === "error"
        ? paint(text, "red")
        : level === "warning"
        ? paint(text, "yellow")
        : text;
      return `  * ${formatWallTime(wall, zone)}: ${shown}`;
    }),
  };
}

function migrationOf({ resource, here }: ReportedResource, { zone }: StatusRenderInput): string {
  const last = here.lastFailure === null
    ? ""
    : ` last-failure='${formatWallTime(here.lastFailure.wall, zone)}'`;
  const failed = here.failcount > 0 ? ` fail-count=${formatScore(here.failcount)}${last}` : "";
  return `${resource.id}: migration-threshold=${formatScore(resource.migrationThreshold)}${failed}`;
}

function operationLine(entry: FinishedOperationReport, { flags, zone }: StatusRenderInput): string {
  const interval = entry.interval > 0 ? ` interval="${formatMillis(entry.interval)}"` : "";
  const times = flags.timing === true
    ? ` last-rc-change="${formatWallTime(entry.wall, zone)}" exec-time="${
      formatElapsedTime(entry.took)
    }"`
    : "";
  const status = entry.status === null ? "" : ` rc=${entry.status}`;
  return `${entry.action}:${interval}${times}${status} (${entry.meaning})`;
}
