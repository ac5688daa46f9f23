import { until } from "../../src/cli/demo/lab/until.ts";

/** The timeout is long because the machine may be busy. Only a failing test waits for all of it. */
const TIMEOUT = 30_000;
const POLL_INTERVAL = 10;

/**
 * Polls until the condition is true. The timeout error quotes `what`, which defaults to the
 * condition's source code.
 */
export async function eventually(
  condition: () => boolean | Promise<boolean>,
  what: string = String(condition),
): Promise<void> {
  await until(what, TIMEOUT, condition, undefined, POLL_INTERVAL);
}
