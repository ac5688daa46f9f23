/** The HTTP statuses that a generated health check accepts. */
import type { HealthCheck } from "../../model/mod.ts";
import { PAGE_ERRORS } from "../../views/status/mod.ts";

const SUCCESSES: readonly number[] = [200, 204, 301, 302, 303, 307, 308];

/** Every generated check accepts a login prompt, because a missing site asks for no password. */
export const UNAUTHORIZED = 401;

/** The value of `status` for a check that also accepts these statuses. */
export const statusesWith = (others: readonly number[]): readonly number[] => [
  ...SUCCESSES,
  ...others,
];

/** The inverse of `statusesWith`. */
export const withoutSuccesses = (statuses: readonly number[]): readonly number[] =>
  statuses.filter((one) => !SUCCESSES.includes(one));

/** The statuses that a new check accepts besides the usual successes, if hb has seen these. */
export const acceptedAfter = (seen: readonly number[]): readonly number[] =>
  withoutSuccesses([...new Set([UNAUTHORIZED, ...seen])]);

/** True for the list that hb writes if it has not seen the page. */
export const acceptsMissingPage = (check: HealthCheck | undefined): boolean =>
  check?.status?.join() === statusesWith(PAGE_ERRORS).join();
