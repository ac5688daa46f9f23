/**
 * `deno task test`: everything that can be tested on this machine. The unit tests and the simulator
 * need nothing but Deno, the tests of the status page chromium. The end-to-end tests need namespaces
 * and `dist/hb`, those on booted hosts root and systemd-nspawn besides. They say so where they are left
 * out.
 */
import { BROWSER, close, freshBinary, HOSTS, runEndToEnd, runSuite, UNIT } from "./suite.ts";

const unit = await runSuite("unit", UNIT);
const browser = await runSuite("browser", BROWSER);
const problem = await freshBinary();
const env: Record<string, string> = problem === null ? {} : { HB_NO_BINARY: problem };
close([unit, browser, ...await runEndToEnd(env), await runSuite("hosts", HOSTS, env)]);
