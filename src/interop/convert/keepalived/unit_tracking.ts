/** Collects the checks that an instance or a sync group tracks. */
import { asResourceId, carrierLossAttributeName } from "../../../model/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import { topLevelBlocksOf } from "./host.ts";
import type { VrrpInstance } from "./instance.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { addNamedLocationConstraint } from "./priorities.ts";
import type { VrrpTrackedCheck } from "./tracked.ts";
import type { VrrpInstanceOrSyncGroup, VrrpSyncGroup } from "./unit.ts";

/**
 * Returns all checks that a VRRP instance or sync group tracks. keepalived also checks an
 * instance's interfaces without a `track_interface` line. These implicit checks are returned only
 * if several interfaces are in use. A single interface is instead covered by a location rule that
 * bans nodes without a carrier.
 */
export function checksTrackedByVrrpUnit(
  { routers, groups }: VrrpInstanceOrSyncGroup,
  interfaces: ReadonlySet<string>,
): readonly VrrpTrackedCheck[] {
  const ofInstances = routers.flat().flatMap((instance) => {
    const weightsDisabledBy = reasonWeightsAreIgnored(instance, groups);
    return instance.tracked.map((one) => ({ ...one, weightsDisabledBy }));
  });
  return [
    ...interfaces.size > 1 ? routers.flat().flatMap(implicitlyTracked) : [],
    ...ofInstances,
    ...groups.flatMap(({ shared }) => shared.tracked),
  ];
}

/**
 * Returns the interface checks that keepalived performs even without a `track_interface` line. They
 * cover the VRRP instance's own interface and the interfaces of its virtual IPs.
 */
function implicitlyTracked(instance: VrrpInstance): readonly VrrpTrackedCheck[] {
  const { host, directives, addresses } = instance;
  const primary = directives.get("interface");
  const exempt = tracksPrimary(instance) ? null : primary?.args[0];
  const weight = { value: 0, isReversed: false };
  return [...primary ? [{ interface: primary.args[0], entry: primary }] : [], ...addresses]
    .flatMap(({ interface: name, entry }): readonly VrrpTrackedCheck[] =>
      name && name !== exempt ? [{ host, kind: "track_interface", name, weight, entry }] : []
    );
}

const tracksPrimary = ({ host, statement }: VrrpInstance): boolean =>
  !topLevelBlocksOf(host, "vrrp_instance").find((entry) => entry.statement === statement)?.block
    ?.some(({ keyword }) => keyword === "dont_track_primary");

/**
 * Writes a location rule that bans the virtual IP from nodes whose interface has no carrier.
 * Without the rule, a node with an unplugged cable would consider its peers dead and start the
 * virtual IP.
 */
export function writeNoCarrierBanRule(
  { routers }: VrrpInstanceOrSyncGroup,
  table: ConvertedTomlTableBuilder,
  { draft }: KeepalivedConversionReporter,
): void {
  if (!routers.flat().every(tracksPrimary)) return;
  const name = String(table.get("name"));
  const [address] = [table.get("members") ?? name].flat();
  addNamedLocationConstraint(draft, `${name}-requires-carrier`).set("resource", name, "")
    .set(
      "rule",
      `defined ${carrierLossAttributeName(asResourceId(String(address)))}`,
      "the interface has no carrier",
    )
    .set("score", "-INFINITY", "");
}

function reasonWeightsAreIgnored(
  { host, directives }: VrrpInstance,
  groups: readonly VrrpSyncGroup[],
): VrrpTrackedCheck["weightsDisabledBy"] {
  const group = groups.find(({ shared }) => shared.host === host);
  const allowsWeights = group === undefined ||
    topLevelBlocksOf(host, "vrrp_sync_group").find(({ args }) => args[0] === group.shared.name)
      ?.block
      ?.some(({ keyword }) => ["sync_group_tracking_weight", "global_tracking"].includes(keyword));
  if (!allowsWeights) return "a sync group";
  return directives.get("priority")?.args[0] === "255" ? "priority 255" : undefined;
}
