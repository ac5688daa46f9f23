/** The faults and checks between the commands of docs/guide.md, on four hosts with two networks. */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { GATEWAY } from "../../support/lab/nmcli.ts";
import { awaitServedBy, watchService } from "../e2e/continuity.ts";
import {
  EVENTUAL_TIMEOUT_MS,
  RELAXED,
  SERVICE_ADDRESS,
  type ServingCluster,
} from "../e2e/scenario.ts";
import { type GuideReader, WEBHOOK_ADDRESS, WORKING_DIRECTORY } from "./guide_reader.ts";
import { killNginx } from "./host_scenario.ts";
import { enableSsh } from "./ssh_access.ts";
import { alertsIn, WEBHOOK } from "./webhook.ts";

export interface Site extends Pick<ServingCluster, "probe" | "addressMonitor"> {
  readonly n1: BootedHost;
  readonly n2: BootedHost;
  readonly n3: BootedHost;
  readonly admin: BootedHost;
  /** The version to which the guide upgrades. */
  readonly executable: string;
}

export const sh = (host: BootedHost, line: string) =>
  host.run("sh", "-ec", `cd ${WORKING_DIRECTORY}; ${line}`);

export const awaitSuccess = (host: BootedHost, line: string) =>
  until(
    `${host.name}: ${line}`,
    EVENTUAL_TIMEOUT_MS,
    async () => (await sh(host, line)).code === 0,
  );

/** The guide's hosts have a default gateway, which a stand-in needs. */
const GATEWAY_UNIT = `[Unit]\nBefore=hb.service
[Service]\nType=oneshot\nExecStart=ip route replace default via ${GATEWAY}
[Install]\nWantedBy=multi-user.target\n`;

export async function prepareSite(lab: BootedLab, executable: string): Promise<Site> {
  const [n1, n2, n3, admin] = lab.hosts as [BootedHost, BootedHost, BootedHost, BootedHost];
  await enableSsh(lab.hosts);
  await Promise.all(lab.hosts.map((host) => host.shell(`mkdir -p ${WORKING_DIRECTORY}`)));
  await admin.copy(executable, "/usr/local/bin/hb", 0o755);
  await admin.write("/run/webhook.pl", WEBHOOK);
  await admin.shell(`ln -s /usr/local/bin ${WORKING_DIRECTORY}/dist && systemctl stop firewalld &&
    systemd-run perl /run/webhook.pl ${WEBHOOK_ADDRESS} /run/alerts`);
  for (const host of [n1, n2, n3]) {
    await host.write("/etc/systemd/system/gateway.service", GATEWAY_UNIT);
    await host.shell("systemctl enable --now gateway");
  }
  const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, RELAXED), lab.monitorAddresses()];
  return { n1, n2, n3, admin, executable, probe, addressMonitor };
}

export async function followGuide(site: Site, guide: GuideReader): Promise<void> {
  for (const chapter of [firstCluster, routineWork, monitoring, outages]) {
    await chapter(site, guide);
  }
  await guide.type("Before production");
  guide.assertFinished();
}

/** Waits for a boot, and repeats the steps of `enableSsh` that do not outlast one. */
async function awaitBoot(host: BootedHost): Promise<void> {
  host.switchOn();
  await host.booted();
  await host.shell("mount -t tmpfs -o mode=700 tmpfs /root && systemctl start ssh");
}

async function firstCluster({ n1, probe }: Site, guide: GuideReader): Promise<void> {
  await guide.type("Set up two nodes");
  await guide.type("Set up two nodes");
  await n1.powerOff();
  await guide.type("Crash a node");
  await awaitBoot(n1);
  await awaitSuccess(n1, "hb status --nagios");
  await guide.type("Add a second link");
  await guide.type("Add a witness");
  await awaitServedBy(probe, "n2");
}

async function routineWork(site: Site, guide: GuideReader): Promise<void> {
  const { n1, n2 } = site;
  await guide.type("Move the service");
  await guide.type("Patch and reboot a node");
  const assertUninterrupted = await watchService(n2, site);
  await sh(n1, "touch /run/old-boot; systemctl reboot");
  await awaitSuccess(n1, "test ! -e /run/old-boot -a -e /run/hb");
  await awaitBoot(n1);
  await guide.type("Patch and reboot a node");
  await awaitSuccess(n1, "hb status --nagios");
  await guide.type("Deploy the service's files");
  await n2.shell("grep 20m /etc/nginx/conf.d/uploads.conf");
  await guide.type("Deploy the service's files");
  for (const host of [n1, n2]) await host.shell("test ! -e /etc/nginx/conf.d/uploads.conf");
  await guide.type("Change the cluster's configuration");
  await n1.copy(site.executable, `${WORKING_DIRECTORY}/hb`, 0o755);
  await guide.type("Upgrade hb");
  await guide.type("Back up the cluster");
  await assertUninterrupted();
}

async function monitoring({ admin }: Site, guide: GuideReader): Promise<void> {
  await guide.type("Alerts");
  const tests = alertsIn(await admin.shell("cat /run/alerts")).filter(({ kind }) =>
    kind === "test"
  );
  assertEquals(tests.length, 4, "one from hb alert add, and one from each node");
  await guide.type("Nagios, Icinga and Checkmk");
  await guide.type("Prometheus and the status page");
}

async function outages({ n1, n2, n3 }: Site, guide: GuideReader): Promise<void> {
  for (const host of [n1, n2]) {
    await host.shell("echo 'typo;' >>/etc/nginx/nginx.conf");
    await killNginx(host);
    await awaitSuccess(host, "journalctl -u nginx | grep typo");
  }
  await guide.type("The service runs nowhere");
  for (const host of [n1, n2]) await host.shell("sed -i '$d' /etc/nginx/nginx.conf");
  await guide.type("The service runs nowhere");
  await awaitSuccess(n1, "hb status --nagios");
  await Promise.all([n2, n3].map((host) => host.powerOff()));
  await guide.type("The cluster has no quorum");
  await Promise.all([n2, n3].map(awaitBoot));
  await awaitSuccess(n1, "hb status --nagios");
}
