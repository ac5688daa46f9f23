/**
 * Keeps `on_fail = "stop"` and `"block"` in effect after a clean shutdown of the failed node.
 *
 * A failure is part of its node's report, and leaves the cluster with it. The node therefore bans
 * the resource from all nodes as it leaves. The ban ends like the failure: with a cleanup, with
 * `failure_timeout`, or if the resource works there again.
 */
import {
  type Instant,
  isFencingEnabled,
  lastingPolicyOf,
  type NodeName,
  type ResourceId,
  type RuntimeSettingsByKey,
} from "../../../model/mod.ts";
import type { PeerReportStore } from "../../coordinator/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { Membership } from "../../membership/mod.ts";
import type { ActiveConfigWithRuntimeState } from "../../reconfiguration/mod.ts";
import {
  bansInRuntimeSettings,
  runtimeSettingKeyOfBan,
  setBan,
  setSettingTimeLimit,
} from "../../settings/mod.ts";
import type { SenderLifecyclePhase } from "../../wire/mod.ts";

interface Parts {
  readonly self: NodeName;
  readonly executor: Executor;
  readonly lifecycle: { readonly phase: SenderLifecyclePhase };
  readonly membership: Membership;
  readonly reports: PeerReportStore;
  readonly wall: { at(now: Instant): number };
}

type View = Pick<ActiveConfigWithRuntimeState, "config" | "units" | "settings">;

const banIdOf = (node: NodeName): string => `on-fail-${node}`;

/** True if both sides of a partition run resources, so an absent node may have a working copy. */
const hasTwoQuorums = ({ nodes, noQuorum, fencing }: View["config"]): boolean =>
  !isFencingEnabled(fencing) && (nodes.length === 2 || noQuorum === "ignore");

/** Returns the settings with this node's holds brought up to date. */
export function settleHolds(parts: Parts, view: View, now: Instant): RuntimeSettingsByKey {
  const { self, executor, lifecycle, membership, reports, wall } = parts;
  const [id, seconds] = [banIdOf(self), Math.floor(wall.at(now) / 1000)];
  const isLeaving = lifecycle.phase === "leaving" || lifecycle.phase === "left";
  // This runs in every step, so it must not visit all resources.
  if (!isLeaving && !Object.keys(view.settings).some((key) => key.endsWith(id))) {
    return view.settings;
  }
  // In a clone, the policy applies only to the failed instance.
  const members = view.units.flatMap(({ clone, members }) => clone === null ? members : []);
  return members.reduce((settings, member) => {
    const ban = { resource: member.id, id };
    const key = runtimeSettingKeyOfBan(ban);
    const isHeld = (settings[key]?.value ?? null) !== null;
    const report = isHeld || isLeaving ? executor.reportOf(member.id, now) : null;
    if (report?.state === "started") {
      return isHeld ? setBan(settings, ban, null, self, seconds) : settings;
    }
    // A failed stop has its own rule: the resource counts as running.
    const failures = report?.failures.filter(({ action }) => action !== "stop") ?? [];
    const policy = lastingPolicyOf(member, failures);
    if (isHeld || (policy !== "stop" && policy !== "block")) return settings;
    const isReplaced = membership.onlinePeers.some((peer) =>
      reports.of(peer)?.resources[member.id]?.state === "started"
    );
    // Without a lease, the majority may have replaced it unseen.
    if (isReplaced || !membership.hasQuorumLease(now)) return settings;
    const age = wall.at(now) - Math.max(...failures.map(({ wall }) => wall));
    const timeout = policy === "stop" ? member.failureTimeout ?? 0 : 0;
    const left = timeout > 0 ? Math.max(1, Math.ceil(timeout - age)) : null;
    const nodes = hasTwoQuorums(view.config)
      ? [self, ...membership.onlinePeers]
      : view.config.nodes.map(({ name }) => name);
    const banned = setBan(settings, ban, { nodes, except: false, promoted: false }, self, seconds);
    return setSettingTimeLimit(banned, key, left, self, seconds);
  }, view.settings);
}

/** Ends the holds that a cleanup covers. Null selects all resources, or all nodes. */
export const clearHolds = (
  { config, settings }: Pick<View, "config" | "settings">,
  resources: readonly ResourceId[] | null,
  node: NodeName | null,
  ...now: [by: NodeName, seconds: number]
): RuntimeSettingsByKey =>
  bansInRuntimeSettings(settings, config).filter(({ id, resource }) =>
    config.nodes.some(({ name }) => name === (node ?? name) && id === banIdOf(name)) &&
    (resources?.includes(resource as ResourceId) ?? true)
  ).reduce((all, ban) => setBan(all, ban, null, ...now), settings);
