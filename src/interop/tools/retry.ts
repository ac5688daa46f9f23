/** Lets a tool wait for the cluster, up to its --timeout. */
import type { Millis } from "../../model/mod.ts";
import { lastValueOfToolOption, type Options } from "./options.ts";
import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  requestRerunOutsideDaemon,
  ToolExitStatus,
} from "./tool.ts";

/** The default timeout of cibadmin and crmadmin. */
const DEFAULT_TIMEOUT: Millis = 30_000;
const PAUSE: Millis = 200;

/**
 * One attempt of a retried request. Returns the tool's result, or a string that explains why
 * another attempt is needed.
 */
type Attempt = (elapsed: Millis) => Promise<ImitatedToolOutcome | string>;

/**
 * Repeats `attempt` until it returns an outcome or --timeout expires. A running attempt is not
 * interrupted, so the call can outlast the timeout.
 */
export async function retryUntilTimeout(
  options: Options,
  call: ImitatedToolInvocation,
  attempt: Attempt,
): Promise<ImitatedToolOutcome> {
  const { clock } = call;
  if (clock === undefined) return requestRerunOutsideDaemon(call);
  const given = lastValueOfToolOption(options, "timeout") ?? "0";
  if (!/^[\dP]/.test(given)) {
    return printErrorAndReturnExitStatus(call, ToolExitStatus.usage, `Invalid timeout: ${given}`);
  }
  const timeout = (await import("../cib/mod.ts")).readCibInterval(given) || DEFAULT_TIMEOUT;
  const start = clock.now();
  for (;;) {
    const outcome = await attempt(clock.now() - start);
    if (typeof outcome !== "string") return outcome;
    if (clock.now() - start >= timeout) {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.timeout, `Timed out: ${outcome}`);
    }
    await clock.pause(PAUSE);
  }
}
