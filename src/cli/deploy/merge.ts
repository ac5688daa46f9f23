/** Derives each node's changes and its next record, for a deployment or an undo. */
import { isAheadOf, mergeVectors, type NodeName, type VersionVector } from "../../model/mod.ts";
import { type Change, isSame, parentsFirst } from "./changes.ts";
import { baseOf, differsFromBase, entryOf, hasOwnEdit, type NodeFiles, originOf } from "./edits.ts";
import { type Entry, prefixesOf } from "./file_tree.ts";
import { type DeploymentRecord, mergeRevisions, type Revision, type Version } from "./record.ts";
import {
  type Exception,
  isLocal,
  judge,
  type Options,
  type Peer,
  type Source,
  withPartners,
} from "./verdict.ts";

export interface NodePlan {
  readonly node: NodeFiles;
  readonly changes: readonly Change[];
  /** The changes that are already on the node's disk, and that a rejection sets aside. */
  readonly edits: readonly Change[];
  readonly kept: ReadonlyMap<string, Exception>;
  readonly record: DeploymentRecord;
}

/** A node's plan while it is being built. */
class Draft<Node extends NodeFiles = NodeFiles> {
  readonly changes = new Map<string, Change>();
  readonly edits: Change[] = [];
  readonly kept = new Map<string, Exception>();
  readonly versions: Record<string, Version>;
  readonly #hasLabels: boolean;

  constructor(readonly node: Node) {
    this.versions = { ...node.record.versions };
    this.#hasLabels = node.present.values().some(({ label }) => label !== "");
  }

  fitted(entry: Entry | null): Entry | null {
    return entry === null || this.#hasLabels ? entry : { ...entry, label: "" };
  }

  put(path: string, entry: Entry | null): void {
    const [old, wanted] = [entryOf(this.node, path), this.fitted(entry)];
    if (isSame(old, wanted) && (!wanted?.label || wanted.label === old?.label)) return;
    this.changes.set(path, { path, old, wanted });
  }

  vectorOf(path: string): VersionVector {
    return this.versions[path]?.vector ?? {};
  }

  /** True if the other node has a deployed file that this node will still lack. */
  isBehind(other: Draft): boolean {
    return Object.entries(other.versions).some(([path, { entry, vector }]) =>
      entry !== null && (other.node.present.has(path) || other.changes.has(path)) &&
      isAheadOf(vector, this.vectorOf(path)) && !isSame(entry, entryOf(this.node, path)) &&
      ![this, other].some(({ kept }) => ["local", "ignored"].includes(kept.get(path) ?? ""))
    );
  }
}

export function planMerge(
  source: Source,
  peers: readonly Peer[],
  stamp: number,
  options: Options,
): readonly NodePlan[] {
  const [own, others] = [new Draft(source), peers.map((peer) => new Draft(peer))];
  const before: Record<string, Entry | null> = {};
  const adopted = new Set<string>();
  let hasNews = false;
  for (const path of new Set([...source.selected, ...peers.flatMap(({ extras }) => [...extras])])) {
    const [entry, base] = [entryOf(source, path), baseOf(source, path)];
    for (const peer of others) {
      const verdict = judge(path, source, peer.node, options);
      if (verdict !== "equal" && verdict !== "send") peer.kept.set(path, verdict);
      if (verdict === "extra" && baseOf(peer.node, path) === undefined) {
        peer.versions[path] = { entry: entryOf(peer.node, path), vector: {} };
      }
    }
    const followers = others.filter(({ kept }) => !kept.has(path));
    // A new version here would look like a deployment that the peers have missed.
    const isOutdated = others.length > 0 && others.every(({ kept }) => kept.get(path) === "newer");
    if (isOutdated && base !== undefined) continue;
    const receivers = followers.filter(({ node }) => !isSame(entry, entryOf(node, path)));
    // A receiver that merely catches up has an older version, or no record at all.
    const overruled = receivers.find(({ node }) =>
      base === undefined || hasOwnEdit(node, source, path) ||
      isAheadOf(baseOf(node, path)?.vector ?? {}, base.vector)
    );
    const origin = originOf(source, peers, path);
    const isNew = overruled !== undefined || origin !== undefined ||
      differsFromBase(source, path) || isFirstVersion(path, own, others);
    hasNews ||= isNew;
    const vectors = [own, ...followers].map((one) => one.vectorOf(path));
    const vector = mergeVectors([...vectors, isNew ? { [source.name]: stamp } : {}]);
    const previous = origin === undefined ? replacedOn(overruled?.node, source, path) : origin;
    const isLocalFile = others.some(({ kept }) => kept.get(path) === "local");
    if (previous !== undefined && !isLocalFile) before[path] = previous;
    const common = origin === undefined ? entry : origin;
    const deployed = [source, ...peers].flatMap((node) => baseOf(node, path) ?? []);
    if (base && !deployed.some((one) => isSame(one.entry, common))) adopted.add(path);
    // The source's clients already depend on an edit that its server has loaded.
    const isInUse = withPartners(path, source).every((one) => source.loaded.has(one));
    // Without a base, the origin of a local file is the peer's own version.
    const isRevertible = origin !== undefined && !(isLocalFile && base === undefined);
    for (const one of [own, ...followers]) {
      one.versions[path] = { entry, vector };
      one.put(path, entry);
      if (isRevertible && !isInUse && !one.changes.has(path)) {
        one.edits.push({ path, old: one.fitted(origin), wanted: entry });
      }
    }
    for (const one of entry === null ? [] : receivers) {
      const missing = prefixesOf(path).filter((parent) => !one.node.present.has(parent));
      for (const parent of missing) one.put(parent, entryOf(source, parent));
    }
  }
  const revision = { stamp, by: source.name, before, isUndone: false };
  const earlier = [source, ...peers].flatMap(({ record }) => record.revisions);
  return finish(
    [own, ...others],
    hasNews ? { [source.name]: stamp } : {},
    [
      ...earlier.map((one) => without(adopted, one)),
      ...Object.keys(before).length > 0 ? [revision] : [],
    ],
  );
}

