/** Notes which removed files had an ACL. Only those inherit one if they are restored. */
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { Change } from "./changes.ts";
import type { NodePlan } from "./draft.ts";
import { readPermissions } from "./permissions.ts";
import type { Revision } from "./record.ts";

export async function withRemovedAcls(
  hosts: readonly RootShellHost[],
  plans: readonly NodePlan[],
): Promise<readonly NodePlan[]> {
  const found = await runAllOrAbort(plans, async ({ node, changes }) => {
    const paths = changes.flatMap(({ path, old, wanted }) =>
      old?.type === "f" && !wanted ? path : []
    );
    if (paths.length === 0) return [];
    const host = hosts.find(({ name }) => name === node.name) as RootShellHost;
    const { acls } = await readPermissions(host, paths, []);
    return paths.filter((path) => acls.get(path)?.access.size);
  });
  const removed = new Set(found.flat());
  if (removed.size === 0) return plans;
  const marked = (one: Change): Change => removed.has(one.path) ? { ...one, inherits: true } : one;
  const recorded = (revision: Revision): Revision => ({
    ...revision,
    before: Object.fromEntries(
      Object.entries(revision.before).map((
        [path, entry],
      ) => [path, entry && removed.has(path) ? { ...entry, hasAcl: true } : entry]),
    ),
  });
  return plans.map((plan) => ({
    ...plan,
    changes: plan.changes.map(marked),
    edits: plan.edits.map(marked),
    record: { ...plan.record, revisions: plan.record.revisions.map(recorded) },
  }));
}
