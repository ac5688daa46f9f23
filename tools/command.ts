/** Runs external programs for the project's tasks. */

export interface Ended {
  readonly code: number;
  readonly output: string;
}

export interface CommandOptions {
  readonly env?: Record<string, string>;
  readonly cwd?: string;
  /** The timeout in milliseconds, after which the program is killed with SIGKILL. */
  readonly bound?: number;
  /** If true, the output goes to the terminal instead of being returned. */
  readonly shown?: boolean;
}

/** Runs `argv` and waits for it to exit. The exit code is 127 if the program cannot be started. */
export async function run(
  argv: readonly [string, ...string[]],
  options: CommandOptions = {},
): Promise<Ended> {
  const [program, ...args] = argv;
  const channel = options.shown ? "inherit" : "piped";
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
  const timer = options.bound === undefined ? null : setTimeout(() => {
    child.kill("SIGKILL");
  }, options.bound);
  const ended = options.shown
    ? { code: (await child.status).code, output: "" }
    : await child.output().then(({ code, stdout, stderr }) => ({
      code,
      output: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr),
    }));
  if (timer !== null) clearTimeout(timer);
  return ended;
}

/** Prints an error message without a stack trace, and exits with status 1. */
export function giveUp(sentence: string): never {
  console.error(sentence);
  Deno.exit(1);
}
