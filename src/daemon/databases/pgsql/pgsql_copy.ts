/**
 * Derives the `DataCopy` of a PostgreSQL data directory from the output of `pgsql_copy.sh`.
 *
 * The control file of a crashed server shows only its last checkpoint. pg_waldump would find the
 * end of the WAL, but it reads everything since, and RHEL does not install it with the server. So
 * hb finds the last page by the addresses in the page headers, and follows the records on it.
 */
import { Buffer } from "node:buffer";
import { type DataCopy, dataCopy, EMPTY_COPY, UNKNOWN_COPY } from "../../../model/mod.ts";
import { numberIn, valuesIn } from "../probe.ts";

/** Offsets and sizes in the header of a page. The first page of a segment has a long header. */
const PAGE = { address: 8, continued: 16, size: 24, longSize: 40 } as const;
const RECORD = { length: 0, previous: 8, size: 24 } as const;

export function pgsqlCopyIn(output: string): DataCopy {
  const [summary = ""] = valuesIn(output, "copy");
  if (summary === "empty") return EMPTY_COPY;
  const [, identity, timeline] = /^(\d{1,20})\/([\dA-F]{8})$/.exec(summary) ?? [];
  const end = endIn(output);
  if (timeline === undefined || end === undefined) return UNKNOWN_COPY;
  const forks = valuesIn(output, "fork").toReversed().map((line) => {
    const [number = "", high = "", low = ""] = line.split("/");
    return { timeline: Number(number), end: parseInt(high, 16) * 2 ** 32 + parseInt(low, 16) };
  });
  if (![end, ...forks.map((one) => one.end)].every(Number.isSafeInteger)) return UNKNOWN_COPY;
  // Two servers can choose the same number, so a history's name includes its beginning.
  const beginningAt = (depth: number): number => forks[depth]?.end ?? 0;
  return dataCopy(
    { history: `${parseInt(timeline, 16)}@${beginningAt(0)}`, end: Math.max(end, beginningAt(0)) },
    forks.map((one, at) => ({ history: `${one.timeline}@${beginningAt(at + 1)}`, end: one.end })),
    identity,
  );
}

function endIn(output: string): number | undefined {
  const segmentSize = numberIn(output, "segment");
  if (segmentSize === undefined) return numberIn(output, "flushed");
  const page = Buffer.from(valuesIn(output, "page")[0] ?? "", "base64");
  return page.length > PAGE.longSize ? endOfRecords(page, segmentSize) : undefined;
}

const aligned = (length: number): number => 8 * Math.ceil(length / 8);

/** The position after the last record that ends on the page, or else that of the page. */
function endOfRecords(page: Buffer, segmentSize: number): number {
  const address = Number(page.readBigUInt64LE(PAGE.address));
  const header = address % segmentSize === 0 ? PAGE.longSize : PAGE.size;
  let offset = header + aligned(page.readUInt32LE(PAGE.continued));
  let last: number | undefined;
  while (offset + RECORD.size <= page.length) {
    const length = page.readUInt32LE(offset + RECORD.length);
    const previous = Number(page.readBigUInt64LE(offset + RECORD.previous));
    const position = address + offset;
    // On a standby, the rest of the page can have records from before the segment was recycled.
    const isChained = last === undefined
      ? previous < position && previous >= position - segmentSize
      : previous === last;
    if (!isChained || length < RECORD.size || offset + length > page.length) break;
    last = position;
    offset += aligned(length);
  }
  return offset === header || offset > page.length ? address : address + offset;
}
