/** Collects one node's changes and its next record, for a deployment or an undo. */
import { isAheadOf, mergeVectors, type VersionVector } from "../../model/mod.ts";
import { type Change, isSame, parentsFirst } from "./changes.ts";
import { baseOf, entryOf, type NodeFiles } from "./edits.ts";
import type { Entry } from "./file_tree.ts";
import { type DeploymentRecord, mergeRevisions, type Revision, type Version } from "./record.ts";
import type { Exception } from "./verdict.ts";

export interface NodePlan {
  readonly node: NodeFiles;
  readonly changes: readonly Change[];
  /** The changes that are already on the node's disk, and that a rejection sets aside. */
  readonly edits: readonly Change[];
  /** The deploying node's paths that may cause a rejection, and that a reload would load. */
  readonly suspects: readonly string[];
  readonly kept: ReadonlyMap<string, Exception>;
  /** It replaces a version that no other node is known to have had, or that an undo removes. */
  readonly hasOnlyCopy: boolean;
  readonly record: DeploymentRecord;
}

/** A node that keeps a file for one of these reasons has missed nothing. */
const INTENDED: readonly (Exception | undefined)[] = ["local", "perHost", "issued", "ignored"];

export class Draft<Node extends NodeFiles = NodeFiles> {
  readonly changes = new Map<string, Change>();
  readonly edits: Change[] = [];
  readonly suspects: string[] = [];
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

  /** Makes the version this node's file, and its base. */
  receive(path: string, version: Version): void {
    this.versions[path] = version;
    this.put(path, version.entry);
  }

  /** True if the other node has a deployed file that this node will still lack. */
  isBehind(other: Draft): boolean {
    return Object.entries(other.versions).some(([path, { entry, vector }]) =>
      entry !== null && (other.node.present.has(path) || other.changes.has(path)) &&
      isAheadOf(vector, this.versions[path]?.vector ?? {}) &&
      !isSame(entry, entryOf(this.node, path)) &&
      ![this, other].some(({ kept }) => INTENDED.includes(kept.get(path)))
    );
  }
}

/** The vector of a version that follows those of all these nodes. */
export const vectorAfter = (
  drafts: readonly Draft[],
  path: string,
  news: VersionVector,
): VersionVector =>
  mergeVectors([...drafts.map(({ versions }) => versions[path]?.vector ?? {}), news]);

/** @param news the stamp of this deployment under the name of its node, if it changes a version. */
export function finish(
  drafts: readonly Draft[],
  news: VersionVector,
  added: readonly Revision[],
): readonly NodePlan[] {
  const known = drafts.flatMap(({ node }) => node.record.revisions);
  const revisions = mergeRevisions([...known, ...added]);
  return drafts.map((draft) => {
    const { node, edits, suspects, kept, versions } = draft;
    const changes = parentsFirst([...draft.changes.values()]);
    const received = mergeVectors(
      drafts.filter((other) => !draft.isBehind(other))
        .flatMap(({ node }) => [node.record.received, Object.hasOwn(news, node.name) ? news : {}]),
    );
    // A superseded file is not present, and worth no permanent copy.
    const hasOnlyCopy = changes.some(({ path, old }) =>
      old?.type === "f" && node.present.has(path) &&
      !drafts.some((one) => one !== draft && isSame(baseOf(one.node, path)?.entry ?? null, old))
    );
    const record = { format: 1, received, versions, revisions } as const;
    return { node, changes, edits, suspects, kept, hasOnlyCopy, record };
  });
}
