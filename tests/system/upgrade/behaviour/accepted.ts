/**
 * The intended differences from the last release. An entry that no longer matches fails the test,
 * so a new release empties this list.
 */
import type { AcceptedDifference } from "./differences.ts";

export const ACCEPTED: readonly AcceptedDifference[] = [];

export const ACCEPTED_IN_GUIDE: readonly AcceptedDifference[] = [];
