/**
 * Writes lines on another thread. A disk that hangs, or a journal that is not read, can delay and
 * lose lines, but never the engine.
 */
import { writeAll } from "../../host/file/durable_file.ts";

export interface Destination {
  write(bytes: Uint8Array): Promise<number>;
  close(): void;
}

export interface LineTarget {
  /** Called at the first line, and again after an error or `reopen`. */
  open(): Promise<Destination>;
  /** Writes the last lines before the process ends, on this thread. May throw. */
  writeNow(bytes: Uint8Array): void;
  /** Called once when lines begin to be lost, and with null when none are lost any more. */
  onProblem(why: string | null): void;
}

/**
 * How long the last lines wait for those before them. This thread cannot see their end without
 * going on. A disk that takes longer hangs, and its lines are lost.
 */
export const LAST_WRITE_MS = 250;

/** Further lines are dropped. */
const MAX_WAITING = 10_000;

export class LineWriter {
  #destination: Destination | null = null;
  #waiting: string[] = [];
  /** Null: no line is waiting or being written. */
  #draining: Promise<void> | null = null;
  /** The other thread may still be writing. */
  #isUnderWay = false;
  #isStale = false;
  #beforeOpening: (() => Promise<unknown>) | null = null;
  #problem: string | null = null;

  constructor(private readonly target: LineTarget) {}

  write(line: string): void {
    if (this.#waiting.length >= MAX_WAITING) return this.#emit("the write queue is full");
    this.#waiting.push(`${line}\n`);
    // After this turn of the event loop, so that its lines are written in one piece.
    this.#draining ??= Promise.resolve().then(() => this.#drain());
  }

  /** Resolves when no write is in progress. */
  async idle(): Promise<void> {
    await this.#draining;
  }

  /** Closes the destination after the waiting lines. */
  async close(): Promise<void> {
    await this.idle();
    this.#close();
  }

  /** Opens it anew before the next line. @param first is done before, and may fail. */
  reopen(first: (() => Promise<unknown>) | null = null): void {
    this.#isStale = true;
    this.#beforeOpening = first;
  }

  /** Writes all waiting lines on this thread. It may block, so call it only when the process exits. */
  flushAtExit(): void {
    const bytes = this.#take();
    if (this.#isUnderWay) standStill(LAST_WRITE_MS);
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
      // Not before it is open: until then `flushAtExit` can write them. Without it they are lost.
      const bytes = this.#take();
      if (destination === null) continue;
      try {
        this.#isUnderWay = true;
        await writeAll(destination, bytes);
        this.#emit(null);
      } catch (error) {
        this.#close();
        this.#emit(reasonOf(error));
      } finally {
        this.#isUnderWay = false;
      }
    }
    this.#draining = null;
  }

  /** Null: it cannot be opened, which is told. */
  async #open(): Promise<Destination | null> {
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
    const isNews = (problem === null) !== (this.#problem === null);
    this.#problem = problem;
    if (isNews) this.target.onProblem(problem);
  }
}

function standStill(millis: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, millis);
}

const reasonOf = (error: unknown): string => error instanceof Error ? error.message : String(error);
