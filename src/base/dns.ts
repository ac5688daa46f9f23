/**
 * The DNS query of health checks (RFC 1035, 4.1). It asks for version.bind in the class CH, which a
 * server answers or refuses by itself. It thus needs no zone, and no other server.
 */

const ascii = (text: string): readonly number[] => [...text].map((one) => one.charCodeAt(0));

/** No flags, one question, and no records. */
const HEADER: readonly number[] = [0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
/** The type TXT is 16, and the class CH is 3. */
const QUESTION: readonly number[] = [7, ...ascii("version"), 4, ...ascii("bind"), 0, 0, 16, 0, 3];

export const dnsQuery = (id: number): Uint8Array<ArrayBuffer> =>
  Uint8Array.of(id >> 8, id & 0xff, ...HEADER, ...QUESTION);

const CODES = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"] as const;

/** Returns the response code, or null if `packet` is not the response to that query. */
export function dnsResponseCode(packet: ArrayLike<number>, id: number): string | null {
  const [high, low, flags = 0, code = 0] = Array.from(packet);
  const isResponse = packet.length >= 12 && high === id >> 8 && low === (id & 0xff) && flags > 127;
  return isResponse ? CODES[code & 15] ?? `code ${code & 15}` : null;
}
