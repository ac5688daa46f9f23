/** The control socket's routes for the event histories of this node and its peers. */
import type { Result } from "../../../base/mod.ts";
import { asNodeName, type NodeName } from "../../../model/mod.ts";
import { answerJson, type StatusHttpApp } from "./app.ts";
import type { EventHistoryTail, PeerEventHistory } from "../events/merge_histories.ts";

export const EVENT_HISTORY_URL_PATH = "/control/events";

export interface LocalEventHistory extends EventHistoryTail {
  readonly node: NodeName;
  /** The node's state directory, which contains its complete event history. */
  readonly stateDirectory: string;
  readonly peers: readonly NodeName[];
}

export interface EventHistoryFetchers {
  readonly own: () => Promise<LocalEventHistory>;
  /**
   * Fetches a peer's event history. On failure, returns the reason, which is shown after "Cannot
   * include the events of NODE: ".
   */
  readonly ofPeer: (node: NodeName) => Promise<Result<PeerEventHistory, string>>;
}

export function addEventRoutes(app: StatusHttpApp, source: EventHistoryFetchers): void {
  app.get(EVENT_HISTORY_URL_PATH, async (context) => answerJson(context, await source.own()));
  app.get(`${EVENT_HISTORY_URL_PATH}/:node`, async (context) => {
    const history = await source.ofPeer(asNodeName(context.req.param("node")));
    return history.ok
      ? answerJson(context, history.value)
      : answerJson(context, { problem: history.problem }, 409);
  });
}
