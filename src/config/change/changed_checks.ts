/**
 * The health checks that a configuration change adds, or changes so that they could begin to fail.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import {
  type ClusterConfig,
  type HealthCheck,
  healthCheckEndpoint,
  type ResourceId,
} from "../../model/mod.ts";
import { ipAddressesAddedByResource } from "../check/addresses.ts";
import { changedResourceDefinitionKeys, differingTomlKeys } from "./difference.ts";

export interface ChangedHealthCheck {
  readonly resource: ResourceId;
  readonly check: HealthCheck;
  /**
   * True if the configuration change also starts or restarts the checked service, or adds the IP
   * address that the check connects to. The check may then fail before the change but pass after
   * it.
   */
  readonly altersService: boolean;
}

export function changedHealthChecks(
  before: ClusterConfig,
  after: ClusterConfig,
): readonly ChangedHealthCheck[] {
  const previous = new Map(before.resources.map((resource) => [resource.id, resource]));
  const altered = new Set(after.resources.flatMap((resource) => {
    const old = previous.get(resource.id);
    return old === undefined || changedResourceDefinitionKeys(old, resource).length > 0
      ? resource.id
      : [];
  }));
  // If a group member restarts, all later members of the group restart too.
  for (const { members } of after.groups) {
    const first = members.findIndex((id) => altered.has(id));
    if (first >= 0) members.slice(first).forEach((id) => altered.add(id));
  }
  const newAddresses = configuredVipAddresses(after).difference(configuredVipAddresses(before));
  return after.resources.flatMap(({ id, check }) => {
    if (check === undefined || isEquivalentCheck(previous.get(id)?.check, check)) return [];
    const altersService = altered.has(id) ||
      newAddresses.has(healthCheckEndpoint(check)?.host ?? "");
    return [{ resource: id, check, altersService }];
  });
}

/** Returns a warning for each check that names a virtual IP which the change removes. */
export function staleCheckWarnings(before: ClusterConfig, after: ClusterConfig): readonly string[] {
  const removed = configuredVipAddresses(before).difference(configuredVipAddresses(after));
  return after.resources.flatMap(({ id, check }) => {
    const host = (check && healthCheckEndpoint(check)?.host) ?? "";
    return removed.has(host)
      ? `Warning: stale health check: the check of ${id} still names ${host}, which this change ` +
        "removes. Replace the address with the name of the virtual IP in brackets, as in [vip]"
      : [];
  });
}

const ADDRESSES = new WeakMap<ClusterConfig["resources"], ReadonlySet<string>>();

export const configuredVipAddresses = ({ resources }: ClusterConfig): ReadonlySet<string> =>
  getOrInsertComputed(
    ADDRESSES,
    resources,
    () => new Set(resources.flatMap(ipAddressesAddedByResource).map(({ address }) => address)),
  );

/**
 * Returns true if the new health check is sure to pass whenever the old one does. The new check may
 * differ only in its interval, its `rise` and `fall` thresholds, or a longer timeout.
 */
export const isEquivalentCheck = (old: HealthCheck | undefined, check: HealthCheck): boolean =>
  old !== undefined && check.timeout >= old.timeout &&
  differingTomlKeys(old, check, ["interval", "rise", "fall", "isPatient", "timeout"]).length === 0;
