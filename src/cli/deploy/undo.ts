/** Plans the undo of the history's last entry. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { NodeName } from "../../model/mod.ts";
import { Draft, finish, type NodePlan, vectorAfter } from "./draft.ts";
import type { NodeFiles } from "./edits.ts";
import { lineageChanges } from "./lineage.ts";
import { type DeploymentRecord, mergeRevisions, type Revision } from "./record.ts";
import { isLocal } from "./verdict.ts";

/** The problem is the last entry if it has nothing to revert, and null if there is none. */
export function entryToUndo(
  records: readonly DeploymentRecord[],
): Result<Revision, Revision | null> {
  const last = mergeRevisions(records.flatMap(({ revisions }) => revisions))
    .find(({ isUndone }) => !isUndone);
  return last && Object.keys(last.before).length > 0 ? ok(last) : refuse(last ?? null);
}

/** Deploys the versions that preceded the entry, so that a node which is offline is then behind. */
export function planUndo(
  revision: Revision,
  nodes: readonly NodeFiles[],
  by: NodeName,
  stamp: number,
): readonly NodePlan[] {
  const drafts = nodes.map((node) => new Draft(node));
  for (const [path, entry] of Object.entries(revision.before)) {
    const vector = vectorAfter(drafts, path, { [by]: stamp });
    for (const draft of drafts) {
      const isOwn = draft.node.name !== revision.by &&
        nodes.some((other) => isLocal(path, draft.node, other));
      if (isOwn) draft.kept.set(path, "local");
      else draft.receive(path, { entry, vector });
    }
  }
  for (const draft of drafts) {
    for (const [path, entry] of lineageChanges(revision, draft.node.present)) {
      if (!(path in draft.versions)) draft.put(path, entry);
      else draft.receive(path, { entry, vector: vectorAfter(drafts, path, { [by]: stamp }) });
    }
  }
  const plans = finish(drafts, { [by]: stamp }, [{ ...revision, before: {}, isUndone: true }]);
  // Another node's version is no second copy, because that node loses it too.
  return plans.map((plan) => ({
    ...plan,
    hasOnlyCopy: plan.changes.some(({ old }) => old?.type === "f"),
  }));
}
