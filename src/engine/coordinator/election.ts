/**
 * Elects the DC with a pure function that each node evaluates after every event. Unlike Raft, hb
 * sends no vote requests. A candidate declares itself DC with a higher epoch, and its peers follow
 * the candidate with the highest epoch.
 */
import { assert } from "../../base/mod.ts";
import { compareEpochs, type Epoch, type NoDcReason, type NodeName } from "../../model/mod.ts";
import type { FullHeartbeatMessage, SenderLifecyclePhase } from "../wire/mod.ts";

export interface DcElectionInput {
  readonly self: NodeName;
  readonly generation: number;
  readonly phase: SenderLifecyclePhase;
  /**
   * The latest DC epoch that this node has accepted since its daemon started. Null if there is
   * none.
   */
  readonly accepted: Epoch | null;
  /** The highest epoch counter that this node has ever seen. */
  readonly highest: number;
  readonly leading: boolean;
  /**
   * Whether this node may become DC: it has enough votes for quorum, or `no_quorum` permits a DC
   * without quorum.
   */
  readonly able: boolean;
  /** The nodes in the order of the configuration. */
  readonly order: readonly NodeName[];
  /** True if this node has the arbiter's vote and needs that vote for a majority. */
  readonly hasVote: boolean;
  /** True if this node has the latest report from every connected peer. */
  readonly hasAllReports: boolean;
  /** True if this node cannot plan with its cluster.toml (`ConfigTransactions.staysBehind`). */
  readonly lacksRevision: boolean;
  /** The number of peers from which this node receives heartbeats. */
  readonly reachablePeerCount: number;
  /**
   * The peers that exchange heartbeats with this node in both directions, each with its latest
   * heartbeat.
   */
  readonly peers: readonly { readonly name: NodeName; readonly keepalive: FullHeartbeatMessage }[];
}

export type DcElectionDecision =
  /** This node remains DC in its current epoch. */
  | { readonly kind: "lead" }
  | { readonly kind: "claim"; readonly epoch: Epoch }
  | { readonly kind: "follow"; readonly node: NodeName; readonly epoch: Epoch }
  | { readonly kind: "apart"; readonly because: NoDcReason }
  /** This node would win the election, but it has too few votes to act as DC. */
  | { readonly kind: "unable" };

/**
 * Elects the DC. If several nodes claim to be DC, the node with the highest epoch wins. If no node
 * claims to be DC, the connected nodes rank the candidates by these criteria:
 *
 * 1. It has the arbiter's vote. That vote counts only if its owner is DC.
 * 2. It has the latest cluster.toml (Raft: election restriction).
 * 3. It receives heartbeats from the most peers.
 * 4. It comes first in the configuration.
 *
 * A node does not stand for election while a peer follows a DC that the node cannot reach. This
 * prevents a node with a broken link from replacing a working DC.
 *
 * A node without enough votes never becomes DC, so the other nodes do not wait for it.
 */
export function electCoordinator(view: DcElectionInput): DcElectionDecision {
  const result = electIgnoringVotes(view);
  const isLater = !("epoch" in result) || compareEpochs(result.epoch, view.accepted) >= 0;
  assert(isLater, "a generation never returns to an earlier epoch");
  const leads = result.kind === "lead" || result.kind === "claim";
  return leads && !view.able ? { kind: "unable" } : result;
}

function electIgnoringVotes(view: DcElectionInput): DcElectionDecision {
  const { accepted, leading, peers } = view;
  const claims = peers.flatMap(({ name, keepalive: { leads, epoch } }) =>
    leads !== null && epoch?.node === name ? [{ name, epoch, hasQuorum: leads.quorum }] : []
  ).sort((one, other) => compareEpochs(other.epoch, one.epoch));
  const [best] = claims;
  if (best !== undefined && compareEpochs(best.epoch, accepted) > (leading ? 0 : -1)) {
    // Take over from a DC without quorum if this node has the arbiter's vote. That vote counts
    // towards quorum only if its owner is the DC.
    if (view.phase === "ready" && view.hasVote && view.able && !best.hasQuorum) return claim(view);
    if (shouldReplace(best.name, view)) return claim(view);
    return { kind: "follow", node: best.name, epoch: best.epoch };
  }
  const followers = followersOfOthers(view);
  const followerOfUnreachableDc = followers.find(({ coordinator }) =>
    !peers.some(({ name }) => name === coordinator)
  );
  if (followerOfUnreachableDc !== undefined && (!leading || isOutdated(view))) {
    const { follower, coordinator } = followerOfUnreachableDc;
    return { kind: "apart", because: { kind: "stranger", follower, coordinator } };
  }
  // Wait if a peer already follows a DC with a newer epoch. That DC's heartbeat may still be on its
  // way, for example through a relaying node. If this node started an election now, the nodes might
  // keep replacing each other with ever higher epochs.
  const followerOfLaterClaim = followers.find(({ coordinator, epoch }) =>
    epoch?.node === coordinator && compareEpochs(epoch, accepted) > 0
  );
  if (followerOfLaterClaim !== undefined) {
    return {
      kind: "apart",
      because: { kind: "awaitsClaim", node: followerOfLaterClaim.coordinator },
    };
  }
  if (leading) return isOutdated(view) ? claim(view) : { kind: "lead" };
  if (best !== undefined) {
    return { kind: "apart", because: { kind: "oldClaim", node: best.name } };
  }
  return electWithoutClaims(view);
}

