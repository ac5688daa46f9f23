/**
 * Decompresses bzip2 files, such as Pacemaker's scheduler inputs (pe-input-N.bz2). It uses the
 * system's libbz2, which rpm and dpkg need anyway.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { FfiByteBuffer } from "../system/libc.ts";

const LIBRARY = "libbz2.so.1";

/** The return codes of libbz2. Source: bzlib.h, and "Error codes" in bzip2's manual. */
const BZ_OK = 0;
const BZ_OUTBUFF_FULL = -8;

/** Checks for bzip2's magic bytes `BZh`. */
export const isBzip2 = (bytes: FfiByteBuffer): boolean =>
  bytes[0] === 0x42 && bytes[1] === 0x5a && bytes[2] === 0x68;

/** Decompresses bzip2 data of at most `maxBytes`. On failure, returns the reason. */
export function unpackBzip2(
  packed: FfiByteBuffer,
  maxBytes: number,
): Result<FfiByteBuffer, string> {
  const library = open();
  if (library === null) {
    return refuse(
      `it is compressed with bzip2 and ${LIBRARY} is not installed; decompress it with bunzip2`,
    );
  }
  try {
    // Allocating the maximum size is cheap, because pages that are never written use no memory.
    const unpacked = new Uint8Array(maxBytes);
    const length = new Uint32Array([maxBytes]);
    const status = library.symbols.BZ2_bzBuffToBuffDecompress(
      unpacked,
      length,
      packed,
      packed.length,
      0,
      0,
    );
    switch (status) {
      case BZ_OK:
        return ok(unpacked.subarray(0, length[0]));
      case BZ_OUTBUFF_FULL:
        return refuse(`its decompressed size exceeds ${maxBytes / 1024 / 1024} MiB`);
      default:
        return refuse("its bzip2 data is corrupt");
    }
  } finally {
    library.close();
  }
}

function open() {
  try {
    return Deno.dlopen(LIBRARY, {
      BZ2_bzBuffToBuffDecompress: {
        parameters: ["buffer", "buffer", "buffer", "u32", "i32", "i32"],
        result: "i32",
      },
    });
  } catch {
    return null;
  }
}
