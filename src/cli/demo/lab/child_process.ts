/**
 * Runs child processes, such as the HTTP client, inside the test cluster's namespaces. Each child
 * is another hb process, which reads its task's name and arguments from environment variables. It
 * prints its results as JSON lines.
 */
import { JsonLinesOutputFile } from "./report_file.ts";
import { labNow } from "./until.ts";

/** The environment variable that makes `hb demo` run the named helper instead of the demo. */
export const HELPER_NAME_ENV_VARIABLE = "HB_LAB_PART";
const ARGUMENTS = "HB_LAB_ARGUMENTS";

/** The command that runs hb: the executable, or Deno with `main.ts`. */
export type HbExecutableArgv = readonly [string, ...string[]];

/**
 * Returns a command line that runs `argv` at real-time priority, if the machine permits it.
 * config/hb.service runs hb at that priority too. Other busy processes then do not distort the
 * measurements.
 */
export const withRealTimePriority = (argv: readonly string[]): readonly string[] => [
  "sh",
  "-c",
  'chrt --rr --reset-on-fork --pid 1 $$ 2>/dev/null; exec "$@"',
  "sh",
  ...argv,
];

/**
 * Wraps `argv` to run at real-time priority, which its threads and child processes inherit. Use it
 * for servers that tests depend on.
 */
export const withInheritableRealTimePriority = (
  argv: readonly string[],
): readonly string[] => ["sh", "-c", 'chrt --rr --pid 1 $$ 2>/dev/null; exec "$@"', "sh", ...argv];

/**
 * Returns the command line that runs hb as the named helper process. Pass it to
 * `LinuxNamespaceSet.enter`.
 */
export function labHelperCommandLine(
  hb: HbExecutableArgv,
  part: string,
  args: readonly string[],
): readonly string[] {
  return [
    "env",
    `${HELPER_NAME_ENV_VARIABLE}=${part}`,
    `${ARGUMENTS}=${JSON.stringify(args)}`,
    ...hb,
    "demo",
  ];
}

/**
 * Like `labHelperCommandLine`, but the child process runs at real-time priority. Use it for
 * processes that measure time.
 */
export const realTimeHelperCommandLine = (
  ...part: Parameters<typeof labHelperCommandLine>
): readonly string[] => withRealTimePriority(labHelperCommandLine(...part));

/** Returns the arguments that the parent passed to this child process in the environment. */
export function readChildProcessArguments(): readonly string[] {
  return JSON.parse(Deno.env.get(ARGUMENTS) ?? "[]");
}

/** Prints a timestamped JSON line, which the parent of this helper process reads. */
export function printJsonLineForParent(what: Record<string, unknown>): void {
  const line = new TextEncoder().encode(`${JSON.stringify({ at: labNow(), ...what })}\n`);
  // Write the line synchronously, so that it is not lost if the helper is killed afterwards.
  Deno.stdout.writeSync(line);
}

/** A child process in the test cluster, which reports its results as JSON lines. */
export class HelperProcess<Message> {
  readonly #child: Deno.ChildProcess;
  readonly #reports: JsonLinesOutputFile<Message> = new JsonLinesOutputFile();

  constructor(argv: readonly string[]) {
    const [program = "", ...args] = this.#reports.redirect(argv);
    this.#child = new Deno.Command(program, {
      args,
      stdin: "piped",
      stdout: "null",
      stderr: "inherit",
    }).spawn();
  }

  /** The JSON lines that the helper process has printed so far, parsed. */
  get messages(): readonly Message[] {
    return this.#reports.read();
  }

  get pid(): number {
    return this.#child.pid;
  }

  async write(text: string): Promise<void> {
    const writer = this.#child.stdin.getWriter();
    await writer.write(new TextEncoder().encode(text));
    writer.releaseLock();
  }

  /** Kills the child process. The JSON lines that it has already printed remain readable. */
  async end(): Promise<void> {
    try {
      this.#child.kill("SIGKILL");
    } catch {
      // The process has already exited.
    }
    await this.ended();
  }

  /** Closes the helper's standard input and waits for it to exit. */
  async ended(): Promise<void> {
    await this.#child.stdin.close().catch(() => {});
    await this.#child.status;
    await this.#reports.close();
  }
}
