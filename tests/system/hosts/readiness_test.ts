/** Tests the comparison of a standby with the active node, against real firewalld and nginx. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { findUnitPorts } from "../../../src/host/net/listeners.ts";
import { eventuallyMatches } from "../../support/eventually.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME } from "../e2e/scenario.ts";
import { awaitBothReportActive, hostScenario } from "./host_scenario.ts";

const PORTS = `server { listen 8443; listen 8444; listen 127.0.0.1:8445; listen 9005; }\n`;

hostScenario(
  "a port that is closed or occupied on the standby warns and refuses a move",
  {},
  async (hosts) => {
    const { n1, n2, probe } = hosts;
    let output = "";
    const status = (pattern: RegExp): Promise<RegExpExecArray> =>
      until(
        `the status matches ${pattern}`,
        3 * EVENTUAL_TIMEOUT_MS,
        async () => pattern.exec(output = (await n1.hb("status", "--nagios")).output),
        () => output,
        1000,
      );

    // 8444 is private on both nodes, 8445 is local, and a range admits 9005 on the standby.
    await Promise.all([
      n1.shell("firewall-cmd --add-port=8443/tcp --add-port=8445/tcp --add-port=9005/tcp"),
      n2.shell("firewall-cmd --add-port=9000-9010/tcp"),
      ...[n1, n2].map((host) => host.write("/etc/nginx/conf.d/ports.conf", PORTS)),
    ]);
    await n1.shell("systemctl reload nginx");
    const [, remedy = ""] = await status(/8443\/tcp, .* closed on n2 .*? Run on n2: ([^;|]+)/);
    assertNotMatch(output, /8444|8445|9005/);
    const found = await findUnitPorts("nginx.service", async (argv) => {
      const { code, output } = await n1.run(...argv);
      return { status: code, output: output.trim() };
    });
    assert(found.ok);
    assertEquals(found.value.map(({ port }) => port).toSorted(), [80, 8443, 8444, 9005]);
    const closed = await n1.hb("move", GROUP_NAME, "n2");
    assert(closed.code !== 0, closed.output);
    assertMatch(closed.output, /8443\/tcp .* closed on n2.* wait until hb status no longer warns/s);
    await n2.shell(remedy);
    await status(/^CLUSTER OK/);

    await n2.shell("systemd-run --unit=manual --property=Type=forking /usr/sbin/nginx");
    const refused = await n1.hb("move", GROUP_NAME, "n2");
    assert(refused.code !== 0, refused.output);
    assertMatch(refused.output, /port 80\/tcp is in use by nginx \(PID \d+ in manual\.service\)/);
    await status(/Node not ready: n2 .* port 80\/tcp/);

    await n2.shell("systemctl stop manual");
    assertEquals((await n1.hb("move", GROUP_NAME, "n2")).code, 0);
    await awaitBothReportActive(hosts, "n2");
    await until("n2 serves", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n2");
    await status(/^CLUSTER OK/);
    assertNotMatch(await n1.journal(), /Node not ready: n1/);
  },
);

const DROP_IN = "/etc/systemd/system/nginx.service.d/test.conf";

hostScenario(
  "a standby is not ready if its unit lacks what systemd needs",
  {},
  async ({ n1, n2 }) => {
    const status = async (): Promise<string> => (await n1.hb("status", "--nagios")).output;
    const change = async (settings: string): Promise<void> => {
      await n2.write(DROP_IN, `[Service]\n${settings}\n`);
      await n2.shell("systemctl daemon-reload; hb cleanup");
    };
    const expectWith = async (settings: string, pattern: RegExp): Promise<void> => {
      await change(settings);
      const output = await status();
      assertMatch(output, pattern, `${settings}: ${output}`);
    };
    await n2.shell("mkdir -p /etc/systemd/system/nginx.service.d");
    await expectWith("User=absent", /n2 would fail to start web-service: the user absent/);
    await expectWith("SupplementaryGroups=absent", /the group absent/);
    await expectWith("WorkingDirectory=/srv/absent", /the working directory \/srv\/absent/);
    await expectWith("EnvironmentFile=/etc/absent", /the environment file \/etc\/absent/);
    const oneshot = "[Service]\nType=oneshot\nExecStart=/bin/true\n";
    await n2.write("/etc/systemd/system/secrets.service", oneshot);
    await n2.write("/usr/lib/systemd/system/packaged.service", oneshot);
    await n2.write("/etc/systemd/system/daemon.service", "[Service]\nExecStart=/bin/sleep 9\n");
    const after = (dependency: string, unit: string): string =>
      `EnvironmentFile=/etc/absent\n[Unit]\n${dependency}=${unit}.service\nAfter=${unit}.service`;
    for (
      const forgotten of [
        after("Wants", "packaged"),
        after("Wants", "absent"),
        after("Requires", "daemon"),
        after("Requires", "systemd-journald"),
        "EnvironmentFile=/etc/absent\n[Unit]\nWants=secrets.service",
      ]
    ) await expectWith(forgotten, /would fail to start .* the environment file \/etc\/absent/);
    await n2.shell("echo 'tmpfs /srv/my-data tmpfs noauto' >>/etc/fstab");
    for (
      const harmless of [
        "EnvironmentFile=-/etc/absent\nWorkingDirectory=-/srv/absent",
        "DynamicUser=yes\nUser=absent\nStateDirectory=absent\nWorkingDirectory=/var/lib/absent",
        "EnvironmentFile=/run/absent",
        after("Requires", "packaged"),
        after("Wants", "secrets"),
        "WorkingDirectory=/srv/my-data/app",
      ]
    ) await expectWith(harmless, /^CLUSTER OK/);

    await n1.shell(`hb set resource.web-service.preflight '["nginx", "-t"]'`);
    await n2.shell("cd /etc/nginx; cp nginx.conf new.conf; echo mistyped >>nginx.conf");
    const moved = "ExecStartPre=\nExecStart=\nExecStart=/usr/sbin/nginx -c /etc/nginx/new.conf";
    // `hb cleanup` waits only a few seconds, and these verifications run two syntax tests.
    await change(moved);
    await eventuallyMatches(status, /tests other files than its unit starts/);
    const [, repair] = /Run: (.*?')\. /.exec(await status()) ?? [];
    await n1.shell(`cp /etc/nginx/nginx.conf /etc/nginx/new.conf; ${repair}`);
    await eventuallyMatches(status, /^CLUSTER OK(?!.*tests other files)/);

    await n2.shell("hostname renamed; hb cleanup");
    await eventuallyMatches(status, /Host name changed: n2 is now called renamed/);
  },
);
