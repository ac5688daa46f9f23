/**
 * Compares the files that resources list in `compare`.
 *
 * A digest for every file would not fit a serial link, and one digest for all could not name a
 * file. A node therefore sorts the files into buckets and reports a digest for each bucket. It
 * lists the files of a bucket only after that bucket has differed from a peer's for some time.
 * A node that joins with different files has missed a deployment, so that difference is listed
 * immediately. Only the nodes that saw its absence know this, and the new node follows their list.
 *
 * The digests are keyed with the signing key, because the files may contain weak secrets. Nodes
 * switch that key at different moments, so they compare only digests with the same basis.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import { ConfigDigests } from "../../../config/mod.ts";
import {
  type ClusterKey,
  type FileDigests,
  type Instant,
  instantAfter,
  isAheadOf,
  mergeVectors,
  type Millis,
  millisBetween,
  type NodeName,
  type ResourceId,
  truncateWithEllipsis,
  type VersionVector,
} from "../../../model/mod.ts";
import type { ComparedFiles } from "./host_facts.ts";

/** A shorter difference is a deployment in progress. Each node reads its files once a minute. */
const LASTING: Millis = 180_000;
/** A shorter absence is a restart of the daemon, which may be part of a deployment. */
const ABSENCE: Millis = 60_000;
const BUCKETS = 16;
/** The room in one report for lists of files, in characters. */
const LIST_BUDGET = 8192;
const MAX_PATH_LENGTH = 300;

type FileList = FileDigests["differing"][number]["files"];

interface Summary extends Pick<FileDigests, "basis" | "buckets"> {
  readonly list: (bucket: number) => NonNullable<FileList>;
}

export class FileComparison {
  #key: ClusterKey | null = null;
  #summaries = new WeakMap<ComparedFiles, Summary>();
  /** The beginning of each present difference, by resource and bucket. */
  #since = new Map<string, Instant>();
  /** The number of peers that report each resource's files, and the time of its last change. */
  #peers = new Map<ResourceId, { readonly count: number; readonly since: Instant }>();
  /** The deployments that count as received, and the recorded ones from which hb derived them. */
  readonly #received = new Map<ResourceId, { recorded: string; vector: VersionVector }>();

