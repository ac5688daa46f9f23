/**
 * `deno task test`: runs every test that this machine supports, and reports the skipped ones.
 *
 * The unit tests and the simulator need only Deno. The status page tests need chromium. The
 * end-to-end tests need namespaces and `dist/hb`, and the tests on booted hosts also need root and
 * systemd-nspawn.
 */
import { BROWSER, close, freshBinary, HOSTS, runEndToEnd, runSuite, UNIT } from "./suite.ts";

const unit = await runSuite("unit", UNIT);
const browser = await runSuite("browser", BROWSER);
const problem = await freshBinary();
const env: Record<string, string> = problem === null ? {} : { HB_NO_BINARY: problem };
close([unit, browser, ...await runEndToEnd(env), await runSuite("hosts", HOSTS, env)]);
