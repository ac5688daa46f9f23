/**
 * Resource agents call tools such as crm_attribute, which `hb tool` imitates. This file defines how
 * the tool identifies such calls, and their failures, to the daemon.
 */
import { ToolExitStatus } from "./tool.ts";

/**
 * The URL path on the control socket for reporting failed tool calls. If a resource agent's call to
 * `hb tool` fails, the tool reports the failure here and the daemon logs it.
 */
export const FAILED_TOOL_CALL_URL_PATH = "/tool/refused";

/**
 * Returns true if a tool call failed with an error message. "No such object" does not count,
 * because it is the normal answer to a query for an unset attribute.
 */
export const didToolCallFailWithMessage = (status: number, errors: readonly string[]): boolean =>
  status !== ToolExitStatus.ok && status !== ToolExitStatus.noSuch && errors.length > 0;
