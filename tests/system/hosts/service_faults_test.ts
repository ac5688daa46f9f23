/**
 * Tests that hb recovers a real nginx under systemd from failed health checks, failed starts and
 * configuration mistakes.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { expectExit } from "./expect_exit.ts";
import { hostScenario, serveHostName } from "./host_scenario.ts";

const SITE = "/etc/nginx/sites-available/default";
const GROUP = {
  name: GROUP_NAME,
  address: SERVICE_ADDRESS,
  agent: "systemd:nginx",
  prefer: ["n1"],
  more: 'check = { http = "http://127.0.0.1/", interval = "500ms" }',
};
const CLUSTER = { deadtime: "3s", initdead: "6s", groups: [GROUP] };

const mainPid = (host: BootedHost) => host.shell("systemctl show -p MainPID --value nginx");

hostScenario(
  "hb recovers nginx without hb cleanup after failed health checks, failed starts or a misspelled systemd unit name",
  CLUSTER,
  async (hosts) => {
    const { n1, n2, probe, addressMonitor } = hosts;
    const serves = (...names: readonly string[]) => {
      const before = probe.last;
      const isServed = () => probe.last !== before && names.includes(probe.last?.from ?? "");
      return until(`${names.join(" or ")} serves`, EVENTUAL_TIMEOUT_MS, isServed);
    };
    const reports = (pattern: RegExp) =>
      until(
        `the status matches ${pattern}`,
        EVENTUAL_TIMEOUT_MS,
        async () => pattern.test((await n1.hb("status", "--nagios")).output),
        () => n1.diagnostics(),
      );
    const apply = (edit: string, status = 0) => {
      const write = `umask 077; sed '${edit}' /etc/hb/cluster.toml >/root/new.toml`;
      return expectExit(n1.run("sh", "-c", `${write}; hb apply /root/new.toml`), status);
    };
    const badGateway = (host: BootedHost) =>
      host.shell(
        `sed -i 's/return 200 .*"/return 502/' ${SITE}; systemctl try-reload-or-restart nginx`,
      );

    console.log("the active node returns 502");
    await badGateway(n1);
    await serves("n2");

    console.log("both nodes return 502");
    await badGateway(n2);
    await reports(/CRIT: .*of web-service on n1: HTTP status 502.* keeps running/);
    const pid = await mainPid(n1);
    await serveHostName(n1);
    await n1.shell("systemctl reload nginx");
    await serves("n1");
    assertEquals(await mainPid(n1), pid);

    console.log("nginx cannot start on any node, and one node is repaired");
    for (const host of [n1, n2]) await host.write(SITE, "misspelled on;\n");
    await n1.shell("systemctl stop nginx");
    await reports(/CRIT: .*cannot run anywhere.*next attempt at/);
    await serveHostName(n1);
    await serves("n1");
    await serveHostName(n2);

    console.log("a misspelled unit is corrected");
    await apply("s/systemd:nginx/systemd:ngnix/; s/^auto_failback.*/&\\nretry_failed = false/", 1);
    await reports(/CRIT: .*cannot run anywhere/);
    await apply("s/systemd:ngnix/systemd:nginx/");
    await serves("n1", "n2");
    await reports(/^CLUSTER OK/);

    console.log("both resources are renamed");
    const pids = await Promise.all([n1, n2].map(mainPid));
    await apply("s/web-service/nginx-service/g; s/web-vip/site-vip/g");
    await until(
      "the new names are adopted",
      EVENTUAL_TIMEOUT_MS,
      async () =>
        (await n1.journal() + await n2.journal()).match(/Resource renamed/g)?.length === 2,
    );
    await reports(/^CLUSTER OK/);
    assertEquals(await Promise.all([n1, n2].map(mainPid)), pids);
    assertMatch((await n1.hb("move", GROUP_NAME)).output, /runs on/);
    await serves(pids[0] === "0\n" ? "n1" : "n2");
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);
