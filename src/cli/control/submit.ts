/** Submits a request, and repeats it while the daemon postpones it. */
import type { Result } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import { AGENT_CALL_QUERY_STRING } from "../../views/status/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { type CommandFailure, postToDaemon } from "../daemon_client.ts";
import type { CliIo } from "../io.ts";

export const DEFAULT_TIMEOUT_SECONDS = 60;

/** Each attempt makes every node repeat its readiness checks. */
const PAUSE: Millis = 1000;

export async function submit(
  { what, path, body }: { readonly what: string; readonly path: string; readonly body: unknown },
  given: ParsedArgs,
  io: CliIo,
  timeout: Millis = DEFAULT_TIMEOUT_SECONDS * 1000,
): Promise<Result<null, CommandFailure>> {
  // An agent must not wait, because the successor may be waiting for that agent's operation.
  if (io.environment("OCF_RESOURCE_INSTANCE")) {
    return await postToDaemon(what, path + AGENT_CALL_QUERY_STRING, body, given, io);
  }
  const end = io.now() + timeout;
  let shown: string | undefined;
  for (;;) {
    const answer = await postToDaemon(what, path, body, given, io);
    const waitsFor = answer.ok ? undefined : answer.problem.waitsFor;
    if (waitsFor === undefined || io.now() + PAUSE >= end) return answer;
    if (waitsFor !== shown) io.printError(`Command postponed: ${waitsFor}`);
    shown = waitsFor;
    await io.pause(PAUSE);
  }
}
