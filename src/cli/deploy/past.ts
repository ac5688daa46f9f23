/**
 * Finds out whether the deploying node has edited a file itself, and what the file was before. A
 * rejection and an undo revert only such edits.
 *
 * Invariant: an origin is a version that the deploying node has had, or that a peer has made from a
 * common one. It is never the stock file of a new host, nor a file that hb has not compared.
 */
import { DIFFERED } from "../../model/mod.ts";
import { isSame } from "./changes.ts";
import {
  baseOf,
  type Deployer,
  descendsFrom,
  entryOf,
  isStillShared,
  type NodeFiles,
  wasSharedAfterBase,
} from "./edits.ts";
import type { Entry } from "./file_tree.ts";
import { wasCompared } from "./shared.ts";

export type Past =
  /** The file is as it was deployed, or as another tool has left it on all nodes. */
  | { readonly kind: "unedited" }
  /** A null origin means that the edit has created the file. */
  | { readonly kind: "edited"; readonly origin: Entry | null }
  /** No node has the earlier version. */
  | { readonly kind: "unknown" };

type Step = (source: Deployer, peers: readonly NodeFiles[], path: string) => Past | null;

const since = (origin: Entry | null, source: NodeFiles, path: string): Past =>
  isSame(origin, entryOf(source, path)) ? { kind: "unedited" } : { kind: "edited", origin };

/** After an interruption, the peers have the edit only because hb has brought it there. */
const inUnfinishedDeployment: Step = (source, peers, path) => {
  const unfinished = peers.flatMap(({ record }) => record.revisions).findLast((one) =>
    one.by === source.name && source.attempts.includes(one.stamp) && path in one.before &&
    one.stamp > (source.record.received[source.name] ?? 0)
  );
  if (unfinished) return since(unfinished.before[path] ?? null, source, path);
  // A power loss leaves no revision.
  const base = peers.some(({ abandoned }) => abandoned?.has(path)) && baseOf(source, path);
  return base ? since(base.entry, source, path) : null;
};

const onAllNodes: Step = (source, peers, path) => {
  const isEqual = peers.length > 0 &&
    peers.every((peer) => isSame(entryOf(source, path), entryOf(peer, path)));
  return isEqual || isStillShared(source, peers, path) ? { kind: "unedited" } : null;
};

/** A peer still has the version that both nodes had last. */
const onPeer: Step = (source, peers, path) => {
  const hasBase = baseOf(source, path) !== undefined;
  const parent = peers.find((peer) => descendsFrom(source, peer, path)) ??
    peers.find((peer) =>
      !hasBase && wereAlike(source, peer, path) &&
      !isSame(entryOf(source, path), entryOf(peer, path))
    );
  return parent ? since(entryOf(parent, path), source, path) : null;
};

const inLastDeployment: Step = (source, _, path) => {
  const base = baseOf(source, path);
  return base && !wasSharedAfterBase(source, path) ? since(base.entry, source, path) : null;
};

export function pastOf(source: Deployer, peers: readonly NodeFiles[], path: string): Past {
  for (const step of [inUnfinishedDeployment, onAllNodes, onPeer, inLastDeployment]) {
    const past = step(source, peers, path);
    if (past !== null) return past;
  }
  return { kind: "unknown" };
}

/** True if hb has seen the path equal, or absent, on both nodes. It may be a link or a directory. */
const wereAlike = (one: NodeFiles, other: NodeFiles, path: string): boolean =>
  [one.shared.get(other.name), other.shared.get(one.name)].every((shared) => {
    if (shared === undefined) return false;
    const hash = shared.hashes.get(path);
    return hash === undefined ? wasCompared(shared, path) : hash !== DIFFERED;
  });
