/** The entry points of the programs that the demo lab runs as child processes, by name. */
import { HELPER_NAME_ENV_VARIABLE } from "./child_process.ts";
import { runHttpPollerProcess } from "./probe.ts";
import { runPortForwarder } from "./relay.ts";
import { runSlowRequestProcess } from "./slow_request.ts";
import { runWebServer } from "./web_service.ts";

const PARTS: Readonly<Record<string, () => Promise<void>>> = {
  probe: runHttpPollerProcess,
  relay: runPortForwarder,
  slow: runSlowRequestProcess,
  web: runWebServer,
};

/**
 * Runs the demo lab's child program that an environment
 * variable names. Returns false if the variable names none.
 */
export async function runLabChildProgram(): Promise<boolean> {
  const play = PARTS[Deno.env.get(HELPER_NAME_ENV_VARIABLE) ?? ""];
  if (play === undefined) return false;
  await play();
  return true;
}
