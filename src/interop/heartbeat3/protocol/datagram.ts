/**
 * Encodes and decodes a message as one datagram, in the three formats that Heartbeat 3.0.6 reads.
 *
 *     netstring   ###\n LEN:(TYPE)name=value, … %%%\n LEN:KEY MAC,
 *     classic     netstring plus a final, unchecked `auth` field; sent with `msgfmt classic`
 *     text        >>>\n name=value\n … auth=KEY MAC\n <<<\n          older versions
 *
 * Invariants: decoding and encoding in the same format reproduces the bytes. Any input yields a
 * message or a reason for rejection, in linear time.
 */
import { Buffer } from "node:buffer";
import { ok, refuse, type Result } from "../../../base/mod.ts";
import {
  type ParsedAuthkeysFile,
  type SignatureCheckResult,
  signWithAuthkeys,
  verifyWithAuthkeys,
} from "./authentication.ts";
import {
  HEARTBEAT_FIELD_TYPE_CODES,
  type HeartbeatFieldTypeCode,
  type HeartbeatMessage,
  type HeartbeatMessageField,
} from "./message.ts";
import { MAX_HEARTBEAT_MESSAGE_FIELDS } from "./message.ts";

export type Heartbeat3DatagramFormat = "netstring" | "classic" | "text";

export interface DecodedHeartbeat3Datagram {
  readonly message: HeartbeatMessage;
  readonly form: Heartbeat3DatagramFormat;
}

/** The reason for rejecting a datagram. Rejected datagrams are counted under this name. */
export type DatagramRejectReason = "malformed" | Exclude<SignatureCheckResult, "good">;

const AUTH = "auth";

export function encodeHeartbeat3Datagram(
  message: HeartbeatMessage,
  form: Heartbeat3DatagramFormat,
  keys: ParsedAuthkeysFile,
): Uint8Array {
  const lines = message.map(lineOf).join("");
  const auth: HeartbeatMessageField = {
    name: AUTH,
    type: HEARTBEAT_FIELD_TYPE_CODES.string,
    value: signWithAuthkeys(lines, keys),
  };
  if (form === "text") return bytesOf(`>>>\n${lines}${lineOf(auth)}<<<\n`);
  const fields = form === "classic" ? [...message, auth] : message;
  const text = `###\n${fields.map(netstringField).join("")}%%%\n`;
  return bytesOf(text + netstring(signWithAuthkeys(text, keys)));
}

/** Decodes a datagram, and rejects it unless its signature is valid. */
export function decodeHeartbeat3Datagram(
  bytes: Uint8Array,
  keys: ParsedAuthkeysFile,
): Result<DecodedHeartbeat3Datagram, DatagramRejectReason> {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
  return text.startsWith(">>>\n") ? readText(text, keys) : readNetstrings(text, keys);
}

function readNetstrings(
  text: string,
  keys: ParsedAuthkeysFile,
): Result<DecodedHeartbeat3Datagram, DatagramRejectReason> {
  if (!text.startsWith("###\n")) return refuse("malformed");
  const fields: HeartbeatMessageField[] = [];
  let at = 4;
  while (!text.startsWith("%%%\n", at)) {
    const read = netstringAt(text, at);
    const field = read === null ? null : fieldOf(read.content);
    if (read === null || field === null || fields.length === MAX_HEARTBEAT_MESSAGE_FIELDS) {
      return refuse("malformed");
    }
    fields.push(field);
    at = read.end;
  }
  const signed = text.slice(0, at + 4);
  const trailer = netstringAt(text, signed.length);
  // Some versions end the datagram with a NUL.
  if (trailer === null || text.slice(trailer.end).replace("\0", "") !== "") {
    return refuse("malformed");
  }
  const authenticity = verifyWithAuthkeys(signed, trailer.content, keys);
  if (authenticity !== "good") return refuse(authenticity);
  const isClassic = fields.at(-1)?.name === AUTH;
  return ok({
    message: isClassic ? fields.slice(0, -1) : fields,
    form: isClassic ? "classic" : "netstring",
  });
}

function readText(
  text: string,
  keys: ParsedAuthkeysFile,
): Result<DecodedHeartbeat3Datagram, DatagramRejectReason> {
  const [, lines, signature] = /^>>>\n(.*\n)auth=([^\n]*)\n<<<\n\0?$/s.exec(text) ?? [];
  if (lines === undefined || signature === undefined) return refuse("malformed");
  const authenticity = verifyWithAuthkeys(lines, signature, keys);
  if (authenticity !== "good") return refuse(authenticity);
  const written = lines.slice(0, -1).split("\n");
  const fields = written.length > MAX_HEARTBEAT_MESSAGE_FIELDS
    ? []
    : written.flatMap((line) => parseFieldLine(line) ?? []);
  return fields.length === written.length
    ? ok({ message: fields, form: "text" })
    : refuse("malformed");
}

/** The maximum number of digits in a netstring's length, enough for any UDP datagram. */
const LENGTH_DIGITS = 5;

function netstringAt(text: string, at: number): { content: string; end: number } | null {
  const colon = text.slice(at, at + LENGTH_DIGITS + 1).indexOf(":");
  const digits = text.slice(at, at + Math.max(colon, 0));
  if (!/^\d+$/.test(digits)) return null;
  const start = at + colon + 1;
  const end = start + Number(digits);
  return text[end] === "," ? { content: text.slice(start, end), end: end + 1 } : null;
}

const netstring = (content: string): string => `${content.length}:${content},`;

const netstringField = ({ name, type, value }: HeartbeatMessageField): string =>
  netstring(`(${type})${name}=${value}`);

function fieldOf(content: string): HeartbeatMessageField | null {
  const [head, type, name] = /^\(([0-5])\)([^=]+)=/.exec(content) ?? [];
  return head === undefined || name === undefined
    ? null
    : { name, type: Number(type) as HeartbeatFieldTypeCode, value: content.slice(head.length) };
}

/** Formats a field as a line of the text format. Non-string values get a type prefix and base64. */
const lineOf = ({ name, type, value }: HeartbeatMessageField): string =>
  type === HEARTBEAT_FIELD_TYPE_CODES.string
    ? `${name}=${value}\n`
    : `(${type})${name}=${btoa(value)}\n`;

function parseFieldLine(line: string): HeartbeatMessageField | null {
  const [, type = "0", name, value] = /^(?:\(([0-5])\))?([^=(]+)=(.*)$/.exec(line) ?? [];
  if (name === undefined || value === undefined) return null;
  const known = Number(type) as HeartbeatFieldTypeCode;
  if (known === HEARTBEAT_FIELD_TYPE_CODES.string) return { name, type: known, value };
  return /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(value)
    ? { name, type: known, value: atob(value) }
    : null;
}

const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, "latin1"));
