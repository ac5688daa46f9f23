/** A message of Heartbeat 3: named fields in a fixed order. */

/**
 * The type of a value (cluster-glue, cl_msg.h). Heartbeat itself sends 0 and 1 to other nodes.
 * Other types are kept as they are.
 */
export const FIELD_TYPES = {
  string: 0,
  binary: 1,
  struct: 2,
  list: 3,
  compressed: 4,
  uncompressed: 5,
} as const;

export type FieldType = typeof FIELD_TYPES[keyof typeof FIELD_TYPES];

export interface MessageField {
  readonly name: string;
  readonly type: FieldType;
  /** Latin-1, one character per byte, because a value may be binary. */
  readonly value: string;
}

export type HeartbeatMessage = readonly MessageField[];

/** A limit on the fields of a message, above the number that any real message has. */
export const MAX_FIELDS = 100;

/** Returns the value of a field, or null if the message has no such field. */
export const fieldValue = (message: HeartbeatMessage, name: string): string | null =>
  message.find((field) => field.name === name)?.value ?? null;

/** Parses a hexadecimal field, the usual form of numbers. Null if it is missing or invalid. */
export function hexField(message: HeartbeatMessage, name: string): number | null {
  const text = fieldValue(message, name);
  return text !== null && /^[0-9a-f]{1,12}$/i.test(text) ? parseInt(text, 16) : null;
}

/**
 * Parses a decimal field, such as `firstseq` of a retransmission request. Null if missing or
 * invalid.
 */
export function decimalField(message: HeartbeatMessage, name: string): number | null {
  const text = fieldValue(message, name);
  return text !== null && /^[0-9]{1,12}$/.test(text) ? Number(text) : null;
}

/** Builds a message of string fields, omitting those whose value is null. */
export const buildHeartbeatMessage = (
  values: Readonly<Record<string, string | null>>,
): HeartbeatMessage =>
  Object.entries(values).flatMap(([name, value]) =>
    value === null ? [] : [{ name, type: FIELD_TYPES.string, value }]
  );
