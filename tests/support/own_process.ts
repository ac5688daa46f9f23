/**
 * Runs a test in its own process. This is needed if the test depends on file descriptors, the
 * environment, the umask or the OOM score. `deno test --parallel` runs test files as threads of one
 * process, which share all of these.
 */
import { assertMatch } from "@std/assert";

const CHILD_FLAG = "--own-process";
const PRELOAD = `--preload=${import.meta.resolve("../../tools/open_libc.ts")}`;

/**
 * Registers a test of the file `module`, and runs it alone in a child process.
 * @param wrapper the command that runs the child, such as `unshare --net`.
 */
export function testInOwnProcess(
  module: ImportMeta,
  name: string,
  fn: () => void | Promise<void>,
  options: Pick<Deno.TestDefinition, "sanitizeOps" | "ignore"> = {},
  wrapper: readonly string[] = [],
): void {
  if (Deno.args.includes(CHILD_FLAG)) return Deno.test({ name, fn, ...options });
  Deno.test(name, { ignore: options.ignore ?? false }, async () => {
    const test = ["test", "-A", "--no-check", PRELOAD, `--filter=${name}`, module.url];
    const [program, ...args] = [...wrapper, Deno.execPath(), ...test, "--", CHILD_FLAG];
    const { stdout, stderr } = await new Deno.Command(program, {
      args,
      env: { NO_COLOR: "1" },
    }).output();
    const output = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
    assertMatch(output, /^ok \| 1 passed \| 0 failed/m, output);
  });
}
