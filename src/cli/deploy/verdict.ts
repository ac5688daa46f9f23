/**
 * Decides whether a file of this node replaces that of a peer. A peer's file is *newer* if it is
 * the peer's own edit, or comes from a deployment that this node missed. If this node has changed
 * the file too, that is a *conflict*.
 */
import { Buffer } from "node:buffer";
import { getOrInsertComputed } from "../../base/mod.ts";
import { DIFFERED, isAheadOf } from "../../model/mod.ts";
import type { ArchiveDifference } from "./archive.ts";
import {
  areForDifferentHosts,
  CERTBOT_BOOKKEEPING,
  certbotDirectoryOf,
  isGenerated,
  mayBeGenerated,
} from "../../files/mod.ts";
import { isSame } from "./changes.ts";
import {
  baseOf,
  type Deployer,
  descendsFrom,
  entryOf,
  hasOwnEdit,
  type NodeFiles,
} from "./edits.ts";
import type { Entry } from "./file_tree.ts";

type Pair = readonly [key: string, certificate: string];
/** The pairs to which each path belongs. */
type Pairs = ReadonlyMap<string, readonly Pair[]>;

export function indexPairs(pairs: readonly Pair[]): Pairs {
  const index = new Map<string, Pair[]>();
  for (const pair of pairs) {
    for (const path of pair) getOrInsertComputed(index, path, () => []).push(pair);
  }
  return index;
}

export interface Source extends Deployer {
  readonly selected: ReadonlySet<string>;
  /** The selected files that only the server's configuration names. They may differ on purpose. */
  readonly unlisted: ReadonlySet<string>;
  readonly pairs: Pairs;
  /** The paths that have not changed since the running server loaded its files. */
  readonly loaded: ReadonlySet<string>;
}

export interface Peer extends NodeFiles {
  /** The entries that only this node has in a selected directory. */
  readonly extras: ReadonlySet<string>;
  readonly archive?: ArchiveDifference;
}

export interface Options {
  readonly deletes: boolean;
  readonly isForced: boolean;
}

/** Why a peer keeps its own version of a file. */
export type Exception =
  | "conflict"
  | "newer"
  | "unlisted"
  | "removed"
  | "extra"
  | "local"
  | "perHost"
  | "issued"
  | "ignored";
export type Verdict = "equal" | "send" | Exception;

/** Returns the path, with the key or certificate that belongs to it. */
export const withPartners = (path: string, { pairs }: Source): readonly string[] => [
  ...new Set([path, ...pairs.get(path)?.flat() ?? []]),
];

/** A peer keeps a key and its certificate together, because a mixed pair can pass the preflight. */
export function judge(path: string, source: Source, peer: Peer, options: Options): Verdict {
  const own = judgeFile(path, source, peer, options);
  const verdict = own !== "send" ? own : withPartners(path, source)
    .map((one) => judgeFile(one, source, peer, options))
    .find((one) => one === "newer" || one === "unlisted") ?? own;
  return verdict === "newer" && hasChanged(path, source, peer) ? "conflict" : verdict;
}

/** True if the source has a version that the peer never had. */
function hasChanged(path: string, source: Source, peer: Peer): boolean {
  if (descendsFrom(peer, source, path)) return false;
  const [ours, theirs] = [baseOf(source, path), baseOf(peer, path)];
  const isAhead = ours !== undefined && theirs !== undefined &&
    isAheadOf(ours.vector, theirs.vector) && !isSame(ours.entry, theirs.entry);
  return isAhead || hasOwnEdit(source, peer, path);
}

