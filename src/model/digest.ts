/** Digests by which nodes notice whether they have read the same text. */
import { type ResourceId, stripNumber } from "./names.ts";

/** Stands between the digests of one text under several keys. */
export const DIGEST_JOINT = ".";

/**
 * Whether two nodes' digests are of the same text. A node tells one for each of its keys, and while keys
 * change two nodes may have only one key in common.
 */
export function sameDigest(one: string, other: string): boolean {
  if (one === other) return true;
  const parts = one.split(DIGEST_JOINT);
  return other.split(DIGEST_JOINT).some((part) => parts.includes(part));
}

/**
 * The possible new names of a reported resource that is no longer configured.
 * @param definitions the digest of each configured resource.
 */
export const successorsOf = (
  id: string,
  digest: string | null | undefined,
  definitions: Readonly<Record<string, string>>,
): readonly ResourceId[] =>
  !digest || Object.hasOwn(definitions, stripNumber(id))
    ? []
    : Object.entries(definitions).flatMap(([name, other]) =>
      sameDigest(other, digest) ? name as ResourceId : []
    );
