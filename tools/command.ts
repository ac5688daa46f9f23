/** Runs external programs for the project's tasks. */

export interface ProgramResult {
  readonly code: number;
  readonly output: string;
}

export interface CommandOptions {
  readonly env?: Record<string, string>;
  readonly cwd?: string;
  /** The timeout in milliseconds, after which the program is killed with SIGKILL. */
  readonly timeoutMs?: number;
  /** If true, the output goes to the terminal instead of being returned. */
  readonly inheritOutput?: boolean;
}

/** Runs `argv` and waits for it to exit. The exit code is 127 if the program cannot be started. */
export async function runCommand(
  argv: readonly [string, ...string[]],
  options: CommandOptions = {},
): Promise<ProgramResult> {
  const [program, ...args] = argv;
  const channel = options.inheritOutput ? "inherit" : "piped";
  let child: Deno.ChildProcess;
  try {
    child = new Deno.Command(program, {
      args,
      env: options.env ?? {},
      ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
      stdin: "null",
      stdout: channel,
      stderr: channel,
    }).spawn();
  } catch (cause) {
    return { code: 127, output: `Cannot run ${program}: ${(cause as Error).message}` };
  }
  const timer = options.timeoutMs === undefined ? null : setTimeout(() => {
    child.kill("SIGKILL");
  }, options.timeoutMs);
  const ended = options.inheritOutput
    ? { code: (await child.status).code, output: "" }
    : await child.output().then(({ code, stdout, stderr }) => ({
      code,
      output: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr),
    }));
  if (timer !== null) clearTimeout(timer);
  return ended;
}

/** Prints an error message without a stack trace, and exits with status 1. */
export function exitWithError(message: string): never {
  console.error(message);
  Deno.exit(1);
}