/** The peer's version that this deployment overrules, unless that may be its package's default. */
function replacedOn(
  peer: Peer | undefined,
  source: Source,
  path: string,
): Entry | null | undefined {
  const isKnown = peer && (baseOf(peer, path) !== undefined || hasOwnEdit(peer, source, path));
  return isKnown ? entryOf(peer, path) : undefined;
}

/** An undo of an earlier deployment must spare the files that another tool has changed since. */
const without = (paths: ReadonlySet<string>, revision: Revision): Revision => ({
  ...revision,
  before: Object.fromEntries(Object.entries(revision.before).filter(([path]) => !paths.has(path))),
});

/**
 * True if no deployment has decided on the path yet, so this node's entry becomes the reference.
 * Its absence does too, unless a peer has created the file since its last deployment.
 */
function isFirstVersion(path: string, own: Draft<Source>, others: readonly Draft[]): boolean {
  if (path in own.versions) return false;
  return own.node.unlisted.has(path) ||
    others.every(({ node }) => !node.present.has(path) || baseOf(node, path) === undefined) &&
      others.every(({ node }) => !(path in node.record.versions));
}

/** Deploys the entries that preceded a revision, so that a node which is offline is then behind. */
export function planUndo(
  revision: Revision,
  nodes: readonly NodeFiles[],
  by: NodeName,
  stamp: number,
): readonly NodePlan[] {
  const drafts = nodes.map((node) => new Draft(node));
  for (const [path, entry] of Object.entries(revision.before)) {
    const vector = mergeVectors([...drafts.map((one) => one.vectorOf(path)), { [by]: stamp }]);
    for (const one of drafts) {
      const isOwn = one.node.name !== revision.by &&
        nodes.some((other) => isLocal(path, one.node, other));
      if (isOwn) one.kept.set(path, "local");
      else {
        one.versions[path] = { entry, vector };
        one.put(path, entry);
      }
    }
  }
  return finish(drafts, { [by]: stamp }, [{ ...revision, before: {}, isUndone: true }]);
}

/** @param news the stamp of this deployment under the name of its node, if it changes a version. */
function finish(
  drafts: readonly Draft[],
  news: VersionVector,
  added: readonly Revision[],
): readonly NodePlan[] {
  const known = drafts.flatMap(({ node }) => node.record.revisions);
  const revisions = mergeRevisions([...known, ...added]);
  return drafts.map((draft) => {
    const { node, changes, edits, kept, versions } = draft;
    const received = mergeVectors(
      drafts.filter((other) => !draft.isBehind(other))
        .flatMap(({ node }) => [node.record.received, Object.hasOwn(news, node.name) ? news : {}]),
    );
    const record = { format: 1, received, versions, revisions } as const;
    return { node, changes: parentsFirst([...changes.values()]), edits, kept, record };
  });
}
