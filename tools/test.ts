/**
 * `deno task test`: runs every test that this machine supports, and reports the skipped ones.
 *
 * The unit tests and the simulator need only Deno. The status page tests need chromium. The
 * end-to-end tests need namespaces and `dist/hb`, and the tests on booted hosts also need root and
 * systemd-nspawn.
 */
import {
  BROWSER_TEST_ARGS,
  buildIfOutdated,
  HOST_TEST_ARGS,
  printSummaryAndExit,
  runEndToEnd,
  runSuite,
  UNIT_TEST_ARGS,
} from "./suite.ts";

const unit = await runSuite("unit", UNIT_TEST_ARGS);
const browser = await runSuite("browser", BROWSER_TEST_ARGS);
const problem = await buildIfOutdated();
const env: Record<string, string> = problem === null ? {} : { HB_NO_BINARY: problem };
printSummaryAndExit([
  unit,
  browser,
  await runSuite("integration", ["--parallel", "tests/system/daemon", "tests/system/conformance"]),
  ...await runEndToEnd(env),
  await runSuite("hosts", HOST_TEST_ARGS, env),
]);
