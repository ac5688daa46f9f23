/** Digests that let nodes detect whether they have the same configuration. */

/** The separator in a list of digests of the same text, one for each cluster key. */
export const DIGEST_LIST_SEPARATOR = ".";

/**
 * True if two lists of digests share a digest, which means that they were computed from the same
 * text. Each list has one digest per cluster key. During a key rotation, two nodes may have only
 * one key in common.
 */
export function digestListsOverlap(one: string, other: string): boolean {
  if (one === other) return true;
  const parts = one.split(DIGEST_LIST_SEPARATOR);
  return other.split(DIGEST_LIST_SEPARATOR).some((part) => parts.includes(part));
}
