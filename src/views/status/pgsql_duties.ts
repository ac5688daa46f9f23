/** Decides what `auto_rejoin` asks of this node. The daemon does it (`daemon/databases/`). */
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import {
  type ClusterConfig,
  findOutdatedReplica,
  isFencingEnabled,
  isSynchronousPgsql,
  type NodeName,
  rejoinBanId,
  type ResourceConfig,
  SYNCHRONOUS_STANDBY,
} from "../../model/mod.ts";
import { isLockedOut } from "./locked_out.ts";
import { promotedNodesOf } from "./queries.ts";
import {
  hasFitMark,
  hasWonComparison,
  markOn,
  mayUnlock,
  pgsqlInstancesOf,
} from "./warnings/former_primaries.ts";

export type PgsqlDuty =
  & { readonly resource: ResourceConfig }
  & (
    /** Another node is the primary, and has all commits that this former primary acknowledged. */
    | { readonly kind: "rejoin" }
    /**
     * This former primary is the only node that can be promoted, so its lock file protects nothing.
     * Neither does the mark that a peer's failed promotion has left.
     */
    | { readonly kind: "unlock"; readonly hasStaleMark: boolean }
    /** This primary still waits for a standby whose node is known to be off. */
    | { readonly kind: "detach"; readonly standby: NodeName }
  );

export function pgsqlDutiesOf(
  snapshot: ClusterStatusSnapshot,
  { clones, resources, fencing }: ClusterConfig,
): readonly PgsqlDuty[] {
  const { node: self, nodes, quorum, maintenance, bans = [] } = snapshot;
  const isOnline = nodes.some(({ name, standing }) => name === self && standing === "online");
  if (!isOnline || !quorum.held || maintenance) return [];
  return pgsqlInstancesOf(snapshot).flatMap((instance): PgsqlDuty | [] => {
    const { unit, resource: view, here } = instance;
    const resource = resources.find(({ id }) => id === view.id);
    const isOn = clones.some(({ name, meta }) => name === unit.name && meta.autoRejoin);
    // A cleanup would end the hold of `on_fail`.
    const isHeld = here.failures.some(({ unresolved }) => unresolved);
    if (!resource || here.node !== self || isHeld || !view.managed) return [];
    // hb itself keeps the standby from taking over then, so this needs no `auto_rejoin`.
    const hasWon = hasWonComparison(instance, snapshot);
    if (!isOn && !hasWon) return [];
    const peers = nodes.filter(({ name, witness }) => name !== self && !witness);
    const [primary] = promotedNodesOf(unit, snapshot);
    if (primary !== undefined && !isOn) return [];
    if (primary === self) {
      const { name: standby } = peers.find(({ name, standing }) =>
        standing === "offline" && markOn(name, instance, snapshot) === SYNCHRONOUS_STANDBY
      ) ?? {};
      return standby && isFencingEnabled(fencing) ? { kind: "detach", resource, standby } : [];
    }
    if (primary !== undefined) {
      // An interrupted rejoin leaves its ban.
      const isDue = isLockedOut(here) || bans.some(({ id }) => id === rejoinBanId(unit.name, self));
      const cause = findOutdatedReplica(snapshot, unit.name, self)?.cause;
      return isDue && cause !== "diverged" ? { kind: "rejoin", resource } : [];
    }
    const isIdle = here.state === "stopped" && here.busy === null;
    return (hasWon || isSynchronousPgsql(resource)) && isLockedOut(here) && isIdle &&
        mayUnlock(instance, snapshot)
      ? { kind: "unlock", resource, hasStaleMark: !hasFitMark(self, instance, snapshot) }
      : [];
  });
}
