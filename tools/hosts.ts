/**
 * `deno task hosts [--debian-13] [FILE…]`: tests the built executable on hosts that boot a real
 * systemd.
 */
import { prepareDebian13 } from "../tests/support/lab/debian_13.ts";
import { runSuites } from "./schedule.ts";
import { printSummaryAndExit, requireBinary, runSuite } from "./suite.ts";

const DEBIAN_13 = "--debian-13";

await requireBinary();
const env = Deno.args.includes(DEBIAN_13) ? await prepareDebian13() : {};
const selected = Deno.args.filter((argument) => argument !== DEBIAN_13);
printSummaryAndExit(
  selected.length > 0
    ? [await runSuite("hosts", selected, { env })]
    : await runSuites(["hosts"], env),
);
