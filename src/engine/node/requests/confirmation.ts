/** Decides whether enough nodes have confirmed a command or a runtime setting. */
import {
  intersectsEveryQuorum,
  isAcknowledgementQuorum,
  type Leadership,
  type PeerReportStore,
} from "../../coordinator/mod.ts";
import {
  type Instant,
  mergeRuntimeSettings,
  type NodeName,
  type RuntimeSettingsByKey,
  safetyPolicyOf,
} from "../../../model/mod.ts";
import type { AdminOrAgentRequest } from "../input.ts";
import type { ConfigActivationStateMachine } from "../../reconfiguration/mod.ts";
import type { NodeEntries } from "../node_entries.ts";
import type { Membership } from "../../membership/mod.ts";
import type { SavedStateWriteTracker } from "../persistence.ts";
import type { RuntimeSettings } from "../settings/runtime_settings.ts";

export interface ConfirmationParts {
  readonly self: NodeName;
  readonly change: ConfigActivationStateMachine;
  readonly entries: NodeEntries;
  readonly leadership: Leadership;
  readonly membership: Membership;
  readonly persistence: SavedStateWriteTracker;
  readonly reports: PeerReportStore;
  readonly runtimeSettings: RuntimeSettings;
}

/** The parties that must confirm a command. */
export interface RequiredCommandConfirmations {
  readonly quorum?: true;
  readonly dc?: true;
  /**
   * If set, a quorum of nodes must save the change to disk. If too few nodes save it, "required"
   * fails the command, and "advised" only prints a warning.
   */
  readonly save?: "required" | "advised";
  /**
   * If set, every cluster member must confirm the command, because any member could accept a
   * conflicting command.
   */
  readonly allMembers?: true;
  /**
   * Makes the command wait for a report from every reachable peer. After a timeout, the command
   * continues without the missing reports.
   */
  readonly reports?: true;
}

export const ignoresLossOfQuorum = ({ change }: ConfirmationParts): boolean =>
  change.active.config.noQuorum === "ignore";

/**
 * Returns which confirmation a command is still waiting for, as text: "a quorum of nodes", "the DC"
 * or a node's name. Returns null if no confirmation is missing.
 */
export function findPartyYetToConfirmCommand(
  parts: ConfirmationParts,
  needs: RequiredCommandConfirmations,
  confirms: (peer: NodeName) => boolean,
  now: Instant,
): string | null {
  const { self, leadership: { coordinator, members }, membership } = parts;
  const alive = membership.onlinePeers;
  const peers = alive.filter(confirms);
  if (needs.quorum && !formQuorum([self, ...peers], parts, now)) return "a quorum of nodes";
  if (needs.dc && ![self, ...peers].some((node) => node === coordinator)) return "the DC";
  if (!needs.allMembers) return null;
  return [...members, ...alive.filter((peer) => membership.isMutual(peer))]
    .find((node) => node !== self && !peers.includes(node)) ?? null;
}

/**
 * True if the peer's report contains these changes to the runtime settings, or newer values for the
 * same settings.
 */
export const hasPeerReceivedRuntimeSettings = (
  { reports }: Pick<ConfirmationParts, "reports">,
  peer: NodeName,
  changes: RuntimeSettingsByKey,
): boolean => contains(reports.settingsOf(peer), changes);

export interface SettingsReplicationProgress {
  readonly savedBy: readonly NodeName[];
  /** A message that explains why no quorum has saved the changes yet. Null once a quorum has. */
  readonly problem: string | null;
  /**
   * True if the changes may still reach the disks of a quorum of nodes, because some writes are in
   * progress.
   */
  readonly isPending: boolean;
}

export function settingsReplicationProgressOf(
  parts: ConfirmationParts,
  changes: RuntimeSettingsByKey,
  now: Instant,
): SettingsReplicationProgress {
  const { self, entries, persistence, reports, runtimeSettings } = parts;
  const nodes = [self, ...parts.membership.onlinePeers];
  const savedBy = nodes.filter((node) =>
    contains(
      node === self ? persistence.savedSettings ?? {} : reports.savedSettingsOf(node),
      changes,
    )
  );
  if (formQuorum(savedBy, parts, now)) return { savedBy, problem: null, isPending: false };
  const failureOn = (node: NodeName): string | null => {
    if (node === self) {
      return persistence.unsaved(runtimeSettings.settings, entries.saved)?.problem ?? null;
    }
    return hasPeerReceivedRuntimeSettings(parts, node, changes)
      ? reports.of(node)?.unsaved?.problem ?? null
      : null;
  };
  const unsaved = nodes.filter((node) => !savedBy.includes(node));
  const failures = unsaved.filter(failureOn).map((node) => `${node}: ${failureOn(node)}`);
  const cause = failures.join("; ") ||
    (unsaved.length > 0 ? `still writing: ${unsaved.join(", ")}` : "too few nodes are online");
  const able = nodes.filter((node) => savedBy.includes(node) || failureOn(node) === null);
  return {
    savedBy,
    problem: "the change is in effect, but a quorum of nodes has not saved it, so a reboot can " +
      `undo it (${cause})`,
    isPending: formQuorum(able, parts, now),
  };
}

/**
 * Returns a warning if the offline nodes could later form a quorum on their own, without this
 * command's change. Returns null otherwise. Only the ban, start, stop, unmanage and maintenance
 * commands are checked.
 */
export function warningIfOfflineNodesLackSetting(
  request: AdminOrAgentRequest,
  savedBy: readonly NodeName[],
  { change, membership, self }: ConfirmationParts,
): string | null {
  const { config, order } = change.active;
  const leavesRunning = (request.kind === "maintenance" && request.on) ||
    (request.kind === "manage" && !request.on);
  const protects = leavesRunning || request.kind === "ban" || request.kind === "target";
  if (!protects || config.waitForAll || intersectsEveryQuorum(savedBy, membership, config)) {
    return null;
  }
  const absent = order.filter((node) => !savedBy.includes(node)).join(", ");
  const { allowsSurvivor, fences } = safetyPolicyOf(config);
  const risk = leavesRunning && allowsSurvivor && !fences
    ? "it may start the resources that still run here (split brain)"
    : "it ignores the change";
  return `${absent} is offline and does not have this change. If hb starts there while it is ` +
    `stopped on ${self}, ${risk}. Start hb on ${self} first`;
}

/**
 * True if this node changed the runtime setting, but the reachable nodes that have saved it to disk
 * are not a quorum.
 */
export function isOwnSettingUnsavedByQuorum(
  parts: ConfirmationParts,
  key: string,
  now: Instant,
): boolean {
  const setting = parts.runtimeSettings.settings[key];
  return setting?.stamp.by === parts.self &&
    settingsReplicationProgressOf(parts, { [key]: setting }, now).problem !== null;
}

/**
 * True if confirmations from these nodes are enough for a command. Normally the nodes must form a
 * quorum. With `no_quorum = "ignore"`, it is also enough that they include every online node.
 */
const formQuorum = (
  nodes: readonly NodeName[],
  parts: ConfirmationParts,
  now: Instant,
): boolean =>
  isAcknowledgementQuorum(nodes, parts, now) ||
  (ignoresLossOfQuorum(parts) &&
    [parts.self, ...parts.membership.onlinePeers].every((node) => nodes.includes(node)));

const contains = (settings: RuntimeSettingsByKey, changes: RuntimeSettingsByKey): boolean =>
  mergeRuntimeSettings(settings, changes) === settings;
