/** Warns if a node that loses quorum may not remove all virtual IPs before its peers take over. */
import { type ClusterConfig, formatMillis, isVirtualIp, type Millis } from "../../model/mod.ts";
import { splitSpaceSeparatedParam } from "../schema/vip_params.ts";
import type { ConfigValidationContext } from "./checking.ts";

/**
 * The minimum deadtime per virtual IP. A node that loses quorum must remove all its virtual IPs
 * within a quarter of deadtime. Each removal takes about 0.5 ms on a busy host.
 */
const DEADTIME_PER_ADDRESS: Millis = 3;

export function warnIfDeadtimeTooShortForVips(
  checking: ConfigValidationContext,
  { resources, deadtime }: ClusterConfig,
): void {
  const { length: count } = resources.filter(({ agent }) => isVirtualIp(agent))
    .flatMap(({ params }) => splitSpaceSeparatedParam(params["address"] ?? ""));
  const needed = Math.ceil(count * DEADTIME_PER_ADDRESS / 100) * 100;
  if (deadtime >= count * DEADTIME_PER_ADDRESS) return;
  checking.warning(
    ["cluster", "deadtime"],
    `Short deadtime for ${count} virtual IPs: a node that loses quorum may still have some of ` +
      `them when its peers take over; set deadtime = "${formatMillis(needed)}" or more`,
  );
}
