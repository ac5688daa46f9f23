/** Tests reboots and power loss of hosts that run systemd. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { labNow } from "../../../src/cli/demo/lab/mod.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { awaitBothReportActive, hostJourney, printDowntime } from "./host_scenario.ts";

const STORAGE = `[Unit]
Before=resource-agents-deps.target
[Service]
ExecStart=/bin/sleep infinity
`;

/** At shutdown, this unit completes the stop of nginx before hb begins to stop. */
const KILLER = `[Unit]
After=hb.service
[Service]
RemainAfterExit=yes
ExecStop=systemctl --job-mode=ignore-dependencies stop nginx
`;

const leg = hostJourney("reboots and a power loss", {
  deadtime: "3s",
  initdead: "30s",
  measuresGaps: true,
});

leg(
  "systemctl reboot hands the resources over first, and the host rejoins",
  async (hosts) => {
    const { n1, n2, probe, addressMonitor } = hosts;
    await n1.write("/run/systemd/system/san.service", STORAGE);
    await n1.shell("systemctl start san");
    const began = labNow();
    await n1.run("systemctl", "reboot");
    await n2.sees("web", "n2", 60_000);
    printDowntime(probe, began, "reboot of the active host");
    await n1.booted();
    await awaitBothReportActive(hosts, "n2");
    assertEquals(probe.last?.from, "n2");
    const journal = await n1.shell("journalctl --boot=-1 --identifier=systemd --output=cat");
    assertMatch(journal, /Stopping hb\.service[^]*Stopping nginx\.service/);
    assertMatch(journal, /Stopped hb-cleanup\.service[^]*Stopping san\.service/);
    assertMatch(journal, /Stopped hb-cleanup\.service[^]*Stopping dbus\.service/);
    assertMatch(
      (await n1.hb("history")).output,
      /hb left the cluster: handover complete[^]*hb started/,
    );
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

leg(
  "a reboot hands the resources over even if the service has ended during the shutdown",
  async ({ n1, n2 }) => {
    await n1.write("/run/systemd/system/killer.service", KILLER);
    await n1.shell("systemctl start killer");
    await n1.run("systemctl", "reboot");
    await n2.sees("web", "n2", 60_000);
  },
);

leg(
  "if the active node loses power, the standby takes over, and the failed node rejoins after it boots",
  async (hosts) => {
    const { n1, n2, probe, addressMonitor } = hosts;
    const began = await n1.powerOff();
    await n2.sees("web", "n2", 60_000);
    printDowntime(probe, began, "power loss of the active host");
    await n1.powerOn();
    await awaitBothReportActive(hosts, "n2");
    const takeover = probe.firstFrom("n2", began);
    assert(takeover !== null, "n2 never responded");
    assertEquals(probe.firstFrom("n1", takeover), null, "n1 responded after the takeover");
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);