/**
 * Whether this node should replace a DC that cannot compute plans. Planning needs the latest
 * cluster.toml and a report from every node. This node takes over only if it has both.
 *
 * A DC that cannot plan does not resign, for two reasons: it might just be elected again, and the
 * other nodes may be unable to plan too.
 */
function shouldReplace(dc: NodeName, view: DcElectionInput): boolean {
  const { self, phase, able, hasAllReports, lacksRevision, peers } = view;
  const heartbeat = peers.find(({ name }) => name === dc)?.keepalive;
  const { missingReports = [], leads, lent } = heartbeat ?? {};
  // An outdated configuration is no reason to replace a DC that has the arbiter's vote. That vote
  // would make it win the next election immediately.
  const cannotPlan = missingReports.length > 0 || (heartbeat?.lacksRevision && lent === null);
  return cannotPlan === true && phase === "ready" && able && hasAllReports && !lacksRevision &&
    [...missingReports, ...leads?.members ?? []].every((node) =>
      node === self || peers.some(({ name }) => name === node)
    );
}

function electWithoutClaims(view: DcElectionInput): DcElectionDecision {
  const { self, phase, order, hasVote, lacksRevision, reachablePeerCount, peers } = view;
  if (phase === "starting") return { kind: "apart", because: { kind: "starting" } };
  if (phase === "releasing") {
    return { kind: "apart", because: { kind: "releasing" } };
  }
  // Only peers that are ready and in the configuration are candidates. A node that is still being
  // added to the cluster has no vote, so it waits for another node to become DC.
  const candidates = peers
    .filter(({ name, keepalive }) => keepalive.phase === "ready" && order.includes(name))
    .map(({ name, keepalive: { lent, hears, lacksRevision = false } }) => ({
      name,
      lacksRevision,
      hasVote: lent !== null,
      reachablePeerCount: hears.filter(({ alive }) => alive).length,
    }));
  if (phase === "ready") {
    candidates.push({ name: self, hasVote, lacksRevision, reachablePeerCount });
  }
  candidates.sort((one, other) =>
    Number(other.hasVote) - Number(one.hasVote) ||
    Number(one.lacksRevision) - Number(other.lacksRevision) ||
    other.reachablePeerCount - one.reachablePeerCount ||
    order.indexOf(one.name) - order.indexOf(other.name)
  );
  const first = candidates[0]?.name ?? self;
  return first === self
    ? claim(view)
    : { kind: "apart", because: { kind: "awaitsClaim", node: first } };
}

/** Returns the peers whose DC is neither this node nor the peer itself. */
const followersOfOthers = ({ self, peers }: DcElectionInput) =>
  peers.flatMap(({ name: follower, keepalive: { coordinator, epoch } }) =>
    coordinator === null || coordinator === self || coordinator === follower
      ? []
      : [{ follower, coordinator, epoch }]
  );

/** Whether a peer has seen a later epoch than the one that this node accepted. */
function isOutdated({ accepted, peers }: DcElectionInput): boolean {
  return peers.some(({ keepalive }) =>
    keepalive.highest > (accepted?.counter ?? 0) || compareEpochs(keepalive.epoch, accepted) > 0
  );
}

function claim({ self, generation, highest, peers }: DcElectionInput): DcElectionDecision {
  const seen = Math.max(highest, ...peers.map(({ keepalive }) => keepalive.highest));
  return { kind: "claim", epoch: { counter: seen + 1, node: self, generation } };
}
