/**
 * Processes that a node has to itself, in a PID namespace: for clusters that kill by name, or find their
 * parts by numbers.
 */
import { type CommandResult, type LabNode, runLabCommand } from "../../../src/cli/demo/lab/mod.ts";

/** They go before what else the machine has to do, so that they are measured and not that. */
const FIRST_OF_ALL = ["nice", "-n", "-20"];

/** sched(7): of processes in different sessions the kernel weighs the sessions. */
const KEEP_FIRST = `
while :; do
  for session in /proc/[0-9]*/autogroup; do echo -20 >$session; done 2>/dev/null
  sleep 1
done
`;

export class OwnProcesses {
  #first: Deno.ChildProcess | null = null;

  constructor(private readonly node: LabNode) {}

  /** Runs the script as the first of them, which then waits for whatever ends there. */
  start(script: string): void {
    const [program = "", ...args] = this.node.space.enter([
      "unshare",
      ...["--pid", "--fork", "--kill-child", "--ipc", "--mount", "--mount-proc"],
      ...FIRST_OF_ALL,
      ...["sh", "-c", `${script}${KEEP_FIRST}`],
    ]);
    const quiet = { stdin: "null", stdout: "null", stderr: "null" } as const;
    this.#first = new Deno.Command(program, { args, ...quiet }).spawn();
  }

  /** A command among them. */
  async run(...argv: readonly string[]): Promise<CommandResult> {
    const pid = this.#firstPid();
    if (pid === null) return { code: 127, output: "nothing runs there" };
    return await runLabCommand([
      "nsenter",
      "-t",
      String(pid),
      "-a",
      "--",
      ...FIRST_OF_ALL,
      ...argv,
    ]);
  }

  /** Ends all of them. */
  async end(): Promise<void> {
    const pid = this.#firstPid();
    if (pid !== null) Deno.kill(pid, "SIGKILL");
    await this.#first?.status;
    this.#first = null;
  }

  /** The process that is 1 in its namespace: `unshare`'s child. */
  #firstPid(): number | null {
    if (this.#first === null) return null;
    for (const pid of this.node.processes()) {
      try {
        const status = Deno.readTextFileSync(`/proc/${pid}/status`);
        if (/^NSpid:\t\d+\t1$/m.test(status)) return pid;
      } catch {
        // It has ended meanwhile.
      }
    }
    return null;
  }
}
