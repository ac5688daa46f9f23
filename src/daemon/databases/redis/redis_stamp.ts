/**
 * Places Redis's memory and files in a lineage.
 *
 * Redis cannot do that itself. An append-only file has no position, a dump names at most its own
 * history, and a start invents a new one. So hb keeps a *stamp* beside the data files. It is
 * restored, erased and unmounted with them, which hb's own state is not.
 *
 * Invariant: a stamp describes only a file that still begins with the bytes that hb saw, or a dump
 * that names one of its histories. A file that was replaced alone gets a history of its own.
 */
import { createHash } from "node:crypto";
import * as v from "valibot";
import {
  DATA_COPY_SCHEMA,
  type DataCopy,
  dataCopy,
  EMPTY_COPY,
  historyName,
  type Infer,
  lineageOf,
  type Span,
  UNKNOWN_COPY,
  WHOLE_NUMBER_SCHEMA as NUMBER,
} from "../../../model/mod.ts";
import { dumpHeaderOf } from "./dump_header.ts";
import type { DataFile } from "./redis_files.ts";
import type { RedisInfo } from "./redis_info.ts";

/** The data of a running server. One that is not live has a history that only renames its files'. */
const MEMORY = v.object({
  run: v.string(),
  history: v.string(),
  isLive: v.boolean(),
  copy: DATA_COPY_SCHEMA,
});

/** The file had `copy` at `size`, and has been in that history since it had the size `since`. */
const BINDING = v.object({
  digest: v.string(),
  size: NUMBER,
  since: NUMBER,
  copy: DATA_COPY_SCHEMA,
  /** The recent unlogged traffic that `copy` includes. Only an append-only file has it. */
  unlogged: v.optional(NUMBER),
});

const STAMP = v.object({ format: v.literal(1), memory: MEMORY, file: v.nullable(BINDING) });

export type Memory = Infer<typeof MEMORY>;
export type Binding = Infer<typeof BINDING>;
export type Stamp = Infer<typeof STAMP>;

export function parseStamp(text: string): Stamp | null {
  try {
    return v.parse(STAMP, JSON.parse(text));
  } catch {
    return null;
  }
}

const digestOf = ({ kind, head }: DataFile, size: number): string =>
  createHash("sha256").update(kind).update(head.subarray(0, size)).digest("hex").slice(0, 16);

/** Undefined if the copy has not passed through the history. */
function ancestorsIn(copy: DataCopy, history: string): readonly Span[] | undefined {
  const at = lineageOf(copy).findIndex((one) => one.history === history);
  return at < 0 ? undefined : lineageOf(copy).slice(at + 1);
}

const describes = ({ digest, size, since }: Binding, file: DataFile): boolean =>
  digest === digestOf(file, size) &&
  (file.kind === "log" ? file.size >= since : file.size === size);

/** The data that Redis would load from the file. */
export function copyOfFile(file: DataFile | null, stamp: Stamp | null): DataCopy {
  if (file === null) return EMPTY_COPY;
  if (stamp?.file && describes(stamp.file, file)) {
    return advanced(stamp.file.copy, file.size - stamp.file.size);
  }
  const { point, isBlank } = dumpHeaderOf(file);
  if (point === null) {
    const history = `${digestOf(file, file.size)}-${file.size}`;
    return isBlank ? EMPTY_COPY : dataCopy({ history, end: 0 });
  }
  const history = historyName(point.history);
  if (stamp?.memory.history === history && !stamp.memory.isLive) return stamp.memory.copy;
  const ancestors = ancestorsIn(stamp?.memory.copy ?? UNKNOWN_COPY, history);
  return isBlank && point.position === 0 && ancestors === undefined
    ? EMPTY_COPY
    : dataCopy({ history, end: point.position }, ancestors);
}

/** A write adds as many bytes to the append-only file as to the replication stream. */
function advanced(copy: DataCopy, bytes: number): DataCopy {
  const [head, ...ancestors] = lineageOf(copy);
  return head ? dataCopy({ ...head, end: Math.max(0, head.end + bytes) }, ancestors) : copy;
}

export function bind(file: DataFile, copy: DataCopy, last: Binding | null): Binding {
  const isSame = last !== null && describes(last, file) &&
    lineageOf(last.copy)[0]?.history === lineageOf(copy)[0]?.history;
  const { size } = file;
  return { digest: digestOf(file, size), size, since: isSame ? last.since : size, copy };
}

/**
 * The data of a live server.
 * @param before its last known data, or that of the files that it has loaded.
 * @param primary the data of the cluster's primary.
 */
export function copyOfServer(info: RedisInfo, before: DataCopy, primary: DataCopy): DataCopy {
  const history = historyName(info.history);
  const ancestors = ancestorsIn(primary, history) ?? ancestorsIn(before, history) ??
    newAncestors(info, before);
  return dataCopy({ history, end: info.position }, ancestors);
}

function newAncestors({ role, fork }: RedisInfo, before: DataCopy): readonly Span[] {
  // A primary keeps its data when its history changes. A replica may have replaced it.
  const kept = role === "primary" ? lineageOf(before) : [];
  if (fork === null) return kept;
  const history = historyName(fork.history);
  return [{ history, end: fork.position }, ...ancestorsIn(before, history) ?? kept];
}
