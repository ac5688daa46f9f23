/**
 * `deno task e2e [--uncompiled] [FILE…]`: tests dist/hb in network namespaces. With `--uncompiled`,
 * it instead tests hb's JavaScript bundle on the Deno that runs this task. Other arguments go to
 * `deno test`.
 */
import { printSummaryAndExit, requireBinary, runSuite } from "./suite.ts";
import { runSuites } from "./schedule.ts";
import { prepareUncompiled } from "./uncompiled.ts";

const UNCOMPILED = "--uncompiled";

await requireBinary();
const env = Deno.args.includes(UNCOMPILED) ? await prepareUncompiled() : {};
const selection = Deno.args.filter((argument) => argument !== UNCOMPILED);
printSummaryAndExit(
  selection.length > 0
    ? [await runSuite("e2e", selection, { env })]
    : await runSuites(["e2e", "e2e-exclusive"], env),
);
