/** The control socket's routes for the configuration history. */
import type { Result } from "../../../base/mod.ts";
import type { ConfigRevision } from "../../../model/mod.ts";
import { answerJson, type StatusHttpApp } from "./app.ts";
import { isRootOrDaemonUser } from "./control.ts";

export const CONFIG_REVISIONS_URL_PATH = "/control/config/revisions";

export interface ConfigRevisionListEntry {
  /**
   * The ID of this entry in the node's configuration history. It is separate from the revision
   * number, which is not unique after a split brain.
   */
  readonly id: number;
  readonly revision: ConfigRevision;
}

export interface ConfigRevisionListing {
  /** The path of this node's cluster.toml. */
  readonly file: string;
  /** The revisions, in the order in which this node loaded them. */
  readonly entries: readonly ConfigRevisionListEntry[];
  /** The path and the reason for each file that could not be read. */
  readonly problems: readonly string[];
}

export interface ConfigRevisionReader {
  readonly list: () => Promise<ConfigRevisionListing>;
  readonly textOf: (id: number) => Promise<Result<string, string>>;
}

/**
 * Adds the routes that list and read configuration revisions. Only root and `owner`, the daemon's
 * user, may read the text of a revision.
 */
export function addConfigRevisionRoutes(
  app: StatusHttpApp,
  history: ConfigRevisionReader,
  owner: number | null,
): void {
  app.get(CONFIG_REVISIONS_URL_PATH, async (context) => answerJson(context, await history.list()));
  app.get(`${CONFIG_REVISIONS_URL_PATH}/:id`, async (context) => {
    if (!isRootOrDaemonUser(context.env?.uid ?? null, owner)) {
      const problem = "only root may read stored revisions, because they contain secrets";
      return answerJson(context, { problem }, 403);
    }
    const text = await history.textOf(Number(context.req.param("id")));
    return text.ok
      ? answerJson(context, { text: text.value })
      : answerJson(context, { problem: text.problem }, 404);
  });
}
