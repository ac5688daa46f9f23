/**
 * `deno task ok`: the checks to run before a commit. They take a few minutes and need no
 * namespaces.
 */
import { exitWithError, runCommand } from "./command.ts";
import { printSummaryAndExit, ROOT } from "./suite.ts";
import { runSuites } from "./schedule.ts";

for (const [name, ...args] of [["fmt", "--check"], ["lint"], ["check"]] as const) {
  const { code, output } = await runCommand([Deno.execPath(), name, "--quiet", ...args], {
    cwd: ROOT,
  });
  if (code !== 0) exitWithError(`deno ${name} failed:\n${output}`);
  console.log(`deno ${name}: ok`);
}
printSummaryAndExit(await runSuites(["unit"]));
