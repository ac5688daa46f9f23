import { until } from "../../src/cli/demo/lab/until.ts";

/** The timeout is long because the machine may be busy. Only a failing test waits for all of it. */
const TIMEOUT = 30_000;

/**
 * Polls until the condition is true. The timeout error quotes `what`, which defaults to the
 * condition's source code, and the result of `diagnose`.
 */
export async function eventually(
  condition: () => boolean | Promise<boolean>,
  what: string = String(condition),
  diagnose?: () => string | Promise<string>,
): Promise<void> {
  await until(what, TIMEOUT, condition, diagnose);
}

/** Polls a log or a command's output until it matches. */
export const eventuallyMatches = (
  read: () => string | Promise<string>,
  pattern: RegExp,
): Promise<void> =>
  eventually(async () => pattern.test(await read()), `the text matches ${pattern}`, read);
