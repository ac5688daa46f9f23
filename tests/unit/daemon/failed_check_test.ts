/** Tests how a health check that really fails appears in the status and reaches an alert agent. */
import { assert, assertEquals, assertStringIncludes, fail } from "@std/assert";
import { AlertDispatcher } from "../../../src/daemon/alert/alerts.ts";
import { runHealthCheckOnce } from "../../../src/daemon/checks/probe/run_check.ts";
import { alertForEvent, renderStatusText } from "../../../src/views/status/mod.ts";
import { dummyResource, ExecutorRig, OK } from "../engine/executor/executor_rig.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import {
  n1,
  reportOnNode,
  resourceViewOf,
  snapshotOf,
  statusDocumentOf,
  unitViewOf,
} from "../views/status/documents.ts";

/**
 * Returns an executor whose resource `a` has just failed a health check. The check's interval is 2
 * s, and the monitor's is 10 s.
 */
async function failed(): Promise<ExecutorRig> {
  const check = {
    command: ["false", "hunter2"],
    interval: 2000,
    timeout: 30_000,
    rise: 1,
    fall: 1,
  };
  const rig = new ExecutorRig([dummyResource("a", { check })]).tick().end(OK).tick().clear();
  const checkResult = await runHealthCheckOnce(check);
  return rig.end({ kind: "exited", status: 0, output: "", notes: [], checkResult });
}

Deno.test("the status labels a failed health check with the health check's interval, not the monitor's interval", async () => {
  const { lastFailure } = (await failed()).of("a");
  const units = [
    unitViewOf([resourceViewOf("a", "lsb:a", [reportOnNode(n1, "failed", { lastFailure })])]),
  ];
  assertStringIncludes(
    renderStatusText(statusDocumentOf({ units }), {}).join("\n"),
    "a 2s-interval health check on n1 returned 'error'",
  );
});

Deno.test("an alert agent receives one alert for a failed health check", async () => {
  const [alert, ...others] = (await failed()).events
    .flatMap((event) => alertForEvent(event, snapshotOf()) ?? []);
  assert(alert !== undefined && others.length === 0);
  const directory = await Deno.makeTempDir();
  try {
    const agent = `${directory}/agent`;
    const script =
      '#!/bin/sh\necho "$CRM_alert_rsc $CRM_alert_task $CRM_alert_rc $CRM_alert_desc" >"$0.out"\n';
    await Deno.writeTextFile(agent, script, { mode: 0o755 });
    const more = [`[[alert]]\nname = "log"\ncommand = "${agent}"`];
    await new AlertDispatcher(fail).send(alert, clusterConfig({ nodes: 2, more }).alerts);
    assertEquals(
      await Deno.readTextFile(`${agent}.out`),
      "a monitor 1 error (health check false failed: exit status 1)\n",
    );
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
