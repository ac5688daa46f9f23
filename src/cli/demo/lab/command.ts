/**
 * Runs short-lived commands for the lab, the test cluster that `hb demo` and the tests use. Also
 * defines the lab's error type.
 */

/** An error in setting up or operating the lab. Only the demo and the tests catch it. */
export class DemoLabError extends Error {
  override name = "DemoLabError";
}

export interface LabCommandResult {
  readonly code: number;
  /** Standard output and standard error, in this order. */
  readonly output: string;
}

/**
 * Runs `argv` with `input` as its standard input and waits for it. The exit code is 127 if it
 * cannot be started.
 */
export async function runLabCommand(
  argv: readonly string[],
  input = "",
): Promise<LabCommandResult> {
  const [program = "", ...args] = argv;
  let child: Deno.ChildProcess;
  try {
    child = new Deno.Command(program, {
      args,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
  } catch (cause) {
    return { code: 127, output: `${program}: ${(cause as Error).message}` };
  }
  const writer = child.stdin.getWriter();
  // Ignore a broken pipe: the program has already exited, and its exit code is more informative.
  await writer.write(new TextEncoder().encode(input)).catch(() => {});
  await writer.close().catch(() => {});
  const { code, stdout, stderr } = await child.output();
  const decoder = new TextDecoder();
  return { code, output: decoder.decode(stdout) + decoder.decode(stderr) };
}

/** Runs `argv` and returns its output. @throws {DemoLabError} if the exit code is not 0. */
export async function runOrThrow(argv: readonly string[], input = ""): Promise<string> {
  const { code, output } = await runLabCommand(argv, input);
  if (code !== 0) {
    throw new DemoLabError(
      `Cannot run ${argv.join(" ")}: exit status ${code}: ${input}${output.trim()}`,
    );
  }
  return output;
}

/**
 * Returns the path of `program` on the PATH or in the system directories, or null if it is not
 * installed.
 */
export function findProgram(program: string): string | null {
  const directories = [
    ...(Deno.env.get("PATH") ?? "").split(":"),
    "/usr/sbin",
    "/sbin",
    "/usr/bin",
  ];
  for (const directory of directories) {
    try {
      if (directory !== "" && Deno.statSync(`${directory}/${program}`).isFile) {
        return `${directory}/${program}`;
      }
    } catch {
      continue;
    }
  }
  return null;
}