  /** Returns this node's digests, and a gap for each resource that cannot be compared. */
  update(
    own: readonly ComparedFiles[],
    peers: readonly FileDigests[],
    key: ClusterKey,
    now: Instant,
  ): { readonly files: readonly FileDigests[]; readonly gaps: readonly string[] } {
    if (key !== this.#key) [this.#key, this.#summaries] = [key, new WeakMap()];
    const before = this.#since;
    this.#since = new Map();
    const peersBefore = this.#peers;
    this.#peers = new Map();
    const hasLasted = (name: string, isOld: boolean = false): boolean => {
      const since = isOld ? instantAfter(now, -LASTING) : before.get(name) ?? now;
      this.#since.set(name, since);
      return millisBetween(since, now) >= LASTING;
    };
    const gaps: string[] = [];
    let room = LIST_BUDGET;
    const files = own.map((compared): FileDigests => {
      const { resource } = compared;
      const others = peers.filter((peer) => peer.resource === resource);
      const chosen = variantFor(others, compared);
      const { basis, buckets, list } = getOrInsertComputed(
        this.#summaries,
        chosen,
        () => summarize(chosen, key),
      );
      const count = others.length;
      const last = peersBefore.get(resource) ?? { count, since: now };
      this.#peers.set(resource, count === last.count ? last : { count, since: now });
      const hasJoined = count > last.count && millisBetween(last.since, now) >= ABSENCE;
      const comparable = others.filter((peer) => peer.basis === basis);
      const isUncertain = comparable.length < others.length;
      if (isUncertain && hasLasted(resource)) {
        gaps.push(`the files of ${resource}: another node has a different key or file list`);
      }
      const differing = buckets.flatMap((digest, bucket) => {
        const name = `${resource} ${bucket}`;
        const unequal = comparable.filter((peer) => peer.buckets[bucket] !== digest);
        const differs = unequal.length > 0 || (isUncertain && before.has(name));
        const isOld = (hasJoined && !before.has(name)) ||
          unequal.some((peer) => peer.differing.some((listed) => listed.bucket === bucket));
        if (!differs || !hasLasted(name, isOld)) return [];
        const files = room > 0 ? list(bucket) : null;
        room -= JSON.stringify(files).length;
        return [{ bucket, files: room < 0 ? null : files }];
      });
      const equal = comparable.filter((peer) => peer.buckets.join() === buckets.join());
      const credit = this.#credit(compared, equal);
      const digests = { resource, basis, buckets, differing, omitsLeftovers: true, ...credit };
      // A deployment includes only the nodes that were online when it began.
      const wasApart = count > last.count || !peersBefore.has(resource);
      const isBehind = findMissedDeployments([digests], others).length > 0 &&
        hasLasted(`${resource} deployment`, wasApart);
      return { ...digests, ...isBehind && { isBehind } };
    });
    return { files, gaps };
  }

  /** True if a peer has the same files. Undefined if it reports no digests that are comparable. */
  equals(own: ComparedFiles, theirs: readonly FileDigests[]): boolean | undefined {
    const { summary, peer } = this.#beside(own, theirs) ?? {};
    return peer && peer.buckets.join() === summary?.buckets.join();
  }

  /** The files that a peer has too: those of its equal buckets, and of its lists. */
  equalPaths(own: ComparedFiles, theirs: readonly FileDigests[]): readonly string[] {
    const { summary, peer } = this.#beside(own, theirs) ?? {};
    return summary?.buckets.flatMap((digest, bucket) => {
      const listed = byPath(peer?.differing.find((one) => one.bucket === bucket)?.files ?? []);
      return summary.list(bucket)
        .filter((one) =>
          peer?.buckets[bucket] === digest || listed.get(one.path)?.digest === one.digest
        )
        .map(({ path }) => path);
    }) ?? [];
  }

  #beside(
    own: ComparedFiles,
    theirs: readonly FileDigests[],
  ): { readonly summary: Summary; readonly peer: FileDigests | undefined } | null {
    const [key, same] = [this.#key, theirs.filter(({ resource }) => resource === own.resource)];
    if (key === null) return null;
    const files = same.every(({ omitsLeftovers }) => omitsLeftovers) ? own.inUse ?? own : own;
    const summary = getOrInsertComputed(this.#summaries, files, () => summarize(files, key));
    return { summary, peer: same.find(({ basis }) => basis === summary.basis) };
  }

  /**
   * A node whose files equal a peer's has that peer's deployments, whichever tool copied them. It
   * keeps that credit, so that a later difference is a mere difference again.
   */
  #credit(
    { resource, received }: ComparedFiles,
    equal: readonly FileDigests[],
  ): Pick<FileDigests, "received"> {
    if (received === undefined) return {};
    const [recorded, last] = [JSON.stringify(received), this.#received.get(resource)];
    const own = last?.recorded === recorded ? last.vector : received;
    const merged = mergeVectors([own, ...equal.map((peer) => peer.received ?? {})]);
    const vector = isAheadOf(merged, own) ? merged : own;
    this.#received.set(resource, { recorded, vector });
    return { received: vector };
  }
}

/** Selects the files as the oldest peer does. */
function variantFor(peers: readonly FileDigests[], own: ComparedFiles): ComparedFiles {
  if (![own, ...peers].every(({ received }) => received)) return own.legacy ?? own;
  return peers.every(({ omitsLeftovers }) => omitsLeftovers) ? own.inUse ?? own : own;
}

function summarize({ selection, hashes, common }: ComparedFiles, key: ClusterKey): Summary {
  const digests = new ConfigDigests([key]);
  const digestOf = (text: string): string => digests.ofFiles(text).slice(0, 8);
  const paths = Map.groupBy([...hashes.keys()].toSorted(), bucketOf);
  const lineOf = (path: string): string => `${hashes.get(path)} ${path}\n`;
  const lists = new Map<number, NonNullable<FileList>>();
  return {
    basis: digestOf(selection),
    buckets: Array.from({ length: BUCKETS }, (_, bucket) => {
      const members = paths.get(bucket);
      return members === undefined ? "-" : digestOf(members.map(lineOf).join(""));
    }),
    list: (bucket) =>
      getOrInsertComputed(lists, bucket, () =>
        (paths.get(bucket) ?? []).map((path) => ({
          path: truncateWithEllipsis(path, MAX_PATH_LENGTH),
          digest: digestOf(lineOf(path)),
          ...common?.has(path) === false && { mayDiffer: true },
        }))),
  };
}

/** This function is part of the wire format, because all versions must agree on the buckets. */
function bucketOf(path: string): number {
  let hash = 0;
  for (let at = 0; at < path.length; at += 1) hash = (hash * 31 + path.charCodeAt(at)) % 65_521;
  return hash % BUCKETS;
}

/** Returns the resources whose files differ because `own` lacks a deployment that `theirs` has. */
export const findMissedDeployments = (
  own: readonly FileDigests[],
  theirs: readonly FileDigests[],
): readonly ResourceId[] =>
  own.filter(({ resource, basis, buckets, received }) =>
    received !== undefined &&
    theirs.some((other) =>
      other.resource === resource && other.basis === basis &&
      other.buckets.join() !== buckets.join() && isAheadOf(other.received ?? {}, received)
    )
  ).map(({ resource }) => resource);

/** A lasting difference between a node's file and that of the node `other`. */
export interface FileDifference {
  readonly resource: ResourceId;
  /** Null if there are too many differences to name the file. */
  readonly path: string | null;
  readonly other: NodeName;
  /** The node that lacks the file, or null if both have it. */
  readonly missingOn: NodeName | null;
}

/** Compares a node's files with those of the first node in `others` that is comparable. */
export function findFileDifferences(
  node: NodeName,
  own: readonly FileDigests[],
  others: readonly (readonly [NodeName, readonly FileDigests[]])[],
): readonly FileDifference[] {
  return own.flatMap(({ resource, basis, buckets, differing }) => {
    const found = differing.flatMap(({ bucket, files }): readonly FileDifference[] => {
      for (const [other, all] of others) {
        const theirs = all.find((one) => one.resource === resource && one.basis === basis);
        const listed = theirs?.differing.find((one) => one.bucket === bucket)?.files;
        if (listed === undefined) continue;
        if (theirs?.buckets[bucket] === buckets[bucket]) return [];
        if (files === null || listed === null) {
          return [{ resource, path: null, other, missingOn: null }];
        }
        const [here, there] = [byPath(files), byPath(listed)];
        return [...new Set([...here.keys(), ...there.keys()])]
          .filter((path) => here.get(path)?.digest !== there.get(path)?.digest)
          .filter((path) => [here, there].some((one) => one.has(path) && !one.get(path)?.mayDiffer))
          .map((path) => {
            const missingOn = !here.has(path) ? node : there.has(path) ? null : other;
            return { resource, path, other, missingOn };
          });
      }
      return [];
    });
    return [
      ...found.filter(({ path }) => path !== null)
        .toSorted((one, other) => `${one.path}` < `${other.path}` ? -1 : 1),
      ...found.filter(({ path }) => path === null).slice(0, 1),
    ];
  });
}

const byPath = (files: NonNullable<FileList>): ReadonlyMap<string, NonNullable<FileList>[number]> =>
  new Map(files.map((file) => [file.path, file]));
