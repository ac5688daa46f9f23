import { assertEquals, assertMatch } from "@std/assert";
import { nagiosResultOf } from "../../../src/views/status/mod.ts";
import {
  daemonTest,
  isDummyActive,
  SINGLE_NODE_CONFIG,
  waitForDaemonExit,
} from "./daemon_sandbox.ts";

const PARTS = [
  "the alerts",
  "the condition alerts",
  "the event log",
  "the failover prediction",
  "the stray scan",
];

daemonTest(
  "the daemon logs each bug in a warning once and keeps running, but exits on a bug in the safety core",
  async (sandbox) => {
    await sandbox.write(`${SINGLE_NODE_CONFIG}[[alert]]\nname = "log"\ncommand = "/bin/true"\n`);
    sandbox.preload = new URL("./planted_bugs.ts", import.meta.url);
    const child = sandbox.start();
    const status = await sandbox.until(
      "the resource runs despite all bugs",
      (status) => isDummyActive(status) && status.internalErrors?.length === PARTS.length,
    );
    assertMatch(JSON.stringify(nagiosResultOf(status)), /CLUSTER WARN.*Internal error in/);
    child.kill("SIGUSR2");
    const { code, output } = await waitForDaemonExit(child);
    const logged = [...output.matchAll(/Internal error in (.*?): TypeError: planted/g)];
    assertEquals([code, logged.map(([, part]) => part).toSorted()], [70, PARTS], output);
  },
);
