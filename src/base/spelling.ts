/** Suggests a correction ("did you mean …?") for a mistyped word. */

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
  return long.length - short.length > tolerance ? Infinity : editDistance(asked, candidate);
}

/**
 * Counts insertions, deletions, substitutions and adjacent transpositions (optimal string alignment
 * distance).
 */
export function editDistance(one: string, other: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: other.length + 1 }, (_, column) => column);
  for (let row = 1; row <= one.length; row++) {
    const current = [row];
    for (let column = 1; column <= other.length; column++) {
      const same = one[row - 1] === other[column - 1];
      const swapped = row > 1 && column > 1 && one[row - 1] === other[column - 2] &&
        one[row - 2] === other[column - 1];
      current[column] = Math.min(
        (last[column] ?? 0) + 1,
        (current[column - 1] ?? 0) + 1,
        (last[column - 1] ?? 0) + (same ? 0 : 1),
        swapped ? (beforeLast[column - 2] ?? 0) + 1 : Infinity,
      );
    }
    beforeLast = last;
    last = current;
  }
  return last[other.length] ?? 0;
}
