/** Conventions for calls by resource agents, shared by the daemon and `hb tool`. */
import { Exit } from "./tool.ts";

/** Appended to a control path, it marks the request as an agent's. */
export const AGENT_QUERY = "?agent";

/** `hb tool` reports a refused call here, so that the daemon logs it. */
export const REFUSAL_PATH = "/tool/refused";

/** "No such object" is the normal answer to a query for an attribute that is not set. */
export const isRefusal = (status: number, errors: readonly string[]): boolean =>
  status !== Exit.ok && status !== Exit.noSuch && errors.length > 0;
