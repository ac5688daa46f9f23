/**
 * Decides whether a file of this node replaces that of a peer.
 *
 * Two trees show that a file differs, but not which side is newer. Times do not either: the stock
 * files of a replacement host are the youngest. Each side is therefore compared with its *base*,
 * the version that was last deployed there. A peer's file is newer if it was edited since, or if its
 * base includes a deployment that this node missed.
 */
import { Buffer } from "node:buffer";
import { CERTBOT_BOOKKEEPING, isAheadOf, type NodeName } from "../../model/mod.ts";
import { isSame } from "./changes.ts";
import { type Entries, type Entry, prefixesOf } from "./file_tree.ts";
import type { DeploymentRecord, Version } from "./record.ts";

export interface NodeFiles {
  readonly name: NodeName;
  readonly present: Entries;
  readonly record: DeploymentRecord;
  /** The host's own IP addresses, without virtual IPs. */
  readonly addresses: readonly string[];
}

export interface Source extends NodeFiles {
  readonly selected: ReadonlySet<string>;
  /** The selected files that only the server's configuration names. They may differ on purpose. */
  readonly unlisted: ReadonlySet<string>;
  /** Each private key with its certificate. */
  readonly pairs: readonly (readonly string[])[];
  readonly attempts: readonly number[];
}

export interface Peer extends NodeFiles {
  /** The entries that only this node has in a selected directory. */
  readonly extras: ReadonlySet<string>;
}

export interface Options {
  readonly deletes: boolean;
  readonly isForced: boolean;
}

/** Why a peer keeps its own version of a file. */
export type Exception = "newer" | "unlisted" | "removed" | "extra" | "local" | "ignored";
export type Verdict = "equal" | "send" | Exception;

export const entryOf = ({ present }: NodeFiles, path: string): Entry | null =>
  present.get(path) ?? null;

/** Undefined if no deployment has covered the path on this node. */
export const baseOf = ({ record: { versions } }: NodeFiles, path: string): Version | undefined =>
  versions[path] ??
    (prefixesOf(path).some((one) => one in versions) ? { entry: null, vector: {} } : undefined);

export function isEdited(node: NodeFiles, path: string): boolean {
  const base = baseOf(node, path);
  return base !== undefined && !isSame(base.entry, entryOf(node, path));
}

/** A peer keeps a key and its certificate together, because a mixed pair can pass the preflight. */
export function judge(path: string, source: Source, peer: Peer, options: Options): Verdict {
  const verdict = judgeFile(path, source, peer, options);
  if (verdict !== "send") return verdict;
  return source.pairs.filter((pair) => pair.includes(path)).flat()
    .map((one) => judgeFile(one, source, peer, options))
    .find((one) => one === "newer" || one === "unlisted") ?? verdict;
}

function judgeFile(path: string, source: Source, peer: Peer, options: Options): Verdict {
  const [ours, theirs] = [entryOf(source, path), entryOf(peer, path)];
  if (isSame(ours, theirs)) return "equal";
  if (isLocal(path, source, peer) || isLocal(path, peer, source)) return "local";
  const isMissed = hasMissed(path, source, peer);
  if (ours === null && !peer.extras.has(path)) return "ignored";
  if (ours === null && !options.deletes) return "extra";
  if (options.isForced) return "send";
  if (baseOf(peer, path) === undefined) {
    return theirs !== null && source.unlisted.has(path) ? "unlisted" : "send";
  }
  if (!isMissed && !isEdited(peer, path)) return "send";
  const isOursChanged = isEdited(source, path) || baseOf(source, path) === undefined;
  // Nobody merges certbot's files: the later renewal replaces the earlier one.
  const [, directory = ""] = /\/letsencrypt\/(\w+)\//.exec(path) ?? [];
  const isBookkeeping = CERTBOT_BOOKKEEPING.includes(directory);
  const isLater = ours !== null && ours.modified >= (theirs?.modified ?? 0);
  if ((isBookkeeping || directory === "live") && isOursChanged && isLater) return "send";
  if (isBookkeeping) return "ignored";
  return theirs === null && !isEdited(peer, path) && !isEdited(source, path) ? "removed" : "newer";
}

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
  const entry = entryOf(node, path);
  if (entry?.type !== "f") return false;
  const text = Buffer.from(entry.content, "base64").toString();
  return listensOn(text, node.addresses) && !listensOn(text, other.addresses);
}

export const listensOn = (configuration: string, addresses: readonly string[]): boolean =>
  [...configuration.replaceAll(/#.*/g, "").matchAll(LISTEN_DIRECTIVE)]
    .flatMap(([, words = ""]) => words.split(/[\s,]+/))
    .some((word) => addresses.includes(word.replace(/:\d+$/, "").replaceAll(/[[\]]/g, "")));
