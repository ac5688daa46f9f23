/**
 * Finds out which node has changed a file.
 *
 * Two trees show that a file differs, but not which side is newer. Times do not either: the stock
 * files of a replacement host are the youngest. Each side is therefore compared with its *base*, the
 * version that was last deployed there. But Ansible or a package may since have changed the file on
 * all nodes. A later version that two nodes have *shared* then takes the place of the base.
 *
 * Invariant: a shared version counts only if both nodes remember it. A node that was reinstalled or
 * restored from a backup does not, so its old files never pass for an edit.
 */
import { isAheadOf, type NodeName } from "../../model/mod.ts";
import { isSame } from "./changes.ts";
import { prefixesOf } from "../../files/paths/mod.ts";
import type { Entries, Entry } from "./file_tree.ts";
import type { DeploymentRecord, Version } from "./record.ts";
import { hashOf, isDigest, type Shared, wasCompared } from "./shared.ts";

export interface NodeFiles {
  readonly name: NodeName;
  readonly present: Entries;
  readonly record: DeploymentRecord;
  /** The paths whose former base an abandoned journal has replaced. */
  readonly abandoned?: ReadonlySet<string>;
  readonly shared: ReadonlyMap<NodeName, Shared>;
  /** The host's own IP addresses, without virtual IPs. */
  readonly addresses: readonly string[];
}

export interface Deployer extends NodeFiles {
  /** The stamps of the deployments that began on this node. */
  readonly attempts: readonly number[];
}

export const entryOf = ({ present }: NodeFiles, path: string): Entry | null =>
  present.get(path) ?? null;

/** Undefined if no deployment has covered the path on this node. */
export const baseOf = (
  { record: { versions } }: Pick<NodeFiles, "record">,
  path: string,
): Version | undefined =>
  versions[path] ??
    (prefixesOf(path).some((one) => one in versions) ? { entry: null, vector: {} } : undefined);

export function differsFromBase(node: NodeFiles, path: string): boolean {
  const base = baseOf(node, path);
  return base !== undefined && !isSame(base.entry, entryOf(node, path));
}

/** A node's file in comparison with the version that it last shared with another node. */
type Standing = "same" | "changed" | "unknown";

/** Omits the files of a deployment that was reverted after the daemon had seen them. */
function sharedWith({ shared, record }: NodeFiles, other: NodeName): Shared | undefined {
  const found = shared.get(other);
  return found && !isAheadOf(found.received, record.received) ? found : undefined;
}

function compareContent(node: NodeFiles, path: string, shared: Shared | undefined): Standing {
  if (shared === undefined) return "unknown";
  const [entry, base, hash] = [entryOf(node, path), baseOf(node, path), shared.hashes.get(path)];
  const isSuperseded = base !== undefined && isAheadOf(base.vector, shared.received) &&
    hashOf(base.entry) !== hash;
  const isFile = ((entry ?? base?.entry)?.type ?? "f") === "f";
  const isHashed = hash === undefined ? wasCompared(shared, path) : isDigest(hash);
  if (isSuperseded || !isFile || !isHashed) return "unknown";
  return hashOf(entry) === hash ? "same" : "changed";
}

/** The daemon hashes only the content, so another entry must vouch for the mode and the owner. */
const hasAttributesOf = (entry: Entry | null, others: readonly (Entry | null)[]): boolean =>
  entry === null || others.every((one) => one === null) ||
  others.some((one) => one?.mode === entry.mode && one.owner === entry.owner);

function standingOf(node: NodeFiles, other: NodeFiles, path: string): Standing {
  const [ours, theirs] = [sharedWith(node, other.name), sharedWith(other, node.name)];
  if (theirs === undefined || theirs.hashes.get(path) !== ours?.hashes.get(path)) return "unknown";
  const known = [baseOf(node, path)?.entry ?? null, entryOf(other, path)];
  const standing = compareContent(node, path, ours);
  return standing === "same" && !hasAttributesOf(entryOf(node, path), known) ? "unknown" : standing;
}

/** True if the node has changed the file outside of hb, and `other` never had that version. */
export function hasOwnEdit(node: NodeFiles, other: NodeFiles, path: string): boolean {
  const standing = standingOf(node, other, path);
  return standing === "unknown" ? differsFromBase(node, path) : standing === "changed";
}

/** True if the node's file was made from the one that `other` has now. */
export const descendsFrom = (node: NodeFiles, other: NodeFiles, path: string): boolean =>
  standingOf(node, other, path) === "changed" && standingOf(other, node, path) === "same";

/** An offline peer cannot confirm the version, but an error only keeps a file out of an undo. */
export function isStillShared(node: NodeFiles, peers: readonly NodeFiles[], path: string): boolean {
  if (peers.length > 0) return peers.some((peer) => standingOf(node, peer, path) === "same");
  return hasAttributesOf(entryOf(node, path), [baseOf(node, path)?.entry ?? null]) &&
    node.shared.keys().some((name) =>
      compareContent(node, path, sharedWith(node, name)) === "same"
    );
}

/** True if another tool has changed the file on two nodes since its last deployment. */
export const wasSharedAfterBase = (node: NodeFiles, path: string): boolean =>
  node.shared.keys().map((name) => sharedWith(node, name)).some((shared) =>
    compareContent(node, path, shared) === "changed" &&
    shared?.hashes.get(path) !== hashOf(baseOf(node, path)?.entry ?? null)
  );
