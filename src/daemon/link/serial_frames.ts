/**
 * Frames datagrams for a serial line. The framing is HDLC-like (RFC 1662), without the checksum,
 * because every datagram is signed:
 *
 *     0x7e | format and fragment position | compressed datagram or fragment | 0x7e
 *
 * 0x7e and 0x7d inside a frame are escaped as 0x7d followed by the byte XOR 0x20. After noise, or
 * if the receiver starts mid-frame, it resynchronizes at the next 0x7e and loses one datagram.
 *
 * A line is slow, so datagrams are deflated with a preset dictionary, which shrinks a report from
 * 1100 to 250 bytes. A changed dictionary needs a new format number. A long datagram is sent in
 * fragments, and unfragmented datagrams may be sent between them.
 */
import { deflateSync, inflateSync } from "fflate";

const FLAG = 0x7e;
const ESCAPE = 0x7d;
const ESCAPE_MASK = 0x20;

/**
 * The version of the frame format, which includes the compression dictionary below. The dictionary
 * lists its most frequent strings last, because deflate can refer to the end of a dictionary with
 * fewer bits.
 */
const FORMAT = 2;
const DICTIONARY = new TextEncoder().encode(
  '{"kind":"fence","epoch":,"orders":[{"serial":1,"target":"","targetGeneration":17,"device":"",' +
    '"action":"reboot","because":""}]}{"kind":"want","lost":[]}{"kind":"write","attributes":[]}' +
    '"fencing":{"attempts":[],"devices":[{"device":"","state":"works","why":""}]},"watchdog":{"armed":' +
    'true,"timeout":10000,"problem":null},"stamp":{"counter":1,"by":"n1"},"user":"root (uid 0)",' +
    '"state":"failed","stopFailed","unknown","promote","demote","action":"probe","interval":0,"role":null,' +
    '"status":7,"meaning":"not running","reason":"","wall":17,"took":1},{"action":"monitor","interval":' +
    '10000,"role":null,"status":0,"meaning":"ok","reason":"","wall":17,"took":3},' +
    '{"kind":"report","base":1,"report":{"node":"n1","generation":17,"version":2,"configDigest":"","follows":' +
    '{"node":"n2","epoch":{"counter":1,"node":"n2","generation":17}},"cutOffFor":1,"attributes":{},' +
    '"written":{},"fencing":null,"fenced":{},"watchdog":null,"pings":{},"resources":{"":{"state":"stopped",' +
    '"promoted":false,"migration":null,"busy":"start","instruction":{"epoch":{"counter":1,"node":"n1",' +
    '"generation":17},"serial":1,"finished":false},"failcount":0,"failures":[],"lastFailure":null,"history":' +
    '[{"action":"stop","interval":0,"role":null,"status":0,"meaning":"ok","reason":"","wall":17,"took":1},' +
    '{"action":"start","interval":0,"role":null,"status":0,"meaning":"ok","reason":"","wall":17,"took":2}],' +
    '"definition":"","reloadsTo":null,"startedFor":1,"remark":null}}},"gone":[],"settings":{},"blocked":[],' +
    '"pending":[],"level":3,"to":null,"at":1}{"kind":"instruct","epoch":{"counter":1,"node":"n1",' +
    '"generation":17},"orders":[{"serial":1,"resource":"","action":"start","meta":{}}],"level":3,"to":{"node":' +
    '"n2","generation":17},"at":1}{"kind":"keepalive","phase":"ready","epoch":{"counter":1,"node":"n1",' +
    '"generation":17},"coordinator":"n1","highest":1,"leads":{"members":["n1","n2"],"quorum":true},' +
    '"configDigest":"","report":1,"hears":[["n2",17,1,""]],"listening":1,"succeeds":null,"lent":null,' +
    '"terms":{"inForce":"","number":1,"next":null,"joint":false},"keys":[""],"release":{"version":"0.1.0",' +
    '"lowest":1,"highest":3},"level":3,"to":null,"at":1}' +
    '{"kind":"beat","as":1,"hears":[1],"listening":1,"lent":null,"level":3,"to":null,"at":1',
);

