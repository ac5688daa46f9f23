/** Formats resource operations, one per line, as `crm_resource -O` prints them. */
import {
  type FinishedOperationReport,
  formatAgentRef,
  stripInstanceSuffix,
} from "../../model/mod.ts";
import {
  allReportedResources,
  formatWallTime,
  type StatusDocument,
  upNodeNames,
} from "../../views/status/mod.ts";

export interface OperationFilter {
  readonly resource: string | null;
  readonly node: string | null;
  /** If true, also lists the operations on nodes where the resource is stopped. */
  readonly all: boolean;
}

export function formatOperationLines(
  { snapshot }: StatusDocument,
  { resource, node, all }: OperationFilter,
): readonly string[] {
  const up = upNodeNames(snapshot);
  return allReportedResources(snapshot).flatMap(({ resource: one, here }) => {
    const { id } = one;
    const isNamed = resource === null || stripInstanceSuffix(id) === resource ||
      id as string === resource;
    const isOnSelectedNode = up.has(here.node) && (node === null || here.node as string === node);
    if (!isNamed || !isOnSelectedNode || !(all || here.state === "started")) return [];
    const role = here.promoted ? "Promoted" : here.state === "started" ? "Started" : "Stopped";
    const begun = here.busy === null ? [] : [
      `${
        formatPacemakerOperationKey(id, { action: here.busy, interval: 0 })
      } (node=${here.node}): pending`,
    ];
    return [...here.history.map((entry) => formatOperation(id, here.node, entry)), ...begun]
      .map((line) => `${id} (${formatAgentRef(one.agent)}): ${role}: ${line}`);
  });
}

/**
 * Formats one completed operation. The call ID is always 0, because hb does not number operations.
 */
function formatOperation(id: string, node: string, entry: FinishedOperationReport): string {
  const { status, wall, took, meaning } = entry;
  const done = status === null ? meaning : "complete";
  return `${formatPacemakerOperationKey(id, entry)} (node=${node}, call=0, rc=${status ?? 1}, ` +
    `last-rc-change='${formatWallTime(wall)}', exec=${Math.round(took)}ms): ${done}`;
}

/** Returns Pacemaker's operation key, such as `web_monitor_10000`. */
export const formatPacemakerOperationKey = (
  id: string,
  { action, interval }: Pick<FinishedOperationReport, "action" | "interval">,
): string => `${id}_${action === "probe" ? "monitor" : action}_${interval}`;
