/** The first sections: warnings, the cluster as a whole, its nodes and its resources. */
import {
  columnWidthsOf,
  type CrmMonLayout,
  inactiveUnitRows,
  inParentheses,
  MAINTENANCE_BANNER,
  nodeLines,
  nodesWithResources,
  resourceLines,
} from "../../crm_mon/mod.ts";
import { count, formatWall, votesWord } from "../format.ts";
import { resourcesOn } from "./rows.ts";
import type { Screen, Section } from "./section.ts";
import { countInstances } from "../queries.ts";
import { mixedWord } from "../warnings/versions.ts";
import { warningsOf } from "../warnings/warnings.ts";

export function warnings({ document, paint }: Screen): Section {
  const lines = warningsOf(document).map(({ severity, text }) =>
    `  * ${severity === "notice" ? text : paint(text, severity === "critical" ? "red" : "yellow")}`
  );
  return { title: "WARNINGS", lines };
}

export function summary({ document, paint, zone }: Screen): Section {
  const { snapshot, madeAt, madeBy, version } = document;
  const { quorum, coordinator, epoch, nodes } = snapshot;
  const term = epoch === null ? "" : ` (epoch ${epoch.counter})`;
  const word = mixedWord(snapshot);
  const mixed = word === "" ? "" : paint(word, "yellow");
  const votes = quorum.held
    ? `partition ${paint("with", "green")} quorum`
    : `partition ${paint("WITHOUT", "red")} quorum`;
  const unequal = nodes.filter((node) => node.votes !== 1)
    .map((node) => `${node.name} has ${count(node.votes, "vote")}`);
  const { instances, disabled, blocked } = countInstances(snapshot);
  const remarks = [
    ...disabled === 0 ? [] : [`${disabled} DISABLED`],
    ...blocked === 0 ? [] : [`${blocked} BLOCKED from further action`],
  ];
  return {
    title: "Cluster Summary",
    lines: [
      `  * Cluster: ${snapshot.cluster}`,
      `  * Current DC: ${coordinator === null ? "NONE" : `${coordinator}${term}`} - ` +
      `${mixed}${votes} (${votesWord(quorum)})`,
      `  * Last updated: ${formatWall(madeAt, zone)} on ${madeBy} (hb ${version})`,
      `  * ${count(nodes.length, "node")} configured${inParentheses(unequal)}`,
      `  * ${count(instances, "resource instance")} configured${inParentheses(remarks)}`,
    ],
  };
}

export const disabled = ({ document }: Screen): Section => ({
  title: "",
  lines: document.snapshot.maintenance ? MAINTENANCE_BANNER : [],
});

const layoutOf = ({ rows, paint }: Screen, inactive: boolean): CrmMonLayout => ({
  depth: 1,
  paint,
  inactive,
  columns: columnWidthsOf(rows.units),
});

export function nodeList(screen: Screen): Section {
  const { document: { snapshot }, flags, rows: { nodes } } = screen;
  const layout = layoutOf(screen, true);
  return {
    title: "Node List",
    lines: flags.byNode
      ? nodesWithResources(nodes, (node) => resourcesOn(node, snapshot), layout)
      : nodeLines(nodes, layout),
  };
}

/** The list of resources. Without `-r`, it has only the active ones. */
export function resourceList(screen: Screen): Section {
  const all = screen.flags.inactive === true;
  const lines = resourceLines(screen.rows.units, layoutOf(screen, all));
  return {
    title: all ? "Full List of Resources" : "Active Resources",
    lines: lines.length > 0 ? lines : [all ? "  * No resources" : "  * No active resources"],
  };
}

/** The resources that are not active on any node, shown with `-n -r`. */
export function inactiveResources(screen: Screen): Section {
  const lines = resourceLines(inactiveUnitRows(screen.rows.units), layoutOf(screen, true));
  return {
    title: "Inactive Resources",
    lines: lines.length > 0 ? lines : ["  * No inactive resources"],
  };
}
