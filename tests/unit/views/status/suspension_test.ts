/** A service that hb would not recover is not OK, but routine maintenance sends no alert. */
import { assertEquals, assertMatch } from "@std/assert";
import { asInstant } from "../../../../src/model/mod.ts";
import { ConditionTracker, statusWarningsOf } from "../../../../src/views/status/mod.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { MINUTE, n1, ServiceRig } from "../../engine/node/service_rig.ts";

async function clusterAfter(...commands: readonly string[]): Promise<ServiceRig> {
  const groups = ["web: vip nginx prefer n1", "mail: relay prefer n1"];
  const rig = new ServiceRig({ nodes: 3, groups }).boot();
  for (const command of commands) assertMatch(await hb(rig, n1, command), /^\[0\]/);
  rig.run(2000);
  return rig;
}

Deno.test("a service without a failover is a warning immediately, and its command ends that", async () => {
  for (
    const [command, services] of [
      ["maintenance on", "web and mail"],
      ["maintenance on --for 5h", "web and mail"],
      ["maintenance on n1", "web and mail"],
      ["unmanage web", "web"],
      ["unmanage nginx", "web"],
    ] as const
  ) {
    const rig = await clusterAfter(command);
    const line = rig.nagios();
    assertMatch(line, new RegExp(`^CLUSTER WARN: Failover suspended: .* recover ${services}\\. `));
    assertMatch(await hb(rig, n1, "tool crm_mon -s"), /^\[1\] CLUSTER WARN: Failover suspended/);
    assertMatch(await hb(rig, n1, /run: hb (.*) \|/.exec(line)?.[1] ?? ""), /^\[0\]/);
    rig.run(2000);
    assertMatch(rig.nagios(), /^CLUSTER OK/, command);
  }
});

Deno.test("maintenance of an idle node or of a stopped service suspends no failover", async () => {
  assertMatch((await clusterAfter("maintenance on n3")).nagios(), /^CLUSTER OK/);
  assertMatch((await clusterAfter("stop mail", "unmanage mail")).nagios(), /^CLUSTER OK/);
});

Deno.test("maintenance sends one alert for all services, and only after ten minutes", async () => {
  const rig = await clusterAfter("maintenance on");
  const document = rig.status(rig.status().snapshot.coordinator!);
  const tracker = new ConditionTracker(asInstant(0), [], true);
  const alerts = Array.from({ length: 120 }).flatMap((_, minute) =>
    tracker.update(document, statusWarningsOf(document), asInstant(minute * MINUTE)).toSend
      .map(({ condition }) => [minute, condition.code])
  );
  assertEquals(alerts, [[10, "failover_suspended"]]);
});

Deno.test("the warning names every command, and lasts while a disabled service still runs", async () => {
  const both = await clusterAfter("maintenance on", "unmanage web");
  assertMatch(both.nagios(), /run: hb maintenance off && hb manage web/);
  assertMatch((await clusterAfter("unmanage web", "stop web")).nagios(), /Failover suspended/);
});
