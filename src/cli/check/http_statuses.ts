/** The HTTP statuses that a generated health check accepts. */
import { shellCommand } from "../../base/mod.ts";
import { formatTomlValue } from "../../config/mod.ts";
import type { HealthCheck } from "../../model/mod.ts";

const SUCCESSES: readonly number[] = [200, 204, 301, 302, 303, 307, 308];

/** A working server may answer with these, for a login prompt or a site without a home page. */
export const PAGE_ERRORS: readonly number[] = [401, 403, 404];

/** The value of `status` for a check that also accepts these errors. */
export const statusesWith = (errors: readonly number[]): readonly number[] => [
  ...SUCCESSES,
  ...errors,
];

/** True for the list that hb writes if it has not seen the page. */
export const acceptsMissingPage = (check: HealthCheck | undefined): boolean =>
  check?.status?.join() === statusesWith(PAGE_ERRORS).join();

export const commandToAccept = (resource: string, errors: readonly number[]): string =>
  shellCommand([
    "hb",
    "set",
    `resource.${resource}.check.status`,
    formatTomlValue(statusesWith(errors)).replaceAll(" ", ""),
  ]);
