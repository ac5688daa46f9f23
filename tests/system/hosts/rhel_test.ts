/** Tests hb on booted test hosts that are set up to imitate RHEL-specific behavior. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { expectExit } from "./expect_exit.ts";
import { awaitBothReportActive, bareHostScenario, setUpWebCluster } from "./host_scenario.ts";

/** Sets up HTTPS with a certificate that is trusted only through the CA bundle path of RHEL 10. */
const HTTPS = String
  .raw`set -e; mkdir -p /etc/pki/ca-trust/extracted/pem; cd /etc/pki/ca-trust/extracted/pem
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=web -keyout key \
  -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE -out tls-ca-bundle.pem
echo "server { listen 443 ssl; ssl_certificate $PWD/tls-ca-bundle.pem; ssl_certificate_key $PWD/key;
  return 200; }" >/etc/nginx/conf.d/https.conf`;

/**
 * The TOML keys for the resource's HTTPS health check and its `preflight` command, which tests
 * whether the node could start the resource. The command records its control group.
 */
const SERVICE = `check = { http = "https://127.0.0.1/" }
preflight = ["sh", "-c", "nginx -t && cat /proc/self/cgroup >/root/part && mv /root/part /root/verified"]`;

/** A fake sbd. Like the real one, it waits while its disk is missing. */
const SBD = `#!/bin/sh
until [ -e /root/disk ]; do sleep 0.1; done
sleep 1000 & echo $! >/run/sbd.pid
`;

/** Kills the daemon, and waits until systemd has restarted it. */
async function crashDaemon(host: BootedHost): Promise<void> {
  const killed = (await host.shell("systemctl show -P MainPID hb")).trim();
  await host.shell(`kill -9 ${killed}`);
  const isBack = async () => {
    // Two queries could combine the old daemon's state with the PID of one that is still starting.
    const lines = (await host.shell("systemctl show -p ActiveState,MainPID hb")).split("\n");
    return lines.includes("ActiveState=active") && !lines.includes(`MainPID=${killed}`);
  };
  await until(
    "the daemon has restarted",
    EVENTUAL_TIMEOUT_MS,
    isBack,
    () => host.diagnostics(),
    100,
  );
}

bareHostScenario("hb works with RHEL's file paths, systemd units and host names", async (lab) => {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  await Promise.all(lab.hosts.map((host) => host.shell(HTTPS)));
  const group = {
    name: GROUP_NAME,
    address: SERVICE_ADDRESS,
    agent: "systemd:nginx",
    prefer: ["n1"],
    more: SERVICE,
  };
  await setUpWebCluster(lab.hosts, { groups: [group], deadtime: "5s", initdead: "10s" });
  await awaitBothReportActive({ n1, n2 }, "n1");

  console.log("an HTTPS check finds the CA bundle");
  const status = async () => (await n1.hb("status")).output;
  await until(
    "the check passes",
    EVENTUAL_TIMEOUT_MS,
    async () => /1\/ passing/.test(await status()),
    status,
  );

  console.log("systemd runs the preflight");
  await until(
    "n2 is verified",
    EVENTUAL_TIMEOUT_MS,
    async () => (await n2.run("ls", "/root/verified")).code === 0,
  );
  assertMatch(await n2.shell("cat /root/verified"), /system\.slice\/hb-preflight-/);

  console.log("hb check advises a persistent journal, and hb report has rsyslog's lines");
  const volatile = /The journal is not persistent.* run: (.*)/;
  assertNotMatch((await n2.hb("check")).output, volatile);
  await n2.shell(`mkdir -p /etc/systemd/journald.conf.d
    printf '[Journal]\\nStorage=auto\\n' >/etc/systemd/journald.conf.d/auto.conf
    rm -r /var/log/journal; systemctl restart systemd-journald
    printf 'Jan  1 n2 hb[7]: before the reset\\nJan  1 n2 sshd[8]: private\\n' >/var/log/messages`);
  await n2.shell(volatile.exec((await n2.hb("check")).output)![1]!);
  await until(
    "the advice has ended",
    EVENTUAL_TIMEOUT_MS,
    async () => !volatile.test((await n2.hb("check")).output),
  );
  const report = await n2.shell("hb report --here");
  assertMatch(report, /hb\[7\]: before the reset/);
  assertNotMatch(report, /sshd\[8\]/);

  console.log("hb check reports the stop settings of nginx.service and httpd.service");
  await expectExit(
    n2.hb("check"),
    0,
    /Slow stop: nginx.service waits up to 5s .* TimeoutStopSec=1s/,
  );
  await n2.shell(`mkdir /etc/systemd/system/nginx.service.d; cd /etc/systemd/system/nginx.service.d
    printf '[Service]\\nExecStop=\\nKillSignal=SIGWINCH\\nTimeoutStopSec=90\\n' >httpd.conf
    systemctl daemon-reload`);
  await expectExit(
    n2.hb("check"),
    0,
    /\d:\d+: warning: Slow stop: nginx.service waits up to (90s|1m ?30s)/,
  );

  console.log("a crashed daemon does not wait for sbd, also after an upgrade from 0.2.0");
  await n1.write("/usr/sbin/sbd", SBD, 0o755);
  await n1.shell(`set -e; cd /etc/systemd/system; mkdir hb.service.requires
    ln -s $PWD/hb-sbd.service hb.service.requires; hb install
    systemctl start --no-block hb-sbd; test -L multi-user.target.wants/hb-sbd.service`);
  await crashDaemon(n1);

  console.log("a renamed host warns, and survives a crash of the daemon");
  await n1.shell("hostname n1.example.com");
  const warning = /Host name changed: n1 is now called n1\.example\.com/;
  assertMatch((await n1.hb("status", "--nagios")).output, warning);
  await expectExit(n1.hb("check"), 0, warning);
  await crashDaemon(n1);
  await awaitBothReportActive({ n1, n2 }, "n1");
  assertMatch((await n1.hb("status", "--nagios")).output, warning);
  assertEquals(await n2.shell(`ip address show to ${SERVICE_ADDRESS}`), "");

  console.log("it starts again as its node, but a copy with another MAC address does not");
  await n1.shell("systemctl stop hb; rm -rf /run/hb; systemctl start hb");
  await awaitBothReportActive({ n1, n2 }, "n2");
  assertMatch((await n1.hb("status", "--nagios")).output, warning);
  await n1.shell("systemctl stop hb; rm -rf /run/hb; ip link set eth0 address 02:00:00:00:00:99");
  await expectExit(n1.run("timeout", "30", "hb", "run"), 78, /n1\.example\.com/);

  console.log("haclient gets RHEL's group ID");
  await n2.shell("sed -i /^haclient:/d /etc/group /etc/gshadow; hb install");
  assertMatch(await n2.shell("getent group haclient"), /:189:/);
});
