/** Follows the data in a Redis server's memory and in its files, and keeps their stamp up to date. */
import { type DataCopy, historyName, lineageOf, UNKNOWN_COPY } from "../../../model/mod.ts";
import { dumpHeaderOf } from "./dump_header.ts";
import type { DataFile } from "./redis_files.ts";
import type { RedisInfo } from "./redis_info.ts";
import {
  bind,
  type Binding,
  copyOfFile,
  copyOfServer,
  type Memory,
  type Stamp,
} from "./redis_stamp.ts";

/** The file that a start would load, and the stamp beside it. */
export interface Disk {
  readonly file: DataFile | null;
  readonly stamp: Stamp | null;
}

export class RedisCopies {
  /** Null if the files cannot be read. */
  disk: Disk | null = null;
  /** The last known state of the server. */
  memory: Memory | null = null;
  #lastSave: { readonly run: string; readonly at: number | undefined } | null = null;

  get stored(): DataCopy {
    return this.disk ? copyOfFile(this.disk.file, this.disk.stamp) : UNKNOWN_COPY;
  }

  noteServer(info: RedisInfo, isLive: boolean, primary: DataCopy): void {
    const last = [this.memory, this.disk?.stamp?.memory]
      .find((one) => one?.run === info.run && one.copy.kind !== "unknown");
    const before = last?.copy ?? this.stored;
    // The history that a start has invented is not worth a place in the lineage.
    const fork = last?.isLive === false && info.role === "primary" ? null : info.fork;
    const copy = isLive ? copyOfServer({ ...info, fork }, before, primary) : before;
    this.memory = { run: info.run, history: historyName(info.history), isLive, copy };
  }

  /** Spares reading an append-only file that has only grown. */
  noteGrowth({ log }: RedisInfo): void {
    if (log.state !== "complete" || this.disk?.file?.kind !== "log") return;
    this.disk = { ...this.disk, file: asReported(this.disk.file, log) };
  }

  /** The stamp for files that were just read. Null if there is no data to describe. */
  nextStamp(info: RedisInfo, unlogged = 0): Stamp | null {
    const { disk, memory } = this;
    const hasSaved = this.#lastSave?.run === info.run && this.#lastSave.at !== info.savedAt;
    this.#lastSave = { run: info.run, at: info.savedAt };
    if (disk === null || memory === null || lineageOf(memory.copy).length === 0) return null;
    return { format: 1, memory, file: bindingOf(disk, memory, info, hasSaved, unlogged) };
  }
}

/** The append-only file at the moment of the server's answer. */
const asReported = (file: DataFile, log: RedisInfo["log"] & { state: "complete" }): DataFile => (
  { ...file, size: log.size + (log.isNew ? dumpHeaderOf(file).blankSize : 0) }
);

function bindingOf(
  { file, stamp }: Disk,
  memory: Memory,
  { log }: RedisInfo,
  hasSaved: boolean,
  unlogged: number,
): Binding | null {
  const last = stamp?.file ?? null;
  if (file === null) return null;
  if (file.kind === "dump") {
    if (hasSaved && dumpHeaderOf(file).point === null) return bind(file, memory.copy, last);
    // A resynchronization writes a dump in a history that the last stamp does not know.
    const known = copyOfFile(file, stamp);
    const placed = copyOfFile(file, { format: 1, memory, file: null });
    return bind(file, lineageOf(placed).length > lineageOf(known).length ? placed : known, last);
  }
  return memory.isLive && log.state === "complete"
    ? { ...bind(asReported(file, log), memory.copy, last), unlogged }
    : last;
}
