/**
 * The first sections of `hb status`: warnings, the cluster summary, the node list and the resource
 * list.
 */
import {
  columnWidthsOf,
  type CrmMonLayout,
  formatNodeLines,
  formatParenthesizedList,
  formatResourceLines,
  inactiveUnitRows,
  MAINTENANCE_BANNER,
  nodeLinesWithResources,
} from "../../crm_mon/mod.ts";
import type { Condition } from "../../../model/mod.ts";
import { countWithNoun, formatQuorumVotes, formatWallTime } from "../format.ts";
import { resourceRowsOnNode } from "./rows.ts";
import type { StatusRenderInput, StatusSection } from "./section.ts";
import { countResourceInstances } from "../queries.ts";
import { foldConditions } from "../warnings/causes.ts";
import { crmMonMixedVersionLabel } from "../warnings/versions.ts";
import { statusWarningsOf } from "../warnings/warnings.ts";

export function warningsSection({ document, paint }: StatusRenderInput): StatusSection {
  const painted = ({ severity, text }: Condition): string =>
    severity === "notice" ? text : paint(text, severity === "critical" ? "red" : "yellow");
  const lines = foldConditions(statusWarningsOf(document), document).flatMap((cause) => [
    `  * ${painted(cause)}`,
    ...cause.consequences?.map((one) => `    * ${painted(one)}`) ?? [],
  ]);
  return { title: "WARNINGS", lines };
}

export function summarySection({ document, paint, zone }: StatusRenderInput): StatusSection {
  const { snapshot, madeAt, madeBy, version } = document;
  const { quorum, coordinator, epoch, nodes } = snapshot;
  const term = epoch === null ? "" : ` (epoch ${epoch.counter})`;
  const word = crmMonMixedVersionLabel(snapshot);
  const mixed = word === "" ? "" : paint(word, "yellow");
  const votes = quorum.held
    ? `partition ${paint("with", "green")} quorum`
    : `partition ${paint("WITHOUT", "red")} quorum`;
  const unequal = nodes.filter((node) => node.votes !== 1)
    .map((node) => `${node.name} has ${countWithNoun(node.votes, "vote")}`);
  const { instances, disabled, blocked } = countResourceInstances(snapshot);
  const remarks = [
    ...disabled === 0 ? [] : [`${disabled} DISABLED`],
    ...blocked === 0 ? [] : [`${blocked} BLOCKED from further action`],
  ];
  return {
    title: "Cluster Summary",
    lines: [
      `  * Cluster: ${snapshot.cluster}`,
      `  * Current DC: ${coordinator === null ? "NONE" : `${coordinator}${term}`} - ` +
      `${mixed}${votes} (${formatQuorumVotes(quorum)})`,
      `  * Last updated: ${formatWallTime(madeAt, zone)} on ${madeBy} (hb ${version})`,
      `  * ${countWithNoun(nodes.length, "node")} configured${formatParenthesizedList(unequal)}`,
      `  * ${countWithNoun(instances, "resource instance")} configured${
        formatParenthesizedList(remarks)
      }`,
    ],
  };
}

export const maintenanceSection = ({ document }: StatusRenderInput): StatusSection => ({
  title: "",
  lines: document.snapshot.maintenance ? MAINTENANCE_BANNER : [],
});

const layoutOf = ({ rows, paint }: StatusRenderInput, inactive: boolean): CrmMonLayout => ({
  depth: 1,
  paint,
  inactive,
  columns: columnWidthsOf(rows.units),
});

export function nodeListSection(screen: StatusRenderInput): StatusSection {
  const { document: { snapshot }, flags, rows: { nodes } } = screen;
  const layout = layoutOf(screen, true);
  return {
    title: "Node List",
    lines: flags.byNode
      ? nodeLinesWithResources(nodes, (node) => resourceRowsOnNode(node, snapshot), layout)
      : formatNodeLines(nodes, layout),
  };
}

/**
 * Builds the resource list of `hb status`. Inactive resources are listed only with the option `-r`.
 */
export function resourceListSection(screen: StatusRenderInput): StatusSection {
  const all = screen.flags.inactive === true;
  const lines = formatResourceLines(screen.rows.units, layoutOf(screen, all));
  return {
    title: all ? "Full List of Resources" : "Active Resources",
    lines: lines.length > 0 ? lines : [all ? "  * No resources" : "  * No active resources"],
  };
}

/** The resources that are not active on any node, shown with `-n -r`. */
export function inactiveResourcesSection(screen: StatusRenderInput): StatusSection {
  const lines = formatResourceLines(inactiveUnitRows(screen.rows.units), layoutOf(screen, true));
  return {
    title: "Inactive Resources",
    lines: lines.length > 0 ? lines : ["  * No inactive resources"],
  };
}
