/**
 * The outbox holds the alerts that this node has yet to deliver. `/var/lib/hb/outbox.json` is its
 * copy for the next daemon. The copy is written in the background, so a full or hung disk delays no
 * delivery. An alert leaves only after its delivery, so a crash can repeat it.
 *
 * The file has no URL, header or recipient, because each can be a secret.
 */
import * as v from "valibot";
import type { WallTime } from "../../model/mod.ts";
import { writeFileDurably } from "../../host/file/durable_file.ts";
import { statOrNull } from "../../host/file/stat.ts";
import { readTextSync } from "../../host/file/text_file.ts";

const FILE = "outbox.json";
const FORMAT = 1;
const MAX_MIB = 16;

const ENTRY = v.object({
  /** The name of the [[alert]], and a short digest of the recipient. */
  queue: v.string(),
  at: v.number(),
  kind: v.picklist(["node", "fencing", "resource", "condition", "incident", "test"]),
  facts: v.record(v.string(), v.string()),
  text: v.string(),
  /** The number of dropped alerts that this alert reports. */
  omitted: v.number(),
});
export type OutboxEntry = v.InferOutput<typeof ENTRY>;

const SAVED = v.object({
  format: v.literal(FORMAT),
  entries: v.array(ENTRY),
  unexaminedSince: v.nullable(v.number()),
});
type Saved = v.InferOutput<typeof SAVED>;

export class Outbox {
  #entries = new Set<OutboxEntry>();
  #unexaminedSince: WallTime | null = null;
  #writing: Promise<void> = Promise.resolve();
  #isWriteQueued = false;
  #hasWriteFailed = false;

  /** @param directory null keeps the outbox only in memory. */
  constructor(
    private readonly directory: string | null,
    private readonly warn: (text: string) => void,
  ) {
    if (directory === null || statOrNull(`${directory}/${FILE}`) === null) return;
    const saved = read(`${directory}/${FILE}`);
    if (saved === null) {
      warn(`Cannot read ${FILE}: undelivered alerts are lost. For the events, run: hb history`);
      return;
    }
    this.#entries = new Set(saved.entries);
    this.#unexaminedSince = saved.unexaminedSince;
  }

  /** Oldest first. */
  get entries(): readonly OutboxEntry[] {
    return [...this.#entries];
  }

  /** The time of the first local start that may still need an incident alert. */
  get unexaminedSince(): WallTime | null {
    return this.#unexaminedSince;
  }

  set unexaminedSince(time: WallTime | null) {
    this.#unexaminedSince = time;
    this.#save();
  }

  add(entry: OutboxEntry): void {
    this.#entries.add(entry);
    this.#save();
  }

  remove(entry: OutboxEntry): void {
    if (this.#entries.delete(entry)) this.#save();
  }

  /** Repeats a failed write. Resolves when all changes are written, or the write has failed. */
  flush(): Promise<void> {
    if (this.#hasWriteFailed) this.#save();
    return this.#writing;
  }

  #save(): void {
    const { directory } = this;
    if (directory === null || this.#isWriteQueued) return;
    this.#isWriteQueued = true;
    this.#writing = this.#writing.then(async () => {
      this.#isWriteQueued = false;
      await this.#write(directory);
    }).catch(({ message }: Error) => {
      if (this.#hasWriteFailed) return;
      this.#hasWriteFailed = true;
      this.warn(`Cannot save ${FILE}: ${message}. A restart may repeat or omit alerts`);
    });
  }

  async #write(directory: string): Promise<void> {
    const { entries, unexaminedSince } = this;
    if (entries.length === 0 && unexaminedSince === null) {
      // Unlike a write, a removal succeeds on a full disk.
      return await Deno.remove(`${directory}/${FILE}`).catch((error: unknown) => {
        if (!(error instanceof Deno.errors.NotFound)) throw error;
      });
    }
    const text = JSON.stringify({ format: FORMAT, entries, unexaminedSince });
    await writeFileDurably(directory, FILE, text);
    this.#hasWriteFailed = false;
  }
}

function read(path: string): Saved | null {
  const text = readTextSync(path, MAX_MIB);
  try {
    return text.ok ? v.parse(SAVED, JSON.parse(text.value)) : null;
  } catch {
    return null;
  }
}
