/**
 * Keeps a node from being fenced for a PostgreSQL server that its agent cannot stop.
 *
 * The agent validates its parameters before every action. If the volume is missing or read-only, or
 * a parameter is wrong, its stop fails or never ends, and does not signal the server.
 *
 * Invariant: such a stop counts as done only if the kernel shows no process of the server.
 */
import { OCF, type RawAgentRunResult } from "../../../engine/executor/mod.ts";
import type { Millis } from "../../../model/mod.ts";
import type { RunAgent } from "../../agent/run_agent.ts";
import { inspectDuring } from "./pgsql_processes.ts";

/** Without a server, a working agent only has some attributes to set. */
const GRACE: Millis = 10_000;

export interface StopHost {
  readonly isAbsent: () => Promise<boolean>;
  /** Requests a fast shutdown. A server that the agent is stopping ignores that. */
  readonly shutDown: () => Promise<unknown>;
  readonly warn: () => void;
}

export async function stopUnlessAbsent(
  run: RunAgent,
  { isAbsent, shutDown, warn }: StopHost,
  grace: Millis = GRACE,
): Promise<RawAgentRunResult> {
  const patience = new AbortController();
  let wasAbsent = false;
  const outcome = await inspectDuring(run({ signal: patience.signal }), async () => {
    const isGone = await isAbsent();
    if (isGone && wasAbsent) patience.abort();
    if (!isGone) await shutDown();
    wasAbsent = isGone;
  }, grace / 2);
  const hasFailed = outcome.kind === "timedOut" ||
    (outcome.kind === "exited" && outcome.status !== OCF.success);
  if (!hasFailed || !await isAbsent()) return outcome;
  warn();
  return { kind: "exited", status: OCF.success, output: "", notes: [] };
}
