/**
 * Shared helpers of the tests on booted hosts: two hosts that are set up as the README describes,
 * and a client.
 */
import {
  type LabClusterOptions,
  labClusterToml,
  type LabHttpPoller,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { installCluster } from "./install_cluster.ts";
import type { AddressMonitor } from "../../support/lab/address_monitor.ts";

export interface BootedCluster {
  readonly n1: BootedHost;
  readonly n2: BootedHost;
  readonly probe: LabHttpPoller;
  readonly addressMonitor: AddressMonitor;
}

const problem = await generalSkipReason();

/**
 * Registers a test on two booted hosts whose cluster runs nginx as a systemd unit. The test body
 * starts when the client gets responses from n1.
 */
export function hostScenario(
  name: string,
  cluster: Partial<LabClusterOptions>,
  play: (hosts: BootedCluster) => Promise<void>,
): void {
  bareHostScenario(name, async (lab) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS), lab.monitorAddresses()];
    await setUpWebCluster([n1, n2], cluster);
    await until(
      "n1 serves",
      EVENTUAL_TIMEOUT_MS,
      () => probe.last?.from === "n1",
      () => n1.diagnostics(),
    );
    await awaitBothReportActive({ n1, n2 }, "n1");
    await play({ n1, n2, probe, addressMonitor });
  });
}

/** Registers a test on booted hosts that do not have hb yet. */
export function bareHostScenario(
  name: string,
  play: (lab: BootedLab) => Promise<void>,
  count = 2,
  networks = 1,
): void {
  Deno.test({
    name: problem === null ? name : `${name} (because ${problem})`,
    ignore: problem !== null,
    fn: async () => {
      const lab = await BootedLab.open(HB, count, networks);
      try {
        await play(lab);
      } catch (cause) {
        for (const host of lab.hosts) console.error(await host.diagnostics());
        throw cause;
      } finally {
        await lab.close();
      }
    },
  });
}

/** Waits until both hosts report the group as active on `activeNode`. */
export async function awaitBothReportActive(
  { n1, n2 }: Pick<BootedCluster, "n1" | "n2">,
  activeNode: string,
): Promise<void> {
  await Promise.all([n1, n2].map((host) => host.sees(GROUP_NAME, activeNode, EVENTUAL_TIMEOUT_MS)));
}

/**
 * Kills all of nginx's processes. The exit status is ignored, because systemctl fails if the
 * workers exit before it signals them.
 */
export const killNginx = (on: BootedHost) => on.run("systemctl", "kill", "--signal=KILL", "nginx");

/** Prints the client's longest downtime since `began`. */
export function printDowntime(probe: LabHttpPoller, began: number, what: string): void {
  const gap = Math.round(probe.longestGap(began));
  console.log(`${what}: the client waited ${gap} ms`);
}

/** Returns the state of the nginx resource on n1, as reported by n2. */
export async function serviceStateOnN1({ n2 }: Pick<BootedCluster, "n2">) {
  const unit = (await n2.status())?.snapshot.units.find(({ name }) => name === GROUP_NAME);
  const service = unit?.resources.find(({ id }) => id === "web-service");
  return service?.on.find(({ node }) => node === "n1");
}

export const failCountOnN1 = async (
  hosts: Pick<BootedCluster, "n2">,
): Promise<number | undefined> => (await serviceStateOnN1(hosts))?.failcount;

/** Follows the README's steps to create a cluster on hosts that have only nginx. */
export async function setUpWebCluster(
  hosts: readonly BootedHost[],
  cluster: Partial<LabClusterOptions>,
  executable: string = HB[0],
): Promise<void> {
  const file = labClusterToml({
    nodes: hosts.map(({ name }) => name),
    directory: "/etc/hb",
    groups: [{
      name: GROUP_NAME,
      address: SERVICE_ADDRESS,
      agent: "systemd:nginx",
      prefer: ["n1"],
    }],
    ...cluster,
  });
  for (const host of hosts) await serveHostName(host);
  await installCluster(hosts, executable, file);
}

/** Configures nginx to answer every request with the host's name. */
export async function serveHostName(host: BootedHost): Promise<void> {
  await host.write("/etc/nginx/sites-available/default", pageOf(host.name));
}

const pageOf = (name: string): string =>
  `server { listen 80; keepalive_timeout 0; default_type text/plain;
  location / { return 200 "${name}\\n"; } }
`;

async function generalSkipReason(): Promise<string | null> {
  const reason = Deno.env.get("HB_NO_BINARY");
  return reason ?? await bootProblem();
}
