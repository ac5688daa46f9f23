/** Runs the child process that `format.ts` describes. */
import { CHILD_PROCESS_BASE_ENV } from "../../../../host/facts/host.ts";
import { runProgram, type RunProgramOptions } from "../../../../host/process/program.ts";
import { ownCommand } from "../../../../host/system/own_process.ts";
import { DISK_USERS_OPTION, type Millis, parseJson } from "../../../../model/mod.ts";
import { ANSWER, type Answer, type Request } from "./format.ts";

const MAX_OUTPUT_BYTES = 1024 * 1024;

/** A target without a finding among the answers is in an unknown state. */
export type AskKernel = (
  request: Request,
  timeout: Millis,
  spawned?: RunProgramOptions["spawned"],
) => Promise<readonly Answer[]>;

/** @param hb the command that runs hb. */
export const askKernelWith =
  ([program = "", ...args]: readonly string[] = ownCommand()): AskKernel =>
  async (request, timeout, spawned) => {
    const outcome = await runProgram(
      { programs: [program], args: [...args, DISK_USERS_OPTION], env: CHILD_PROCESS_BASE_ENV },
      {
        timeout,
        spawned,
        input: JSON.stringify(request),
        keep: "stdout",
        keptBytes: MAX_OUTPUT_BYTES,
      },
    );
    const lines = outcome.kind === "notSpawned" ? [] : outcome.output.split("\n");
    return lines.flatMap((line) => parseJson(ANSWER, line) ?? []);
  };
