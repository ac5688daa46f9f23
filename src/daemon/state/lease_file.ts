/**
 * The lease file: until when this node may go on unheard, and by whose word, for the daemon's next life in
 * this boot. It is beside the control socket, on /run, and written in place, without waiting for any disk,
 * for that happens with every keepalive.
 *
 *     BOOT {"generation":7,"peers":{"n2":1234.5},"arbiter":null,"lent":null,"heard":{"n2":{"generation":5,"seq":9}}}
 *
 * One line: the kernel's boot id, then JSON with moments of its boot clock (`"never"`: without end), or
 * `none`. A file of another version of hb that this one does not understand is as good as none.
 */
import * as v from "valibot";
import { LEASE_LEFT, type LeaseLeft, neverAsWord } from "../../model/mod.ts";
import { readTextSync } from "../../host/file/text_file.ts";

export class LeaseFile {
  readonly #path: string;
  #file: Deno.FsFile | null = null;
  #length = 0;

  constructor(directory: string, private readonly boot: string) {
    this.#path = `${directory}/lease`;
  }

  /** Null: no life of this boot is known, or it has left nothing. */
  read(): LeaseLeft | null {
    const text = readTextSync(this.#path);
    const [line = ""] = text.ok ? text.value.split("\n") : [];
    const space = line.indexOf(" ");
    return space > 0 && line.slice(0, space) === this.boot ? parse(line.slice(space)) : null;
  }

  /** If it cannot be written it is lost. Written in place it needs room on /run the first time only. */
  write(left: LeaseLeft | null): void {
    const line = `${this.boot} ${left === null ? NONE : JSON.stringify(left, neverAsWord)}`;
    const isFirst = this.#file === null;
    // A shorter line leaves nothing of a longer one behind.
    this.#length = Math.max(this.#length, line.length);
    const bytes = TEXT.encode(`${line.padEnd(this.#length)}\n`);
    try {
      this.#file ??= Deno.openSync(this.#path, { write: true, create: true });
      this.#file.seekSync(0, Deno.SeekMode.Start);
      this.#file.writeSync(bytes);
      // Whatever another hb, or damage, had left after it.
      if (isFirst) this.#file.truncateSync(bytes.length);
    } catch {
      // The next life reads the lease that was written before, which ends earlier.
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = null;
  }
}

const NONE = "none";

function parse(text: string): LeaseLeft | null {
  try {
    const read = v.safeParse(LEASE_LEFT, JSON.parse(text));
    return read.success ? read.output : null;
  } catch {
    return null;
  }
}

const TEXT = new TextEncoder();
