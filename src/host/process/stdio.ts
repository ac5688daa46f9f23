/**
 * Provides a child program's standard input (a pipe) and captures its output (in an in-memory
 * file).
 *
 * A pipe would not work for the output. A service that an agent starts inherits the pipe, and would
 * die of SIGPIPE after hb closes it. A file on disk would fail if the disk is full.
 *
 * After the agent exits, hb seals and empties the in-memory file. A service that keeps writing then
 * gets EPERM and cannot fill the memory.
 */
import {
  cString,
  type FfiByteBuffer,
  isOutOfOsResourcesErrno,
  lastSystemError,
  libc,
  MFD_CLOEXEC,
  O_CLOEXEC,
  O_NONBLOCK,
} from "../system/libc.ts";

/** The default number of bytes that are kept from the end of the output. */
export const DEFAULT_OUTPUT_TAIL_BYTES = 4096;

/** The beginning of the output is dropped once the output exceeds the kept bytes by this size. */
const MAX_BYTES = 1024 * 1024;

/** Constants from memfd_create(2) and fcntl(2). */
const MFD_ALLOW_SEALING = 2;
const F_SETPIPE_SZ = 1031;
const F_ADD_SEALS = 1033;
const F_SEAL_GROW = 4;

export class ProgramOutputFile {
  /**
   * The path through which other processes of the same user can append to the output file. It is
   * `/dev/null` if the file could not be created.
   */
  readonly path: string;
  /**
   * True if the output file could not be created because the host has run out of file descriptors
   * or memory. The program's output would then be lost.
   */
  readonly isLacking: boolean;
  readonly #fd: number;
  readonly #file: Deno.FsFile | null;
  #removed: Uint8Array = new Uint8Array();
  #closed = false;

  /** @param keptBytes the most bytes that `read` will be asked for. */
  constructor(private readonly keptBytes: number = DEFAULT_OUTPUT_TAIL_BYTES) {
    this.#fd = libc().memfd_create(cString("hb-agent"), MFD_CLOEXEC | MFD_ALLOW_SEALING);
    const refused = this.#fd < 0 ? lastSystemError().name : "EMFILE";
    this.#file = this.#fd < 0 ? null : reopen(this.#fd);
    this.isLacking = this.#file === null && isOutOfOsResourcesErrno(refused);
    this.path = this.#file === null ? "/dev/null" : `/proc/${Deno.pid}/fd/${this.#fd}`;
  }

  /**
   * Drops the beginning of the output if the output has grown too long. Call it regularly.
   *
   * A call after `close` does nothing. Such calls happen in Deno 2.4.2: a cleared timer fires once
   * more if it is due in the same event loop turn as the child's exit.
   */
  trim(): void {
    if (this.#closed || this.#file === null) return;
    if (this.#file.statSync().size < this.keptBytes + MAX_BYTES) return;
    this.#removed = this.#end(this.keptBytes);
    this.#file.truncateSync(0);
  }

  /** The last `limit` bytes of the output, as text. */
  read(limit: number = DEFAULT_OUTPUT_TAIL_BYTES): string {
    const end = this.#end(limit);
    const before = this.#removed.subarray(Math.max(0, this.#removed.length + end.length - limit));
    return new TextDecoder().decode(before) + new TextDecoder().decode(end);
  }

  close(): void {
    if (this.#fd < 0 || this.#closed) return;
    this.#closed = true;
    // Seal first, or a service could write between the two calls.
    libc().fcntl(this.#fd, F_ADD_SEALS, F_SEAL_GROW);
    this.#file?.truncateSync(0);
    this.#file?.close();
    libc().close(this.#fd);
  }

  #end(limit: number): Uint8Array {
    if (this.#file === null) return new Uint8Array();
    const { size } = this.#file.statSync();
    const bytes = new Uint8Array(Math.min(size, limit));
    this.#file.seekSync(size - bytes.length, Deno.SeekMode.Start);
    const count = this.#file.readSync(bytes) ?? 0;
    return bytes.subarray(0, count);
  }
}

function reopen(fd: number): Deno.FsFile | null {
  try {
    return Deno.openSync(`/proc/self/fd/${fd}`, { read: true, write: true });
  } catch {
    return null;
  }
}

/**
 * A pipe that already holds the program's whole input. SELinux lets a confined program, such as
 * sendmail, read an inherited pipe, but replaces an inherited memory file with /dev/null.
 */
export class ProgramInputPipe {
  readonly path: string;
  /**
   * True if the input could not be written to the pipe completely. The program must not be started
   * in that case.
   */
  readonly isLacking: boolean;
  readonly #fd: number;

  constructor(text: string) {
    const bytes: FfiByteBuffer = new Uint8Array(new TextEncoder().encode(text));
    const ends = new Int32Array([-1, -1]);
    libc().pipe2(new Uint8Array(ends.buffer), O_NONBLOCK | O_CLOEXEC);
    const [reader = -1, writer = -1] = ends;
    this.#fd = reader;
    // The result of pipe2 needs no check. If it failed, the descriptors are still -1 and the calls
    // below fail with EBADF.
    libc().fcntl(writer, F_SETPIPE_SZ, bytes.length);
    const written = libc().write(writer, bytes, BigInt(bytes.length));
    libc().close(writer);
    this.isLacking = written !== BigInt(bytes.length);
    this.path = this.isLacking ? "/dev/null" : `/proc/${Deno.pid}/fd/${this.#fd}`;
  }

  close(): void {
    if (this.#fd >= 0) libc().close(this.#fd);
  }
}
