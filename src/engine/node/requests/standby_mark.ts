/**
 * Decides when a synchronous PostgreSQL primary may begin to commit alone.
 *
 * The agent first changes the other node's *mark*, the attribute `ID-data-status`, and then releases
 * the commits or promotes. In a network partition, that node would be elected without the new mark.
 * Storing the mark and failing the call is not enough, because the agent reads the mark back and
 * then skips the call. So hb first stores `PENDING`. The agent never asks for that value, so it
 * keeps trying, also after a restart of the daemon.
 *
 * Invariant: a mark with which a node can be elected is replaced only once that node cannot be
 * promoted without learning of `PENDING`, neither now nor after a power loss.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import {
  dataStatusName,
  ELECTABLE_MARKS,
  type Instant,
  isSynchronousPgsql,
  millisBetween,
  type NodeName,
  PENDING_MARK,
  type ResourceConfig,
} from "../../../model/mod.ts";
import { intersectsEveryQuorum } from "../../coordinator/mod.ts";
import { PEER_CLOCK_FRACTION } from "../../membership/mod.ts";
import { nodeAttributesOrUtilizationOf, permanentAttributeEntry } from "../../settings/mod.ts";
import type { AdminOrAgentRequest } from "../input.ts";
import type { ClusterStatusSnapshot } from "../snapshot/snapshot.ts";
import {
  type ConfirmationParts,
  findPartyYetToConfirmCommand,
  hasPeerReceivedRuntimeSettings,
  settingsReplicationProgressOf,
} from "./confirmation.ts";

type AttributeRequest = AdminOrAgentRequest & { readonly kind: "attribute" };

interface Context extends ConfirmationParts {
  readonly now: Instant;
  readonly snapshot: () => ClusterStatusSnapshot;
}

const markedResource = (
  { node, name, scope, fromAgent }: AttributeRequest,
  { self, change }: ConfirmationParts,
): ResourceConfig | undefined =>
  fromAgent === true && scope === "forever" && node !== self
    ? change.active.config.resources.find((one) =>
      name === dataStatusName(one.id) && isSynchronousPgsql(one)
    )
    : undefined;

const storedMark = (
  { node, name }: AttributeRequest,
  { runtimeSettings }: ConfirmationParts,
): string | undefined =>
  nodeAttributesOrUtilizationOf(runtimeSettings.settings, "attribute", node, {})[name];

/** True if the agent will commit without the node as soon as it can read this mark back. */
export function releasesStandby(request: AdminOrAgentRequest, parts: ConfirmationParts): boolean {
  if (request.kind !== "attribute" || markedResource(request, parts) === undefined) return false;
  const { entries, membership } = parts;
  // One of two nodes boots in doubt, so a failover need not wait for a disk.
  const isOffInPair = membership.names.length === 1 &&
    !membership.onlinePeers.includes(request.node) &&
    entries.endedAs("off").includes(request.node);
  return !isOffInPair && !ELECTABLE_MARKS.includes(request.value ?? undefined) &&
    [...ELECTABLE_MARKS, PENDING_MARK].includes(storedMark(request, parts));
}

/** The value to store for a permanent attribute. Only a mark can differ from `wanted`. */
export function valueToStore(
  request: AttributeRequest,
  wanted: string | null,
  context: Context,
): Result<string | null, string> {
  const resource = markedResource(request, context);
  if (resource === undefined) return ok(wanted);
  const { self, change, leadership, membership, runtimeSettings, now } = context;
  const { node, name } = request;
  // A node without quorum is about to stop, and the majority may have another primary.
  const { noQuorum } = change.active.config;
  const mustStop = !["ignore", "freeze"].includes(noQuorum);
  if (mustStop && !leadership.quorum.held) return refuse(`${self} has no quorum`);
  if (!releasesStandby(request, context)) return ok(wanted);
  const isOut = isOff(node, resource, context) || hasWindowClosed(node, context);
  // An arbiter's vote does not count, because the arbiter stores no mark.
  const outvote = (nodes: readonly NodeName[]): boolean =>
    noQuorum !== "ignore" && !leadership.isReachable(node) && membership.shareOf(nodes) > 1 / 2;
  const online = [self, ...membership.onlinePeers];
  // `PENDING` would outdate a standby that has every commit, and may be about to take over.
  if (!isOut && !online.includes(node) && !outvote(online)) {
    return refuse(`${node} is unreachable and may be promoted, so commits wait`);
  }
  if (storedMark(request, context) !== PENDING_MARK) return ok(PENDING_MARK);
  const entry = permanentAttributeEntry(runtimeSettings.settings, node, name);
  const hasIt = (peer: NodeName): boolean => hasPeerReceivedRuntimeSettings(context, peer, entry);
  const { savedBy } = settingsReplicationProgressOf(context, entry, now);
  const isKnown = isOut
    ? findPartyYetToConfirmCommand(context, { quorum: true }, hasIt, now) === null
    : hasIt(node) || outvote(savedBy);
  return isKnown && outlastsBoot(savedBy, context)
    ? ok(wanted)
    : refuse(`${node} may still be promoted, so commits wait until the change is acknowledged`);
}

/** A timeout counts only if the file accepts it as proof. */
function isOff(node: NodeName, { id }: ResourceConfig, context: Context): boolean {
  const { change, entries, membership, now } = context;
  const [peer, view] = [
    membership.peer(node),
    context.snapshot().nodes.find(({ name }) => name === node),
  ];
  return view?.standing === "offline" &&
    (!view.mayRun?.includes(id) || (peer.kind === "silent" && peer.cause === "left") ||
      entries.endingOf(node, change.active.config, now) !== null);
}

/** True if the other of two nodes no longer trusts its record; see `known_records.ts`. */
function hasWindowClosed(node: NodeName, { membership, reports, now }: Context): boolean {
  const [peer, window] = [membership.peer(node), reports.lastOf(node)?.trustWindow];
  return membership.names.length === 1 && peer.kind === "silent" && window !== undefined &&
    millisBetween(peer.lastHeartbeatAt, now) > window / PEER_CLOCK_FRACTION + membership.deadtime;
}

/**
 * True if the peers without the mark on disk could not trust their records after a power loss. This
 * node need not save it, because its copy shows the commits.
 */
function outlastsBoot(savedBy: readonly NodeName[], { change, membership, now }: Context): boolean {
  const { config } = change.active;
  const overridden = membership.override(now)?.nodes ?? [];
  const others = membership.names.filter((one) => ![...savedBy, ...overridden].includes(one));
  return config.noQuorum === "ignore" || !intersectsEveryQuorum(others, membership, config);
}
