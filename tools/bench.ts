/**
 * `deno task bench`: measures the built executable and prints a table. A slow result does not fail
 * the task.
 */
import { run } from "./command.ts";
import { needBinary, ROOT } from "./suite.ts";

await needBinary();
const bench = [Deno.execPath(), "run", "-A", "tests/bench/main.ts", ...Deno.args] as const;
Deno.exit((await run([...bench], { cwd: ROOT, shown: true })).code);
