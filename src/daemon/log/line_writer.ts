/**
 * Writes log lines on another thread. A hung disk or a stalled journal can delay or lose lines, but
 * never blocks the daemon's main thread.
 */
import { writeAllBytes } from "../../host/file/durable_file.ts";

export interface LogDestinationHandle {
  write(bytes: Uint8Array): Promise<number>;
  close(): void;
}

export interface LogDestinationCallbacks {
  /**
   * Opens the destination. Called before the first line is written, and again after an error or
   * `reopen`.
   */
  open(): Promise<LogDestinationHandle>;
  /** Writes the last lines synchronously before the process exits. May throw. */
  writeNow(bytes: Uint8Array): void;
  /**
   * Called once with the reason when the writer starts to drop lines. Called with null when writing
   * works again.
   */
  onProblem(why: string | null): void;
}

/**
 * How long the log writer waits at process exit for a write that is in progress. The wait is a
 * fixed sleep, because detecting completion would need the event loop. If the disk takes longer,
 * the lines are lost.
 */
export const FINAL_FLUSH_WAIT_MS = 250;

/** The maximum number of queued lines. Further lines are dropped. */
const MAX_WAITING = 10_000;

export class LineWriter {
  #destination: LogDestinationHandle | null = null;
  #waiting: string[] = [];
  /** The running task that writes the queued lines. Null if no line is queued or being written. */
  #draining: Promise<void> | null = null;
  /** True while the other thread may be writing. */
  #isWriting = false;
  #isStale = false;
  #beforeOpening: (() => Promise<unknown>) | null = null;
  #problem: string | null = null;

  constructor(private readonly target: LogDestinationCallbacks) {}

  write(line: string): void {
    if (this.#waiting.length >= MAX_WAITING) return this.#emit("the write queue is full");
    this.#waiting.push(`${line}\n`);
    // Deferred to a microtask, so that consecutive lines are written together.
    this.#draining ??= Promise.resolve().then(() => this.#drain());
  }

  /** Resolves when no write is in progress. */
  async idle(): Promise<void> {
    await this.#draining;
  }

  /** Writes the queued lines, then closes the destination. */
  async close(): Promise<void> {
    await this.idle();
    this.#close();
  }

  /**
   * Makes the writer reopen its destination before it writes the next line.
   * @param first runs just before the destination is reopened. Its errors are ignored.
   */
  reopen(first: (() => Promise<unknown>) | null = null): void {
    this.#isStale = true;
    this.#beforeOpening = first;
  }

  /**
   * Writes all waiting lines on this thread. It may block, so call it only when the process exits.
   */
  flushAtExit(): void {
    const bytes = this.#take();
    if (this.#isWriting) sleepSync(FINAL_FLUSH_WAIT_MS);
    if (bytes.length === 0) return;
    try {
      this.target.writeNow(bytes);
    } catch (error) {
      this.#emit(reasonOf(error));
    }
  }

  async #drain(): Promise<void> {
    while (this.#waiting.length > 0) {
      const destination = await this.#open();
      // Leave the lines in the queue while the destination is being opened, so that `flushAtExit`
      // can still write them if the process exits. If the destination cannot be opened, drop the
      // lines.
      const bytes = this.#take();
      if (destination === null) continue;
      try {
        this.#isWriting = true;
        await writeAllBytes(destination, bytes);
        this.#emit(null);
      } catch (error) {
        this.#close();
        this.#emit(reasonOf(error));
      } finally {
        this.#isWriting = false;
      }
    }
    this.#draining = null;
  }

  /**
   * Opens the log destination if necessary, and returns it. On failure, reports the problem and
   * returns null.
   */
  async #open(): Promise<LogDestinationHandle | null> {
    try {
      if (this.#isStale) {
        this.#close();
        await this.#beforeOpening?.().catch(() => {});
      }
      return this.#destination ??= await this.target.open();
    } catch (error) {
      this.#emit(reasonOf(error));
      return null;
    }
  }

  #close(): void {
    this.#destination?.close();
    this.#destination = null;
    this.#isStale = false;
  }

  #take(): Uint8Array {
    const text = this.#waiting.join("");
    this.#waiting = [];
    return new TextEncoder().encode(text);
  }

  #emit(problem: string | null): void {
    const hasChanged = (problem === null) !== (this.#problem === null);
    this.#problem = problem;
    if (hasChanged) this.target.onProblem(problem);
  }
}

function sleepSync(millis: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, millis);
}

const reasonOf = (error: unknown): string => error instanceof Error ? error.message : String(error);
