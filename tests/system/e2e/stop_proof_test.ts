/** With default settings, a service that hb does not know waits for proof of its stop. */
import { assert, assertEquals } from "@std/assert";
import { eventuallyMatches } from "../../support/eventually.ts";
import { awaitServedBy } from "./continuity.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenarioServedByN1,
  SERVICE_ADDRESS,
} from "./scenario.ts";

scenarioServedByN1("an unknown service and its address move only after hb fence confirm", {
  cluster: {
    groups: [{ name: GROUP_NAME, address: SERVICE_ADDRESS, agent: "lsb:ledger", prefer: ["n1"] }],
  },
  prepare: (lab) => {
    for (const { directory } of lab.nodes) {
      Deno.copyFileSync(`${directory}/init.d/${lab.service}`, `${directory}/init.d/ledger`);
    }
  },
}, async ({ lab, n1, n2, probe, addressMonitor }) => {
  const status = async () => (await n2.hb("status", "--nagios")).output;
  await eventuallyMatches(status, /WARN: .*Failover not possible: web .*web-service must run once/);

  const blocked = /CRIT: Resource blocked: web: n1 is unreachable .*run: hb fence confirm n1/;
  await n1.disconnectSilently();
  await eventuallyMatches(status, blocked);
  assertEquals(addressMonitor.nodesWith(SERVICE_ADDRESS), ["n1"]);
  assertEquals(n2.processes("nginx"), []);
  await n1.reconnectSilently();
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);

  await n1.crash();
  await eventuallyMatches(status, blocked);
  assertEquals(n2.processes("nginx"), []);
  assertEquals((await n2.hb("fence", "confirm", "n1", "--yes")).code, 0);
  await awaitServedBy(probe, "n2");
  await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
  assert(n2.processes("nginx").length > 0);
});
