/**
 * Plans a deployment: each node's changes, and the next entry of the history.
 *
 * Invariant: a deployment that changes any base adds one entry, also if hb has nothing to revert in
 * it. An undo can then not pass over it.
 */
import { Buffer } from "node:buffer";
import { dirname } from "node:path";
import { assert } from "../../base/mod.ts";
import { certbotDirectoryOf, isNumbered } from "../../files/mod.ts";
import { isAheadOf, type VersionVector } from "../../model/mod.ts";
import { isSame } from "./changes.ts";
import { Draft, finish, type NodePlan, vectorAfter } from "./draft.ts";
import { baseOf, differsFromBase, entryOf, hasOwnEdit, type NodeFiles } from "./edits.ts";
import { prefixesOf } from "../../files/paths/mod.ts";
import type { Entry } from "./file_tree.ts";
import { type Past, pastOf } from "./past.ts";
import { type Revision, withoutSuperseded } from "./record.ts";
import { judge, type Options, type Peer, type Source, withPartners } from "./verdict.ts";

/** What the deployment does with one path. */
interface File {
  readonly path: string;
  readonly past: Past;
  /** The peers that get the source's version, or already have it. */
  readonly followers: readonly Draft<Peer>[];
  /** A follower that loses a version of its own, and does not merely catch up. */
  readonly overruled: Peer | undefined;
  /** A peer keeps its version, because the file names one node's address. */
  readonly isLocal: boolean;
}

export function planMerge(
  source: Source,
  peers: readonly Peer[],
  stamp: number,
  options: Options,
): readonly NodePlan[] {
  const [own, others] = [new Draft(source), peers.map((peer) => new Draft(peer))];
  const paths = new Set([...source.selected, ...peers.flatMap(({ extras }) => [...extras])]);
  const files = [...paths].flatMap((path) => decide(path, source, others, options) ?? []);
  const fresh = new Set(files.filter((file) => changesBase(file, source, peers)));
  const news: VersionVector = fresh.size > 0 ? { [source.name]: stamp } : {};
  const renewed = renewedLines(files, source);
  for (const file of files) send(file, own, fresh.has(file) ? news : {}, renewed);
  const entry = entryFor(files, source, stamp);
  assert(fresh.size > 0 || Object.keys(entry.before).length === 0, "an edit changes a base");
  const history = [...earlierEntries(files, source, peers), ...fresh.size > 0 ? [entry] : []];
  for (const peer of others) sendSuperseded(peer, options);
  const isCurrent = (path: string): boolean =>
    [source, ...peers].some(({ present }) => present.has(path));
  return finish([own, ...others], news, history).map((plan) => ({
    ...plan,
    node: withSuperseded(plan.node, peers),
    record: withoutSuperseded(plan.record, isCurrent),
  }));
}

/** Adds the node's side of each superseded file that differs, so that hb checks its permissions. */
function withSuperseded(node: NodeFiles, peers: readonly Peer[]): NodeFiles {
  const peer = peers.find(({ name }) => name === node.name);
  const entries = peer === undefined
    ? peers.flatMap(({ archive }) => archive?.changes.flatMap(({ wanted }) => wanted ?? []) ?? [])
    : peer.archive?.changes.flatMap(({ old }) => old ?? []) ?? [];
  if (entries.length === 0) return node;
  const added = entries.map((entry) => [entry.path, entry] as const);
  return { ...node, present: new Map([...node.present, ...added]) };
}

/**
 * Superseded files share the fate of their directory and of its current version. The peer may keep
 * those, or have removed them.
 */
function sendSuperseded(peer: Draft<Peer>, { deletes }: Options): void {
  const { changes = [], extras = [] } = peer.node.archive ?? {};
  const withOwnVersion = new Set(
    [...peer.kept].filter(([, why]) => why !== "extra").map(([path]) => dirname(path)),
  );
  for (const { path, old, wanted } of changes) {
    const directory = dirname(path);
    if (withOwnVersion.has(directory)) continue;
    const isDue = wanted === null
      ? deletes && peer.node.present.has(directory) && !peer.kept.has(directory)
      : peer.node.present.has(directory) || peer.changes.has(directory);
    if (isDue) peer.changes.set(path, { path, old, wanted: peer.fitted(wanted) });
  }
  const inside = extras.filter((path) =>
    peer.node.present.has(dirname(path)) && !withOwnVersion.has(dirname(path))
  );
  for (const path of inside) if (!peer.changes.has(path)) peer.kept.set(path, "extra");
}

/** Notes which peers keep their versions. Returns null if the source's version is merely old. */
function decide(
  path: string,
  source: Source,
  others: readonly Draft<Peer>[],
  options: Options,
): File | null {
  for (const peer of others) {
    const verdict = judge(path, source, peer.node, options);
    if (verdict !== "equal" && verdict !== "send") peer.kept.set(path, verdict);
    if (verdict === "extra" && baseOf(peer.node, path) === undefined) {
      peer.versions[path] = { entry: entryOf(peer.node, path), vector: {} };
    }
  }
  const base = baseOf(source, path);
  const reasons = others.map(({ kept }) => kept.get(path));
  // A new version here would look like a deployment that the peers have missed.
  const isAlone = (reason: string): boolean =>
    reasons.length > 0 && reasons.every((one) => one === reason);
  if ((base !== undefined && isAlone("newer")) || isAlone("perHost") || isAlone("issued")) {
    return null;
  }
  const followers = others.filter(({ kept }) => !kept.has(path));
  const overruled = followers.map(({ node }) => node).find((peer) =>
    !isSame(entryOf(source, path), entryOf(peer, path)) &&
    (base === undefined || hasOwnEdit(peer, source, path) ||
      isAheadOf(baseOf(peer, path)?.vector ?? {}, base.vector))
  );
  const past = pastWithPartners(path, source, others.map(({ node }) => node));
  return { path, past, followers, overruled, isLocal: reasons.includes("local") };
}

