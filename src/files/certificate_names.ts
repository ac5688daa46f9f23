/** Reads the names for which a certificate is valid. */
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";

const FIRST_CERTIFICATE = /-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----/;
/** The identifier of subjectAltName in DER, and the tags of its names. Source: RFC 5280, 4.2.1.6. */
const ALT_NAMES = Buffer.from("0603551d11", "hex");
const [OCTET_STRING, DNS_NAME, IP_ADDRESS] = [0x04, 0x82, 0x87];

interface Certificate {
  readonly names: ReadonlySet<string>;
  readonly isSelfSigned: boolean;
}

/**
 * True if each file begins with a certificate that has names, and no name suits both. A self-signed
 * one beside an issued one does not count, because it may be a placeholder for that one.
 */
export function areForDifferentHosts(one: string, other: string): boolean {
  const [ours, theirs] = [parse(one), parse(other)];
  const suits = ({ names }: Certificate, name: string): boolean =>
    names.has(name) || names.has(name.replace(/^[^.]*/, "*"));
  return ours !== null && theirs !== null && ours.isSelfSigned === theirs.isSelfSigned &&
    !ours.names.values().some((name) => suits(theirs, name)) &&
    !theirs.names.values().some((name) => suits(ours, name));
}

/** True if the file begins with a certificate for this host's name, in any domain, and for no site. */
export function isOnlyForHost(text: string, hostname: string): boolean {
  const labelOf = (name: string): string => name.replace(/\..*/, "").toLowerCase();
  const own = labelOf(hostname);
  // Parsing is slow, and a server may have thousands of certificates.
  const der = Buffer.from(FIRST_CERTIFICATE.exec(text)?.[1] ?? "", "base64");
  if (!der.toString("latin1").toLowerCase().includes(own)) return false;
  const labels = [...parse(text)?.names ?? []].filter((name) => !/^[\d.]+$/.test(name)).map(
    labelOf,
  );
  return labels.includes(own) && labels.every((label) => label === own || label === "localhost");
}

/** Returns null unless the text has a certificate with a name. */
function parse(text: string): Certificate | null {
  const [pem = "", base64 = ""] = FIRST_CERTIFICATE.exec(text) ?? [];
  try {
    const { subject, issuer } = new X509Certificate(pem);
    const all = [
      ...subject.match(/(?<=^CN=).+/gm) ?? [],
      ...altNamesOf(Buffer.from(base64, "base64")),
    ];
    const names = new Set(all.map((name) => name.toLowerCase()));
    return names.size === 0 ? null : { names, isSelfSigned: subject === issuer };
  } catch {
    return null;
  }
}

/** The X509Certificate of Deno 2.4.2 has no `subjectAltName`. */
function altNamesOf(der: Buffer): readonly string[] {
  const at = der.indexOf(ALT_NAMES);
  if (at < 0) return [];
  const value = elementsOf(der.subarray(at)).find(({ tag }) => tag === OCTET_STRING);
  const [list] = value === undefined ? [] : elementsOf(value.body);
  return [...list === undefined ? [] : elementsOf(list.body)].flatMap(({ tag, body }) =>
    tag === DNS_NAME ? body.toString("latin1") : tag === IP_ADDRESS ? body.join(".") : []
  );
}

/** Splits DER into its consecutive elements. A length above 127 is preceded by its own size. */
function* elementsOf(der: Buffer): Generator<{ readonly tag: number; readonly body: Buffer }> {
  for (let at = 0; at < der.length;) {
    const [tag, first] = [der.readUInt8(at), der.readUInt8(at + 1)];
    const size = first < 0x80 ? 0 : first - 0x80;
    const start = at + 2 + size;
    at = start + (size === 0 ? first : der.readUIntBE(at + 2, size));
    yield { tag, body: der.subarray(start, at) };
  }
}
