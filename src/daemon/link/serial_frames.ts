/**
 * Datagrams on a line that carries bytes only (HDLC-like framing, RFC 1662, without its checksum, for every
 * datagram is signed):
 *
 *     0x7e | form and place | the datagram, packed, or a piece of that | 0x7e
 *
 * 0x7e and 0x7d within it become 0x7d and the byte with its sixth bit turned. After noise, or where one
 * listens from the middle on, the next 0x7e begins anew: one datagram is lost.
 *
 * A line is slow, so datagrams are packed against a text in which most words of them stand already: of 1100
 * bytes of a report 250 are left. A new text gets a form of its own. A long one goes in pieces, between which
 * others may go that are whole.
 */
import { deflateSync, inflateSync } from "fflate";

const FLAG = 0x7e;
const ESCAPE = 0x7d;
const TURNED = 0x20;

/** The form, and the text that belongs to it. The most frequent words are last, where they cost least. */
const FORM = 2;
const WORDS = new TextEncoder().encode(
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

/** The places of pieces, in the two highest bits; 0: the datagram is whole. */
const [BEGIN, MIDDLE, END] = [0x40, 0x80, 0xc0] as const;
const PLACE = 0xc0;

/** Longer ones are noise that has lost its end. */
const LONGEST = 4096;

/** @param piece bytes of a piece at most. @returns the frames, to be sent in this order. */
export function frame(datagram: Uint8Array, piece = Infinity): readonly Uint8Array[] {
  const packed = deflateSync(datagram, { level: 6, dictionary: WORDS });
  if (packed.length <= piece) return [framed(FORM, packed)];
  const last = Math.ceil(packed.length / piece) - 1;
  return Array.from({ length: last + 1 }, (_, at) => {
    const place = at === 0 ? BEGIN : at === last ? END : MIDDLE;
    return framed(FORM | place, packed.subarray(at * piece, (at + 1) * piece));
  });
}

function framed(mark: number, packed: Uint8Array): Uint8Array {
  const bytes = [FLAG];
  for (const byte of [mark, ...packed]) {
    if (byte === FLAG || byte === ESCAPE) bytes.push(ESCAPE, byte ^ TURNED);
    else bytes.push(byte);
  }
  return Uint8Array.of(...bytes, FLAG);
}

/** Finds the datagrams in what comes over a line. */
export class FrameReader {
  #bytes: number[] = [];
  #isEscaped = false;
  /** The pieces so far of a datagram that has begun; null: none has. */
  #pieces: readonly number[] | null = null;

  /** @returns the datagrams that end here; noise gives none, or one whose signature is wrong. */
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
      } else if (this.#bytes.length <= LONGEST) {
        this.#bytes.push(this.#isEscaped ? byte ^ TURNED : byte);
        this.#isEscaped = false;
      }
    }
    return found;
  }

  /** A frame has ended. Null: no datagram has. */
  #end([mark = 0, ...packed]: readonly number[]): Uint8Array | null {
    if ((mark & ~PLACE) !== FORM) return null;
    const place = mark & PLACE;
    if (place === 0) return unpack(packed);
    const before = place === BEGIN ? [] : this.#pieces;
    const isGood = before !== null && before.length <= LONGEST;
    const pieces = isGood ? [...before, ...packed] : null;
    this.#pieces = place === END ? null : pieces;
    return place === END && pieces !== null ? unpack(pieces) : null;
  }
}

/** Null: it is none. */
function unpack(packed: readonly number[]): Uint8Array | null {
  if (packed.length === 0 || packed.length > LONGEST) return null;
  try {
    // With a place of this size nothing longer is unpacked.
    return inflateSync(Uint8Array.from(packed), {
      dictionary: WORDS,
      out: new Uint8Array(LONGEST),
    });
  } catch {
    return null;
  }
}
