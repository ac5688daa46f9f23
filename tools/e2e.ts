/**
 * `deno task e2e [--uncompiled] [FILE…]`: tests dist/hb in network namespaces. `--uncompiled` tests its
 * bundle on the Deno that runs this task instead. Other arguments go to `deno test`.
 */
import { close, needBinary, runEndToEnd, runSuite } from "./suite.ts";
import { prepareUncompiled } from "./uncompiled.ts";

const UNCOMPILED = "--uncompiled";

await needBinary();
const env = Deno.args.includes(UNCOMPILED) ? await prepareUncompiled() : {};
const selection = Deno.args.filter((argument) => argument !== UNCOMPILED);
close(selection.length > 0 ? [await runSuite("e2e", selection, env)] : await runEndToEnd(env));
