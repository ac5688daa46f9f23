/**
 * The intended differences from the last release. A new release empties these lists. In the first
 * two, an entry that no longer matches fails the test.
 */
import type { IntendedDifference } from "../plans/differences.ts";
import type { AcceptedDifference } from "./differences.ts";

export const ACCEPTED: readonly AcceptedDifference[] = [];

export const ACCEPTED_IN_GUIDE: readonly AcceptedDifference[] = [];

export const ACCEPTED_IN_PLANS: readonly IntendedDifference[] = [];
