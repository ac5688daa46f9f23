/**
 * `deno task test-all [--except] [SUITE…]`: runs all suites, the named ones, or all the others. It
 * lists the tests that this machine cannot run.
 */
import { exitWithError } from "./command.ts";
import { runSuites, SUITES } from "./schedule.ts";
import { buildIfOutdated, printSummaryAndExit } from "./suite.ts";

const all = SUITES.map(({ name }) => name);
const named = Deno.args.filter((argument) => argument !== "--except");
const unknown = named.find((name) => !all.includes(name));
if (unknown !== undefined) exitWithError(`Unknown suite ${unknown}; choose from ${all.join(", ")}`);

const isExcept = Deno.args.includes("--except") || named.length === 0;
const chosen = SUITES.filter(({ name }) => named.includes(name) !== isExcept);
const problem = chosen.some(({ needsBinary }) => needsBinary) ? await buildIfOutdated() : null;
const env: Record<string, string> = problem === null ? {} : { HB_NO_BINARY: problem };
printSummaryAndExit(await runSuites(chosen.map(({ name }) => name), env));
