/**
 * Builds a service in an empty cluster with commands alone, and checks it through the kernel and a
 * client.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  RELAXED,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

scenario(
  "hb resource commands can add a service with a virtual IP to an empty cluster and remove it again",
  { cluster: { groups: [], deadtime: "10s", initdead: "30s" } },
  async (lab) => {
    const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, RELAXED), monitorAddresses(lab)];
    const hb = async (command: string): Promise<void> => {
      const { code, output } = await lab.node(2).hb(...command.split(" "));
      assertEquals(code, 0, `hb ${command}: ${output}`);
    };
    lab.nodes.forEach((node) => node.start());
    for (const node of lab.nodes) {
      await until(`${node.name} has a DC and an online peer`, EVENTUAL_TIMEOUT_MS, async () => {
        const snapshot = (await node.status())?.snapshot;
        return snapshot !== undefined && snapshot.coordinator !== null &&
          snapshot.nodes.every(({ state }) => state === "online");
      });
    }
    const addVip =
      `resource add vip hb:vip address=${SERVICE_ADDRESS}/24 interface=eth0 --group ${GROUP_NAME}`;
    await hb(addVip);
    await hb(`resource add server lsb:${lab.service} --group ${GROUP_NAME}`);
    await hb(`constraint add location ${GROUP_NAME} n1 --score -INFINITY`);
    await until("n2 serves the client", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n2");
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);

    // A new health check is tested before it is accepted. The command runs on n1, but the test must
    // happen on n2, because only n2 runs the server.
    const setCheck = (port: number) =>
      lab.node(1).hb("set", "resource.server.check.tcp", `127.0.0.1:${port}`);
    assertMatch(
      (await setCheck(81)).output,
      /n2 rejected .*connection refused.*Nothing was changed/s,
    );
    assertMatch((await setCheck(80)).output, /On n2, .* passed.*The configuration is active/s);

    await hb(`resource remove ${GROUP_NAME}`);
    await until(
      "no node has the virtual IP",
      EVENTUAL_TIMEOUT_MS,
      () => addressMonitor.nodesWith(SERVICE_ADDRESS).length === 0,
    );
    await until(
      "the server has stopped",
      EVENTUAL_TIMEOUT_MS,
      async () => (await lab.node(2).shell("ss -Hltn sport = :80")).trim() === "",
    );

    await hb("standby n1");
    await hb(addVip);
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
  },
);
