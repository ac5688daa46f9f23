/** Suggests a correction ("did you mean …?") for a mistyped word. */
// @ts-types="./std/edit_distance.d.ts"
import editDistance from "damerau-levenshtein";

/** Returns a suffix such as `; did you mean "deadtime"?`, or "" if no candidate is similar. */
export function formatSpellingSuggestion(word: string, candidates: readonly string[]): string {
  const near = findClosestSpelling(word, candidates);
  return near === null ? "" : `; did you mean "${near}"?`;
}

/** The length of the longest word for which a spelling correction is suggested. */
const MAX_WORD = 200;

/** Returns the candidate that was probably meant, or null if none is similar. */
export function findClosestSpelling(word: string, candidates: readonly string[]): string | null {
  if (word.length > MAX_WORD) return null;
  const asked = normal(word);
  const tolerance = Math.floor(asked.length / 3);
  const ranked = candidates
    .map((candidate) => ({ candidate, distance: distanceTo(asked, normal(candidate), tolerance) }))
    .filter(({ distance }) => distance <= tolerance)
    .toSorted((one, other) => one.distance - other.distance);
  return ranked[0]?.candidate ?? null;
}

/** Normalizes a word for comparison, ignoring case, `-`, `_` and spaces. */
const normal = (word: string): string => word.toLowerCase().replaceAll(/[-_ ]/g, "");

/**
 * Returns the edit distance between a typed word and a candidate. If one contains the other and
 * both have four or more letters, the distance is at most 1, so that `failback` matches
 * `auto_failback`.
 */
function distanceTo(asked: string, candidate: string, tolerance: number): number {
  const [short, long] = asked.length < candidate.length ? [asked, candidate] : [candidate, asked];
  if (short.length >= 4 && long.includes(short)) return Math.min(1, long.length - short.length);
  // The edit distance is expensive, so skip it if the lengths alone exceed the tolerance.
  return long.length - short.length > tolerance ? Infinity : editDistance(asked, candidate).steps;
}
