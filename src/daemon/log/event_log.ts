/**
 * This node's event history: the most recent events in memory for the status, and a file that
 * outlives the daemon.
 *
 *     /var/lib/hb/history.jsonl     {"at":1798036362205,"node":"n1","level":"info",…}, one per line
 *     …/history.jsonl.old           the previous file, after rotation
 */
import type { Millis, NodeName, WallTime } from "../../model/mod.ts";
import type { Event } from "../../engine/node/mod.ts";
import {
  describeEvent,
  type EventHistoryTail,
  mergeRecentHistoryLines,
  type RecordedEvent,
} from "../../views/status/mod.ts";
import { statOrNull } from "../../host/file/stat.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { limitEventHistoryTail, readEventHistoryTail } from "./history_tail.ts";
import { openLineAppender } from "./line_file.ts";
import type { LineWriter } from "./line_writer.ts";

/** The number of events that are kept in memory. */
const MAX_EVENTS_IN_MEMORY = 500;

/** The file is rotated at this size, which holds roughly ten thousand events. */
const MAX_FILE_BYTES = 4 * 1024 * 1024;

/** The maximum bytes that `tail` returns: about 2,000 events. More would delay the engine. */
const MAX_TAIL = 512 * 1024;

/** After this time the disk counts as hung, and `tail` uses only the lines in memory. */
const READ_TIMEOUT: Millis = 1000;

export class EventLog {
  readonly #events: RecordedEvent[] = [];
  /**
   * The most recent lines of the history file, including lines that could not be written because
   * the disk was full.
   */
  readonly #lines: string[] = [];
  /**
   * The pending read of the history file. Concurrent calls share it, so that a hung disk blocks
   * only one thread.
   */
  #reading: Promise<EventHistoryTail> | null = null;
  readonly #path: string;
  readonly #file: LineWriter;
  #size: number;

  /** @param warn receives write errors, which are not fatal. */
  constructor(
    directory: string,
    private readonly self: NodeName,
    warn: (text: string) => void,
  ) {
    this.#path = `${directory}/history.jsonl`;
    this.#file = openLineAppender(this.#path, "history", warn);
    this.#size = statOrNull(this.#path)?.size ?? 0;
    globalThis.addEventListener("unload", () => this.#file.flushAtExit());
  }

  /**
   * Records an event, and returns its log level and text.
   * @param units the groups and clones that contain the event's resource, if it has one.
   */
  add(event: Event, wall: WallTime, units?: readonly string[]): ReturnType<typeof describeEvent> {
    this.#events.push({ wall, event });
    if (this.#events.length > MAX_EVENTS_IN_MEMORY) this.#events.shift();
    const description = describeEvent(event);
    const { self: node } = this;
    if (description.level !== "debug") {
      this.#write(JSON.stringify({ at: wall, node, ...description, event, units }));
    }
    return description;
  }

  /** Resolves when no write is in progress. */
  idle(): Promise<void> {
    return this.#file.idle();
  }

  /** Returns the events in memory, oldest first. */
  list(): readonly RecordedEvent[] {
    return [...this.#events];
  }

  /**
   * Returns the most recent lines of the event history. It works even if the disk is full or hung.
   */
  async tail(bytes = MAX_TAIL): Promise<EventHistoryTail> {
    this.#reading ??= readEventHistoryTail(this.#path, MAX_TAIL).finally(() =>
      this.#reading = null
    );
    const { lines = [], truncated = true } = await awaitWithTimeout(READ_TIMEOUT, this.#reading) ??
      {};
    return limitEventHistoryTail(
      { lines: mergeRecentHistoryLines(lines, this.#lines), truncated },
      bytes,
    );
  }

  #write(line: string): void {
    this.#lines.push(line);
    if (this.#lines.length > MAX_EVENTS_IN_MEMORY) this.#lines.shift();
    if (this.#size > MAX_FILE_BYTES) {
      // The rename runs in the background, because a busy disk may be slow. If it fails, the file
      // keeps growing.
      this.#file.reopen(() => Deno.rename(this.#path, `${this.#path}.old`));
      this.#size = 0;
    }
    this.#size += line.length + 1;
    this.#file.write(line);
  }
}
