/** Reads the named strings with which a dump begins. An append-only file may begin with a dump. */
import type { DataFile } from "./redis_files.ts";

const MAGIC_SIZE = 9;
const CHECKSUM_SIZE = 8;
const OPCODE = { field: 0xfa, end: 0xff } as const;
/** A first byte from here to 0xc2 marks an integer of 1, 2 or 4 bytes. */
const INTEGER = 0xc0;
const MAX_SHORT_LENGTH = 0x3f;

export interface DumpHeader {
  /** Where in the replication stream the dump was taken. A primary without replicas omits that. */
  readonly point: { readonly history: string; readonly position: number } | null;
  /** The size of the dump if it has no keys, or else 0. */
  readonly blankSize: number;
  readonly isBlank: boolean;
}

export function dumpHeaderOf({ kind, size, head }: DataFile): DumpHeader {
  let offset = MAGIC_SIZE;
  const readString = (): string => {
    const first = head[offset] ?? 0;
    const isInteger = first >= INTEGER && first <= INTEGER + 2;
    const start = offset + 1;
    offset = start + (isInteger ? 2 ** (first - INTEGER) : first);
    if (offset > head.length || (!isInteger && first > MAX_SHORT_LENGTH)) {
      offset = Infinity;
      return "";
    }
    return isInteger
      ? `${head.readIntLE(start, offset - start)}`
      : head.toString("latin1", start, offset);
  };
  const fields = new Map<string, string>();
  while (head[offset] === OPCODE.field) {
    offset++;
    fields.set(readString(), readString());
  }
  const [history = "", position] = [fields.get("repl-id"), fields.get("repl-offset")];
  const hasPoint = kind === "dump" && /^[\da-f]{40} \d{1,15}$/.test(`${history} ${position}`);
  const blankSize = head[offset] === OPCODE.end ? offset + 1 + CHECKSUM_SIZE : 0;
  return {
    point: hasPoint ? { history, position: Number(position) } : null,
    blankSize,
    isBlank: size <= blankSize,
  };
}
