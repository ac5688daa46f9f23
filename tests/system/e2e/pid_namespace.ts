/**
 * Runs processes in a private PID namespace on a node, for cluster managers that kill processes by
 * name or find them by PID.
 */
import {
  type LabCommandResult,
  type LabNode,
  runLabCommand,
} from "../../../src/cli/demo/lab/mod.ts";
import { enterContainer } from "../../support/lab/enter_container.ts";

/**
 * Gives the processes the highest priority, so that the machine's other load does not distort
 * measurements.
 */
const HIGHEST_PRIORITY = ["nice", "-n", "-20"];

/**
 * A shell loop that gives every session the highest priority, once a second. `nice` alone is not
 * enough, because autogroup scheduling divides CPU time among sessions first. See sched(7).
 */
const RENICE_SESSIONS = `
while :; do
  for session in /proc/[0-9]*/autogroup; do echo -20 >$session; done 2>/dev/null
  sleep 1
done
`;

export class PidNamespace {
  #first: Deno.ChildProcess | null = null;

  constructor(private readonly node: LabNode) {}

  /**
   * Runs the script as PID 1 of the namespace. That process then keeps running, to reap orphaned
   * processes.
   */
  start(script: string): void {
    const [program = "", ...args] = this.node.space.enter([
      "unshare",
      ...["--pid", "--fork", "--kill-child", "--ipc", "--mount", "--mount-proc"],
      ...HIGHEST_PRIORITY,
      ...["sh", "-c", `${script}${RENICE_SESSIONS}`],
    ]);
    const quiet = { stdin: "null", stdout: "null", stderr: "null" } as const;
    this.#first = new Deno.Command(program, { args, ...quiet }).spawn();
  }

  /** Runs a command in the namespace. */
  async run(...argv: readonly string[]): Promise<LabCommandResult> {
    const pid = this.#firstPid();
    if (pid === null) return { code: 127, output: "nothing runs there" };
    return await runLabCommand(enterContainer(pid, [...HIGHEST_PRIORITY, ...argv]));
  }

  /** Kills all processes in the namespace. */
  async end(): Promise<void> {
    const pid = this.#firstPid();
    if (pid !== null) Deno.kill(pid, "SIGKILL");
    await this.#first?.status;
    this.#first = null;
  }

  /** Returns the host PID of the namespace's PID 1, which is the child of `unshare`. */
  #firstPid(): number | null {
    if (this.#first === null) return null;
    for (const pid of this.node.processes()) {
      try {
        const status = Deno.readTextFileSync(`/proc/${pid}/status`);
        if (/^NSpid:\t\d+\t1$/m.test(status)) return pid;
      } catch {
        // The process has exited in the meantime.
      }
    }
    return null;
  }
}
