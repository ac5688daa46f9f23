import { until } from "../../src/cli/demo/lab/until.ts";

/** The limit is generous because it only ends a failing test, and the machine may be busy. */
const TIMEOUT = 30_000;
const POLL_INTERVAL = 10;

/** Polls until the condition is true. A timeout quotes `what`, or else the condition's source. */
export async function eventually(
  condition: () => boolean | Promise<boolean>,
  what: string = String(condition),
): Promise<void> {
  await until(what, TIMEOUT, condition, undefined, POLL_INTERVAL);
}
