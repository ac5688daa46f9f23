/**
 * Tests the main installation path of the RPM and the deb. `deno task package-test` covers the
 * other cases.
 */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUALLY, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import {
  assertRemoved,
  assertRunsPackage,
  DEB,
  RPM,
  runCleanly,
  uploadPackage,
} from "../packages/rpm_and_dpkg.ts";
import { awaitBothReportActive, hostScenario } from "./host_scenario.ts";

hostScenario(
  "the RPM and the deb replace a running hb install, and removal hands the service over",
  { deadtime: "10s", initdead: "20s" },
  async (hosts) => {
    const { n1, n2, probe, holding } = hosts;
    const pids = () => n1.shell("systemctl show -P MainPID hb nginx");
    const before = await pids();
    for (const [host, manager] of [[n1, RPM], [n2, DEB]] as const) {
      await uploadPackage(host, manager, 1);
      await runCleanly(host, manager.install);
      await assertRunsPackage(host);
      await awaitBothReportActive(hosts, "n1");
    }
    assertEquals(await pids(), before);

    await runCleanly(n1, RPM.remove);
    await until("n2 serves", EVENTUALLY, () => probe.last?.from === "n2");
    await runCleanly(n2, DEB.remove);
    for (const host of [n1, n2]) await assertRemoved(host);
    assertEquals(holding.overlaps(SERVICE_ADDRESS), []);
  },
);