/**
 * A fragment's position, in the two highest bits of the first byte. 0 means that the datagram is
 * not fragmented.
 */
const [BEGIN, MIDDLE, END] = [0x40, 0x80, 0xc0] as const;
const POSITION_MASK = 0xc0;

/**
 * The maximum length of a frame. A longer one is line noise, or has lost the flag byte that ends
 * it.
 */
const MAX_FRAME_BYTES = 4096;

/**
 * Compresses and frames a datagram, in fragments of at most `piece` bytes. The frames must be sent
 * in order.
 */
export function encodeSerialFrames(datagram: Uint8Array, piece = Infinity): readonly Uint8Array[] {
  const packed = deflateSync(datagram, { level: 6, dictionary: DICTIONARY });
  if (packed.length <= piece) return [framed(FORMAT, packed)];
  const last = Math.ceil(packed.length / piece) - 1;
  return Array.from({ length: last + 1 }, (_, at) => {
    const place = at === 0 ? BEGIN : at === last ? END : MIDDLE;
    return framed(FORMAT | place, packed.subarray(at * piece, (at + 1) * piece));
  });
}

function framed(mark: number, packed: Uint8Array): Uint8Array {
  const bytes = [FLAG];
  for (const byte of [mark, ...packed]) {
    if (byte === FLAG || byte === ESCAPE) bytes.push(ESCAPE, byte ^ ESCAPE_MASK);
    else bytes.push(byte);
  }
  return Uint8Array.of(...bytes, FLAG);
}

/** Extracts datagrams from the bytes of a serial line. */
export class SerialFrameReader {
  #bytes: number[] = [];
  #isEscaped = false;
  /** The fragments received so far, or null if no fragmented datagram is in progress. */
  #pieces: readonly number[] | null = null;

  /**
   * Returns the datagrams that this chunk of bytes completes. Line noise is either dropped or
   * returned as a datagram whose signature is invalid.
   */
  take(chunk: Uint8Array): readonly Uint8Array[] {
    const found: Uint8Array[] = [];
    for (const byte of chunk) {
      if (byte === FLAG) {
        const datagram = this.#end(this.#bytes);
        if (datagram !== null) found.push(datagram);
        this.#bytes = [];
        this.#isEscaped = false;
      } else if (byte === ESCAPE) {
        this.#isEscaped = true;
      } else if (this.#bytes.length <= MAX_FRAME_BYTES) {
        this.#bytes.push(this.#isEscaped ? byte ^ ESCAPE_MASK : byte);
        this.#isEscaped = false;
      }
    }
    return found;
  }

  /** Handles a complete frame. Returns null unless it completes a datagram. */
  #end([mark = 0, ...packed]: readonly number[]): Uint8Array | null {
    if ((mark & ~POSITION_MASK) !== FORMAT) return null;
    const place = mark & POSITION_MASK;
    if (place === 0) return unpack(packed);
    const before = place === BEGIN ? [] : this.#pieces;
    const isGood = before !== null && before.length <= MAX_FRAME_BYTES;
    const pieces = isGood ? [...before, ...packed] : null;
    this.#pieces = place === END ? null : pieces;
    return place === END && pieces !== null ? unpack(pieces) : null;
  }
}

/** Decompresses a datagram. Returns null if the data is invalid. */
function unpack(packed: readonly number[]): Uint8Array | null {
  if (packed.length === 0 || packed.length > MAX_FRAME_BYTES) return null;
  try {
    // The fixed output buffer limits the decompressed size.
    return inflateSync(Uint8Array.from(packed), {
      dictionary: DICTIONARY,
      out: new Uint8Array(MAX_FRAME_BYTES),
    });
  } catch {
    return null;
  }
}
