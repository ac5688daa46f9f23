/** A message of Heartbeat 3: named fields in a fixed order. */

/**
 * The type codes of a message field's value (source: cluster-glue, cl_msg.h). Heartbeat itself
 * sends only `string` and `binary` to other nodes; hb does not decode the other types.
 */
export const HEARTBEAT_FIELD_TYPE_CODES = {
  string: 0,
  binary: 1,
  struct: 2,
  list: 3,
  compressed: 4,
  uncompressed: 5,
} as const;

export type HeartbeatFieldTypeCode =
  typeof HEARTBEAT_FIELD_TYPE_CODES[keyof typeof HEARTBEAT_FIELD_TYPE_CODES];

export interface HeartbeatMessageField {
  readonly name: string;
  readonly type: HeartbeatFieldTypeCode;
  /**
   * The field's value. It may be binary, so it is stored as Latin-1 with one character per byte.
   */
  readonly value: string;
}

export type HeartbeatMessage = readonly HeartbeatMessageField[];

/** The maximum number of fields in a received message. No real Heartbeat message has this many. */
export const MAX_HEARTBEAT_MESSAGE_FIELDS = 100;

/** Returns the value of a field, or null if the message has no such field. */
export const heartbeatMessageFieldValue = (
  message: HeartbeatMessage,
  name: string,
): string | null => message.find((field) => field.name === name)?.value ?? null;

/**
 * Parses a hexadecimal field; Heartbeat sends most numbers in hexadecimal. Returns null if the
 * field is missing or invalid.
 */
export function parseHexField(message: HeartbeatMessage, name: string): number | null {
  const text = heartbeatMessageFieldValue(message, name);
  return text !== null && /^[0-9a-f]{1,12}$/i.test(text) ? parseInt(text, 16) : null;
}

/**
 * Parses a decimal field, such as `firstseq` of a retransmission request. Null if missing or
 * invalid.
 */
export function parseDecimalField(message: HeartbeatMessage, name: string): number | null {
  const text = heartbeatMessageFieldValue(message, name);
  return text !== null && /^[0-9]{1,12}$/.test(text) ? Number(text) : null;
}

/** Builds a message of string fields, omitting those whose value is null. */
export const buildHeartbeatMessage = (
  values: Readonly<Record<string, string | null>>,
): HeartbeatMessage =>
  Object.entries(values).flatMap(([name, value]) =>
    value === null ? [] : [{ name, type: HEARTBEAT_FIELD_TYPE_CODES.string, value }]
  );