/** A key and its certificate are restored together, so neither has an origin if the other lacks one. */
function pastWithPartners(path: string, source: Source, peers: readonly Peer[]): Past {
  const past = pastOf(source, peers, path);
  const isSplit = past.kind === "edited" &&
    withPartners(path, source).some((one) =>
      source.present.has(one) && pastOf(source, peers, one).kind === "unknown"
    );
  return isSplit ? { kind: "unknown" } : past;
}

function changesBase(
  { path, past, overruled, followers }: File,
  source: Source,
  peers: readonly Peer[],
): boolean {
  if (past.kind === "edited" || overruled || differsFromBase(source, path)) return true;
  if (path in source.record.versions) return false;
  const nodes = [source, ...followers.map(({ node }) => node)];
  if (isNewTo(nodes, path, entryOf(source, path))) return true;
  // The source's entry becomes the first base. So does its absence, unless a peer has a new file.
  return source.unlisted.has(path) ||
    peers.every((peer) =>
      !(path in peer.record.versions) && !(peer.present.has(path) && baseOf(peer, path))
    );
}

function send(
  file: File,
  own: Draft<Source>,
  news: VersionVector,
  renewed: ReadonlySet<string>,
): void {
  const { path, past, followers } = file;
  const [drafts, entry] = [[own, ...followers], entryOf(own.node, path)];
  const vector = vectorAfter(drafts, path, news);
  for (const draft of drafts) {
    draft.receive(path, { entry, vector });
    if (
      past.kind === "edited" && maySetAside(file, own.node, renewed) && !draft.changes.has(path)
    ) {
      draft.edits.push({ path, old: draft.fitted(past.origin), wanted: entry });
    }
    const parents = entry !== null && draft.changes.has(path) ? prefixesOf(path) : [];
    for (const parent of parents.filter((one) => !draft.node.present.has(one))) {
      draft.put(parent, entryOf(own.node, parent));
    }
  }
  const isSent = entry?.type !== "d" && followers.some(({ changes }) => changes.has(path));
  if (isSent && maySetAside(file, own.node, renewed)) own.suspects.push(path);
}

function maySetAside(file: File, source: Source, renewed: ReadonlySet<string>): boolean {
  const { path, isLocal } = file;
  // certbot never repeats a hook, which loads the renewal if the deployment fails.
  if (certbotDirectoryOf(path) !== "" || isCopyOfRenewal(file, source, renewed)) return false;
  // The source's clients already depend on an edit that its server has loaded.
  if (withPartners(path, source).every((one) => source.loaded.has(one))) return false;
  // Without a base, the origin of a local file is the peer's own version.
  return !isLocal || baseOf(source, path) !== undefined;
}

const linesOf = (entry: Entry | null): readonly string[] =>
  entry?.type === "f" ? Buffer.from(entry.content, "base64").toString().split("\n") : [];

/** The first line of data of each of certbot's certificates and keys that may be new. */
const renewedLines = (files: readonly File[], source: Source): ReadonlySet<string> =>
  new Set(
    files.filter(({ path, past }) => isNumbered(path) && past.kind !== "unedited")
      .flatMap(({ path }) => linesOf(entryOf(source, path)).slice(1, 2))
      .filter((line) => /^[^-]/.test(line)),
  );

/** True if the edit has added a renewed file's data. A hook may join those, as HAProxy needs them. */
function isCopyOfRenewal(
  { path, past }: File,
  source: Source,
  renewed: ReadonlySet<string>,
): boolean {
  const before = linesOf(past.kind === "edited" ? past.origin : null);
  return linesOf(entryOf(source, path)).some((line) => renewed.has(line) && !before.includes(line));
}

function entryFor(files: readonly File[], source: Source, stamp: number): Revision {
  const before: Record<string, Entry | null> = {};
  for (const { path, past, overruled } of files.filter(({ isLocal }) => !isLocal)) {
    if (past.kind === "edited") before[path] = past.origin;
    // A version that is neither deployed nor an edit may be the default of a package.
    else if (overruled && (baseOf(overruled, path) || hasOwnEdit(overruled, source, path))) {
      before[path] = entryOf(overruled, path);
    }
  }
  return { stamp, by: source.name, before, isUndone: false };
}

/** The history so far. Its entries give up the files that another tool has changed since. */
function earlierEntries(
  files: readonly File[],
  source: Source,
  peers: readonly Peer[],
): readonly Revision[] {
  const nodes = [source, ...peers];
  const foreign = new Set(
    files.filter(({ path, past, followers }) =>
      (followers.length > 0 || baseOf(source, path)) &&
      isNewTo(nodes, path, past.kind === "edited" ? past.origin : entryOf(source, path))
    ).map(({ path }) => path),
  );
  return nodes.flatMap(({ record }) => record.revisions).map((revision) => ({
    ...revision,
    before: Object.fromEntries(
      Object.entries(revision.before).filter(([path]) => !foreign.has(path)),
    ),
  }));
}

/** True if the path has been deployed to one of the nodes, but never in this version. */
function isNewTo(nodes: readonly NodeFiles[], path: string, version: Entry | null): boolean {
  const bases = nodes.flatMap((node) => baseOf(node, path) ?? []);
  return bases.length > 0 && !bases.some(({ entry }) => isSame(entry, version));
}
