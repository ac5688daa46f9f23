/** The control socket's routes for the configuration history. */
import type { Result } from "../../../base/mod.ts";
import type { Revision } from "../../../model/mod.ts";
import { answerJson, type StatusApp } from "./app.ts";
import { isPrivilegedCaller } from "./control.ts";

export const REVISIONS_PATH = "/control/config/revisions";

export interface RevisionListEntry {
  /**
   * The ID of this entry in the node's configuration history. The revision number cannot serve as
   * an ID, because it can repeat after a split brain.
   */
  readonly id: number;
  readonly revision: Revision;
}

export interface RevisionListing {
  /** The path of this node's cluster.toml. */
  readonly file: string;
  /** The revisions, in the order in which this node loaded them. */
  readonly entries: readonly RevisionListEntry[];
  /** The path and the reason for each file that could not be read. */
  readonly problems: readonly string[];
}

export interface RevisionSource {
  readonly list: () => Promise<RevisionListing>;
  readonly textOf: (id: number) => Promise<Result<string, string>>;
}

/**
 * Adds the routes that list and read configuration revisions. Only root and `owner`, the daemon's
 * user, may read the text of a revision.
 */
export function addRevisionRoutes(
  app: StatusApp,
  history: RevisionSource,
  owner: number | null,
): void {
  app.get(REVISIONS_PATH, async (context) => answerJson(context, await history.list()));
  app.get(`${REVISIONS_PATH}/:id`, async (context) => {
    if (!isPrivilegedCaller(context.env?.uid ?? null, owner)) {
      const problem = "only root may read stored revisions, because they contain secrets";
      return answerJson(context, { problem }, 403);
    }
    const text = await history.textOf(Number(context.req.param("id")));
    return text.ok
      ? answerJson(context, { text: text.value })
      : answerJson(context, { problem: text.problem }, 404);
  });
}
