/** `deno task test`: runs the tests that need no root, package or build. */
import { runSuites } from "./schedule.ts";
import { printSummaryAndExit } from "./suite.ts";

printSummaryAndExit(await runSuites(["unit"]));
