/** The DNS queries of health checks (RFC 1035, 4.1). */

export interface DnsQuestion {
  readonly name: string;
  readonly type: number;
  readonly class: number;
  readonly isRecursive?: true;
}

const [A, SOA, TXT, IN, CH] = [1, 6, 16, 1, 3];

/**
 * A server answers or refuses one of these by itself, so they need no zone and no other server. BIND
 * answers only three queries a second in the class CH, and dnsmasq may forward one in the class IN.
 */
export const LOCAL_QUESTIONS: readonly [DnsQuestion, DnsQuestion] = [
  { name: "localhost", type: A, class: IN },
  { name: "version.bind", type: TXT, class: CH },
];

/** A client's question for the address of `name`. */
export const lookupOf = (name: string): DnsQuestion => ({
  name,
  type: A,
  class: IN,
  isRecursive: true,
});

/** Only the root is recursive, because a private zone's name must not leave the host. */
export const soaOf = (zone: string): DnsQuestion => (
  { name: zone, type: SOA, class: IN, ...zone === "" && { isRecursive: true } }
);

export function dnsQuery(id: number, question: DnsQuestion): Uint8Array<ArrayBuffer> {
  const header = [id >> 8, id & 0xff, question.isRecursive ? 1 : 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
  const labels = question.name.split(".").filter((label) => label !== "")
    .flatMap((label) => [label.length, ...new TextEncoder().encode(label)]);
  return Uint8Array.of(...header, ...labels, 0, 0, question.type, 0, question.class);
}

const CODES = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"] as const;

/** Returns the response code, or null if `packet` is not the response to that query. */
export function dnsResponseCode(packet: ArrayLike<number>, id: number): string | null {
  const [high, low, flags = 0, code = 0] = Array.from(packet);
  const isResponse = packet.length >= 12 && high === id >> 8 && low === (id & 0xff) && flags > 127;
  return isResponse ? CODES[code & 15] ?? `code ${code & 15}` : null;
}

/** Returns the serial, or null unless the response's first answer is an SOA record. */
export function soaSerial(packet: Uint8Array): number | null {
  const view = new DataView(packet.buffer, packet.byteOffset, packet.length);
  const skipName = (start: number): number => {
    let at = start;
    while (packet[at] && packet[at]! < 0xc0) at += packet[at]! + 1;
    return at + (packet[at] ? 2 : 1);
  };
  const type = skipName(skipName(12) + 4);
  const serial = skipName(skipName(type + 10));
  return serial + 4 <= packet.length && view.getUint16(6) > 0 && view.getUint16(type) === SOA
    ? view.getUint32(serial)
    : null;
}
