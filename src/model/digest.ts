/** Digests that let nodes detect whether they have the same configuration. */
import { type ResourceId, stripInstanceSuffix } from "./names.ts";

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

/**
 * Finds the possible new names of a resource that may have been renamed. Returns the configured
 * resources whose configuration has the same digest as that of the old resource `id`. Returns an
 * empty list if `id` is still configured.
 *
 * @param definitions maps the name of each configured resource to its digest.
 */
export const candidateIdsOfRenamedResource = (
  id: string,
  digest: string | null | undefined,
  definitions: Readonly<Record<string, string>>,
): readonly ResourceId[] =>
  !digest || Object.hasOwn(definitions, stripInstanceSuffix(id))
    ? []
    : Object.entries(definitions).flatMap(([name, other]) =>
      digestListsOverlap(other, digest) ? name as ResourceId : []
    );
