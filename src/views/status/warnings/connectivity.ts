/**
 * Warns if a virtual IP is started but its interface has lost connectivity to clients. This does
 * not count as a resource failure.
 */
import {
  type Condition,
  conditionOf,
  VIP_CONNECTIVITY_LOSS_TEXTS,
  virtualIpConnectivityOf,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { joinWithAnd } from "../format.ts";
import { allReportedResources, isNodeUp } from "../queries.ts";

const LOSSES = [
  ["none", "vip_unreachable", "Virtual IP unreachable"],
  ["subnet", "vip_not_routed", "Virtual IP unreachable from other subnets"],
] as const;

export function warnOfUnreachableVirtualIps(
  snapshot: ClusterStatusSnapshot,
): readonly Condition[] {
  const started = allReportedResources(snapshot).filter(({ here }) => here.state === "started");
  return snapshot.nodes.filter(isNodeUp).flatMap(({ name, attributes }) =>
    LOSSES.flatMap(([connectivity, code, phrase]) => {
      const ids = started.flatMap(({ resource: { id }, here }) =>
        here.node === name && virtualIpConnectivityOf(id, attributes.transient) === connectivity
          ? [id]
          : []
      );
      if (ids.length === 0) return [];
      const some = ids.length > 3 ? [...ids.slice(0, 2), `${ids.length - 2} more`] : ids;
      return conditionOf(
        code,
        `${phrase}: the interface of ${joinWithAnd(some)} on ${name} ` +
          `${
            VIP_CONNECTIVITY_LOSS_TEXTS[connectivity]
          }. Check the network of ${name}. If you removed an ` +
          "address or route on purpose, run there: systemctl restart hb",
        { node: name },
      );
    })
  );
}
