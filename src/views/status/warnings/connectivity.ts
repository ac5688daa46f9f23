/**
 * Warns if a virtual IP is started but its interface has lost connectivity to clients. This does
 * not count as a resource failure.
 */
import { VIP_CONNECTIVITY_LOSS_TEXTS, virtualIpConnectivityOf } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { criticalWarning, mediumSeverityWarning, type StatusWarning } from "../document.ts";
import { joinWithAnd } from "../format.ts";
import { allReportedResources, isNodeUp } from "../queries.ts";

const CONDITIONS = [
  ["none", criticalWarning, "Virtual IP unreachable"],
  ["subnet", mediumSeverityWarning, "Virtual IP unreachable from other subnets"],
] as const;

export function warnOfUnreachableVirtualIps(
  snapshot: ClusterStatusSnapshot,
): readonly StatusWarning[] {
  const started = allReportedResources(snapshot).filter(({ here }) => here.state === "started");
  return snapshot.nodes.filter(isNodeUp).flatMap(({ name, attributes }) =>
    CONDITIONS.flatMap(([connectivity, warn, condition]) => {
      const ids = started.flatMap(({ resource: { id }, here }) =>
        here.node === name && virtualIpConnectivityOf(id, attributes.transient) === connectivity
          ? [id]
          : []
      );
      if (ids.length === 0) return [];
      const some = ids.length > 3 ? [...ids.slice(0, 2), `${ids.length - 2} more`] : ids;
      return warn(
        `${condition}: the interface of ${joinWithAnd(some)} on ${name} ` +
          `${
            VIP_CONNECTIVITY_LOSS_TEXTS[connectivity]
          }. Check the network of ${name}. If you removed an ` +
          "address or route on purpose, run there: systemctl restart hb",
      );
    })
  );
}
