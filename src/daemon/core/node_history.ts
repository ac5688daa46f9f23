/**
 * The history that this node saves: its events, where resources ran over time, and the latest
 * cluster status.
 */
import { resourceIdWithoutInstanceNumber } from "../../engine/executor/mod.ts";
import {
  type ClusterConfig,
  type NodeName,
  resourceHierarchyByName,
  type ResourceHierarchyEntry,
} from "../../model/mod.ts";
import type { ClusterStatusSnapshot, Event } from "../../engine/node/mod.ts";
import type { EventDescription, EventHistoryTail, StatusDocument } from "../../views/status/mod.ts";
import { wallNow } from "../../host/system/clock.ts";
import { ActiveNodeHistoryFile } from "../log/activity_log.ts";
import { EventLog } from "../log/event_log.ts";
import { LastStatusFile } from "../state/last_status.ts";
import type { DaemonPaths } from "./paths.ts";

export class LocalEventAndStatusStore {
  readonly #events: EventLog;
  readonly #activity: ActiveNodeHistoryFile;
  readonly #last: LastStatusFile;
  #parts: ReadonlyMap<string, ResourceHierarchyEntry>;
  #news = 0;

  constructor(
    { state, runtime }: DaemonPaths,
    self: NodeName,
    config: ClusterConfig,
    document: () => StatusDocument,
    warn: (warning: string) => void,
  ) {
    this.#parts = resourceHierarchyByName(config);
    this.#events = new EventLog(state, self, warn);
    this.#activity = new ActiveNodeHistoryFile(state);
    this.#last = new LastStatusFile(runtime, document);
  }

  /** Starts recording on which nodes the resources run over time. */
  follow(snapshot: () => ClusterStatusSnapshot): void {
    this.#activity.follow(snapshot);
  }

  /** @param news the engine's count of inputs with new information. */
  noteNews(news: number): void {
    if (news !== this.#news) this.#activity.noteChange();
    this.#news = news;
  }

  /** Applies a new active configuration. */
  configure(config: ClusterConfig): void {
    this.#parts = resourceHierarchyByName(config);
  }

  /** Records an event, and returns its log level and text. */
  add(event: Event): EventDescription {
    this.#last.note();
    this.#activity.noteChange();
    return this.#events.add(event, wallNow(), this.#unitsIn(event));
  }

  #unitsIn(event: Event): readonly string[] | undefined {
    if (!("resource" in event)) return undefined;
    return this.#parts.get(resourceIdWithoutInstanceNumber(event.resource))?.parents.map((
      { name },
    ) => name);
  }

  /** The history fields of the status document. */
  get statusFields(): Pick<StatusDocument, "events" | "activity"> {
    return { events: this.#events.list(), activity: this.#activity.list() };
  }

  tail(bytes?: number): Promise<EventHistoryTail> {
    return this.#events.tail(bytes);
  }

  /** Resolves when all events are written. */
  idle(): Promise<void> {
    return this.#events.idle();
  }

  /** Writes the current cluster status to a file when the daemon shuts down. */
  close(): void {
    this.#last.write();
  }
}
