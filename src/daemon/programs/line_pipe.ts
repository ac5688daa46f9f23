/**
 * Reads a running program's output from a pipe, line by line, without blocking the daemon.
 *
 * If the program writes faster than the daemon reads, the pipe fills and the program must wait. The
 * output therefore cannot flood the memory or the log. Resource agents write to an in-memory file
 * instead, but for a long-running program that file would grow without limit.
 */
import { type FfiByteBuffer, libc, O_CLOEXEC, O_NONBLOCK } from "../../host/system/libc.ts";

/** The maximum number of bytes and of lines that one call of `LinePipe.read` returns. */
const MAX_BYTES = 16 * 1024;
const MAX_LINES = 40;

/** The default of pipe(7). A child that outlives the program could refill the pipe forever. */
const PIPE_CAPACITY = 64 * 1024;

/** The maximum characters in a line. A longer line is split. */
const MAX_LINE = 1000;

export class LinePipe {
  /**
   * The path at which a program opens the pipe for writing. It is `/dev/null` if the host ran out
   * of descriptors.
   */
  readonly path: string;
  readonly #ends: readonly [read: number, write: number] | null;
  readonly #decoder = new TextDecoder();
  /** The incomplete last line. */
  #partialLine = "";
  /** The end of the output so far, if `read` has dropped it. */
  #dropped: readonly string[] = [];

  constructor() {
    const ends = new Int32Array(2);
    const made = libc().pipe2(new Uint8Array(ends.buffer), O_NONBLOCK | O_CLOEXEC) === 0;
    this.#ends = made ? [ends[0]!, ends[1]!] : null;
    this.path = made ? `/proc/${Deno.pid}/fd/${ends[1]}` : "/dev/null";
  }

  /**
   * Returns the lines written since the last call, at most `MAX_LINES` of them. Normally it keeps
   * the first lines and drops the rest. If `isLast` is true, it empties the pipe and keeps the last
   * lines.
   */
  read(isLast = false): readonly string[] {
    const lines = (this.#partialLine + this.#take(isLast)).split("\n").flatMap(inParts);
    this.#partialLine = isLast ? "" : lines.pop() ?? "";
    const nonEmpty = lines.filter((line) => line.trim() !== "");
    const left = nonEmpty.length - MAX_LINES;
    if (isLast && left <= 0) return [...this.#dropped, ...nonEmpty].slice(-MAX_LINES);
    if (nonEmpty.length > 0) this.#dropped = nonEmpty.slice(MAX_LINES).slice(-MAX_LINES);
    if (left <= 0) return nonEmpty;
    const note = `… ${left} more lines`;
    return isLast ? [note, ...nonEmpty.slice(-MAX_LINES)] : [...nonEmpty.slice(0, MAX_LINES), note];
  }

  #take(all: boolean): string {
    if (this.#ends === null) return "";
    const limit = all ? PIPE_CAPACITY : 1;
    let text = "";
    for (let count = MAX_BYTES; count === MAX_BYTES && text.length < limit;) {
      const bytes: FfiByteBuffer = new Uint8Array(MAX_BYTES);
      count = Number(libc().read(this.#ends[0], bytes, BigInt(MAX_BYTES)));
      text += this.#decoder.decode(bytes.subarray(0, Math.max(0, count)), { stream: true });
    }
    return text;
  }

  close(): void {
    for (const end of this.#ends ?? []) libc().close(end);
  }
}

const inParts = (line: string): readonly string[] =>
  line.length <= MAX_LINE ? [line] : line.match(new RegExp(`.{1,${MAX_LINE}}`, "gsu")) ?? [];
