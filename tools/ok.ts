/**
 * `deno task ok`: the checks to run before a commit. They take a few minutes and need no
 * namespaces.
 */
import { giveUp, run } from "./command.ts";
import { close, ROOT, runSuite, UNIT } from "./suite.ts";

for (const [name, ...args] of [["fmt", "--check"], ["lint"], ["check"]] as const) {
  const { code, output } = await run([Deno.execPath(), name, "--quiet", ...args], { cwd: ROOT });
  if (code !== 0) giveUp(`deno ${name} failed:\n${output}`);
  console.log(`deno ${name}: ok`);
}
close([await runSuite("unit", UNIT)]);
