/** The shared cluster keys, and the parsing of the keys file. */
import { withoutBom } from "../../base/mod.ts";

export interface ClusterKey {
  /**
   * The key's ID: 1 to 32 characters from `A-Z a-z 0-9 . _ -`. It distinguishes the keys during a
   * key rotation.
   */
  readonly id: string;
  readonly secret: Uint8Array;
}

/**
 * At least one key. The first signs this node's messages; messages signed by any of them are
 * accepted.
 */
export type ClusterKeys = readonly [ClusterKey, ...ClusterKey[]];

/** Splits a keys file into lines, ignoring a byte order mark. */
export const splitKeysFileIntoLines = (text: string): readonly string[] =>
  withoutBom(text).split(/\r?\n/);

/** Splits a line into its fields, ID and SECRET. An empty line or a comment has none. */
export const splitKeyLineIntoFields = (line: string): readonly string[] =>
  line.replace(/#.*/, "").trim().split(/\s+/).filter((word) => word !== "");

/** Decodes a key's secret from a string with an even number of hexadecimal digits. */
export const decodeHexSecret = (digits: string): Uint8Array =>
  Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));

/** Returns the first key of a valid keys file, or null if it has none. */
export function firstClusterKey(text: string): ClusterKey | null {
  const [id, secret] =
    splitKeysFileIntoLines(text).map(splitKeyLineIntoFields).find(({ length }) => length > 0) ?? [];
  return id === undefined || secret === undefined ? null : { id, secret: decodeHexSecret(secret) };
}
