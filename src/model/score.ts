/** A Pacemaker score. INFINITY is 1,000,000, and -INFINITY overrides all other scores. */

export type Score = number;

/** The score that stands for infinity. Source: Pacemaker Explained, "Scores". */
export const INFINITY: Score = 1_000_000;

/**
 * Adds two scores. If either is -INFINITY, the sum is -INFINITY. Otherwise, if either is INFINITY,
 * the sum is INFINITY.
 */
export function addScores(one: Score, other: Score): Score {
  if (one <= -INFINITY || other <= -INFINITY) return -INFINITY;
  if (one >= INFINITY || other >= INFINITY) return INFINITY;
  return Math.max(-INFINITY, Math.min(INFINITY, one + other));
}

/** Formats a score as `INFINITY`, `-INFINITY` or a number. */
export function formatScore(score: Score): string {
  if (score >= INFINITY) return "INFINITY";
  if (score <= -INFINITY) return "-INFINITY";
  return String(score);
}
