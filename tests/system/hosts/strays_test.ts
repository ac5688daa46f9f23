/**
 * Tests how hb treats a service, a socket and a virtual IP that an administrator starts manually on
 * the standby node.
 */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { awaitBothReportActive, hostScenario } from "./host_scenario.ts";

const SOCKET = "[Socket]\nListenStream=127.0.0.1:7000\n[Install]\nWantedBy=sockets.target\n";

hostScenario(
  "hb warns about a service that was started manually on the standby, and restarts the service when its group moves there",
  {},
  async (hosts) => {
    const { n1, n2, probe } = hosts;
    const monitoring = async (): Promise<string> => (await n1.hb("status", "--nagios")).output;
    await n2.write("/etc/systemd/system/nginx.socket", SOCKET);
    // Remove the init script first. The test hosts lack SysV runlevel links, so `systemctl enable`
    // would fail on it.
    await n2.shell("rm /etc/init.d/nginx && systemctl enable --now nginx.socket nginx.service");
    await n2.shell(`ip link add stray type veth && ip address add ${SERVICE_ADDRESS}/32 dev stray`);
    const checked = (await n2.hb("check")).output;
    assertMatch(checked, /systemctl disable nginx\.service/);
    assertMatch(checked, /systemctl disable nginx\.socket/);
    assertNotMatch((await n1.hb("check")).output, /Unit enabled/);

    const commands = async (): Promise<readonly string[]> =>
      [...(await monitoring()).matchAll(/Run on n2: (.+?)(?=;|\. | \|)/g)].map((match) =>
        match[1]!
      );
    await until("five warnings", EVENTUAL_TIMEOUT_MS, async () => (await commands()).length === 5);
    const fixes = await commands();
    assert(fixes.includes("systemctl stop nginx.service"), fixes.join());
    for (const fix of fixes) if (fix !== "systemctl stop nginx.service") await n2.shell(fix);

    await n2.shell("sed -i 's/200 \"n2/200 \"renewed/' /etc/nginx/sites-available/default");
    assertEquals((await n1.hb("move", GROUP_NAME, "n2")).code, 0);
    await awaitBothReportActive(hosts, "n2");
    await until(
      "n2 serves its new configuration",
      EVENTUAL_TIMEOUT_MS,
      () => probe.last?.from === "renewed",
    );
    assertMatch(await n2.shell("journalctl -u hb"), /Stray copy restarted/);
    await until(
      "no warning",
      EVENTUAL_TIMEOUT_MS,
      async () => (await monitoring()).includes("CLUSTER OK"),
    );
    assertEquals(
      await n2.shell("systemctl show -p StartLimitIntervalUSec nginx"),
      "StartLimitIntervalUSec=0\n",
    );
  },
);