function judgeFile(path: string, source: Source, peer: Peer, options: Options): Verdict {
  const [ours, theirs] = [entryOf(source, path), entryOf(peer, path)];
  if (isSame(ours, theirs)) return "equal";
  if (isLocal(path, source, peer) || isLocal(path, peer, source)) return "local";
  if (ours === null && !peer.extras.has(path)) return "ignored";
  if (ours === null && !options.deletes) return "extra";
  if (options.isForced) return "send";
  const own = judgeHostCertificate(path, source, peer);
  if (own !== null) return own;
  if (descendsFrom(source, peer, path)) return "send";
  if (baseOf(peer, path) === undefined) {
    return theirs !== null && source.unlisted.has(path) ? "unlisted" : "send";
  }
  const [isOurEdit, isTheirEdit] = [hasOwnEdit(source, peer, path), hasOwnEdit(peer, source, path)];
  if (!isTheirEdit && !hasMissed(path, source, peer)) return "send";
  const isOursChanged = isOurEdit || baseOf(source, path) === undefined;
  // Nobody merges certbot's files: the later renewal replaces the earlier one.
  const directory = certbotDirectoryOf(path);
  const isBookkeeping = CERTBOT_BOOKKEEPING.includes(directory);
  const isLater = ours !== null && ours.modified >= (theirs?.modified ?? 0);
  if ((isBookkeeping || directory === "live") && isOursChanged && isLater) return "send";
  if (isBookkeeping) return "ignored";
  return theirs === null && !isTheirEdit && !isOurEdit ? "removed" : "newer";
}

/**
 * A host keeps its own certificate and key, unless the two nodes have had one in common. That is a
 * generated certificate, or one outside `compare` that shares no name with the other node's.
 */
function judgeHostCertificate(path: string, source: Source, peer: Peer): Verdict | null {
  const certificate = withPartners(path, source)
    .find((one) => mayBeGenerated(one) || source.pairs.get(one)?.some((pair) => pair[1] === one));
  if (certificate === undefined || !peer.present.has(certificate)) return null;
  const [ours, theirs] = [textOf(entryOf(source, certificate)), textOf(entryOf(peer, certificate))];
  const [isOurs, isTheirs] = [isGenerated(certificate, ours), isGenerated(certificate, theirs)];
  if (isOurs !== isTheirs) return isOurs ? "issued" : "send";
  if (wasCommon(certificate, source, peer)) return null;
  return isOurs || (source.unlisted.has(certificate) && areForDifferentHosts(ours, theirs))
    ? "perHost"
    : null;
}

/** True if the file was once equal on both nodes, or one deployment has reached both. */
function wasCommon(path: string, source: Source, peer: Peer): boolean {
  const [ours, theirs] = [source.record.versions[path], peer.record.versions[path]];
  const areIndependent = ours === undefined || theirs === undefined ||
    (isAheadOf(ours.vector, theirs.vector) && isAheadOf(theirs.vector, ours.vector));
  const wasEqual = [source.shared.get(peer.name), peer.shared.get(source.name)]
    .some((shared) => (shared?.hashes.get(path) ?? DIFFERED) !== DIFFERED);
  return wasEqual || !areIndependent;
}

const textOf = (entry: Entry | null): string =>
  entry?.type === "f" ? Buffer.from(entry.content, "base64").toString() : "";

function hasMissed(path: string, source: Source, peer: Peer): boolean {
  const [ours, theirs] = [baseOf(source, path), baseOf(peer, path)];
  if (theirs === undefined) return false;
  const foreign = Object.entries(theirs.vector)
    .filter(([node, stamp]) => node !== source.name || !source.attempts.includes(stamp));
  const isAhead = isAheadOf(Object.fromEntries(foreign), ours?.vector ?? {});
  return isAhead && (ours === undefined || !isSame(ours.entry, theirs.entry));
}

const LISTEN_DIRECTIVE = /(?:^|[\s;{<])(?:listen|bind|VirtualHost)[ \t]+([^;>\n]+)/gi;

/**
 * True if the node's file listens on its own address, and not on the other node's. A copy would
 * pass the preflight there, because hb sets ip_nonlocal_bind.
 */
export function isLocal(path: string, node: NodeFiles, other: NodeFiles): boolean {
  const text = textOf(entryOf(node, path));
  return listensOn(text, node.addresses) && !listensOn(text, other.addresses);
}

export const listensOn = (configuration: string, addresses: readonly string[]): boolean =>
  [...configuration.replaceAll(/#.*/g, "").matchAll(LISTEN_DIRECTIVE)]
    .flatMap(([, words = ""]) => words.split(/[\s,]+/))
    .some((word) => addresses.includes(word.replace(/:\d+$/, "").replaceAll(/[[\]]/g, "")));
