/**
 * The entry point of hb, which provides high availability for Linux hosts. `src/cli` dispatches the
 * commands.
 */
import process from "node:process";
import { main } from "./src/cli/mod.ts";
import { keepHangupIgnored, preventCoreDumps } from "./src/host/mod.ts";

preventCoreDumps();
keepHangupIgnored();

// Deno 2.4 wrongly flags its own createHmac as deprecated, and would print a warning at every
// start.
Object.assign(process, { noDeprecation: true });

Deno.exit(await main(Deno.args));
