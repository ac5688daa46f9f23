/**
 * The lease file lets a restarted daemon inherit the previous daemon's lease, unless the host has
 * rebooted. It records how long the node may run resources without new heartbeats, and which peers
 * granted that time. The file changes with every heartbeat, so it is in /run and is overwritten in
 * place.
 *
 *     BOOT {"generation":7,"peers":{"n2":1234.5},"arbiter":null,"lent":null,"heard":{…}}
 *
 * The file has one line: the kernel's boot ID, followed by either `none` or JSON
 * (`INHERITED_LEASE_SCHEMA`). Times are measured since boot, and `"never"` means no expiry. A file
 * that this version cannot parse is ignored.
 */
import * as v from "valibot";
import { INHERITED_LEASE_SCHEMA, type InheritedLease, neverReplacer } from "../../model/mod.ts";
import { readTextSync } from "../../host/file/text_file.ts";

export class LeaseFile {
  readonly #path: string;
  #file: Deno.FsFile | null = null;
  #length = 0;

  constructor(directory: string, private readonly boot: string) {
    this.#path = `${directory}/lease`;
  }

  /** Reads the saved lease. Returns null if no daemon has saved one since the host booted. */
  read(): InheritedLease | null {
    const text = readTextSync(this.#path);
    const [line = ""] = text.ok ? text.value.split("\n") : [];
    const space = line.indexOf(" ");
    return space > 0 && line.slice(0, space) === this.boot ? parse(line.slice(space)) : null;
  }

  /**
   * Overwrites the lease file, and ignores any error. Later writes reuse the space of the first
   * one, so they succeed even if /run is full.
   */
  write(left: InheritedLease | null): void {
    const line = `${this.boot} ${left === null ? NONE : JSON.stringify(left, neverReplacer)}`;
    const isFirst = this.#file === null;
    // Padding overwrites the remainder of a longer previous line.
    this.#length = Math.max(this.#length, line.length);
    const bytes = TEXT.encode(`${line.padEnd(this.#length)}\n`);
    try {
      this.#file ??= Deno.openSync(this.#path, { write: true, create: true });
      this.#file.seekSync(0, Deno.SeekMode.Start);
      this.#file.writeSync(bytes);
      // Remove any trailing data from another daemon or from corruption.
      if (isFirst) this.#file.truncateSync(bytes.length);
    } catch {
      // A failed write is safe to ignore. The next daemon reads an older lease, which expires
      // earlier.
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = null;
  }
}

const NONE = "none";

function parse(text: string): InheritedLease | null {
  try {
    const read = v.safeParse(INHERITED_LEASE_SCHEMA, JSON.parse(text));
    return read.success ? read.output : null;
  } catch {
    return null;
  }
}

const TEXT = new TextEncoder();
