/**
 * Shared helpers of the tests on booted hosts: two hosts that are set up as the README describes,
 * and a client.
 */
import { assert } from "@std/assert";
import {
  type LabClusterOptions,
  labClusterToml,
  type LabHttpPoller,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import {
  COMPILED_HB,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  HB,
  RELAXED,
  type ScenarioOptions,
  SERVICE_ADDRESS,
} from "../e2e/scenario.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { rhelVersion } from "../../support/lab/rhel_layout.ts";
import { assertDaemonsRunOnThisDeno } from "../../support/lab/uncompiled_daemons.ts";
import { installCluster } from "./install_cluster.ts";
import type { AddressMonitor } from "../../support/lab/address_monitor.ts";

export interface BootedCluster {
  readonly n1: BootedHost;
  readonly n2: BootedHost;
  readonly probe: LabHttpPoller;
  readonly addressMonitor: AddressMonitor;
}

type HostOptions = Partial<LabClusterOptions> & Pick<ScenarioOptions, "measuresGaps">;

const problem = await bootProblem();

/**
 * Registers a test on two booted hosts whose cluster runs nginx as a systemd unit. The test body
 * starts when the client gets responses from n1.
 */
export function hostScenario(
  name: string,
  { measuresGaps, ...cluster }: HostOptions,
  play: (hosts: BootedCluster, context: Deno.TestContext) => Promise<void>,
): void {
  bareHostScenario(name, async (lab, context) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    const probe = lab.probe(SERVICE_ADDRESS, measuresGaps ? undefined : RELAXED);
    const addressMonitor = lab.monitorAddresses();
    await setUpWebCluster([n1, n2], cluster);
    await until(
      "n1 serves",
      EVENTUAL_TIMEOUT_MS,
      () => probe.last?.from === "n1",
      () => n1.diagnostics(),
    );
    await awaitBothReportActive({ n1, n2 }, "n1");
    await play({ n1, n2, probe, addressMonitor }, context);
  });
}

type Leg = (hosts: BootedCluster) => Promise<void>;

/**
 * Registers a journey: tests, called legs, that share the hosts of one `hostScenario`. Each leg
 * begins with the service on n1 and without failures. Returns the function that adds a leg.
 */
export function hostJourney(
  name: string,
  cluster: HostOptions,
): (name: string, play: Leg) => void {
  const legs: (readonly [string, Leg])[] = [];
  hostScenario(name, cluster, async (hosts, context) => {
    for (const [at, [name, play]] of legs.entries()) {
      if (at > 0) await returnToN1(hosts);
      assert(await context.step(name, () => play(hosts)), "the later legs did not run");
    }
  });
  return (name, play) => void legs.push([name, play]);
}

async function returnToN1(hosts: BootedCluster): Promise<void> {
  const { n1, n2, probe } = hosts;
  await n1.booted();
  const before = probe.last;
  await until("nginx responds", EVENTUAL_TIMEOUT_MS, () => probe.last !== before);
  if (probe.last?.from === "n2") {
    await awaitBothReportActive(hosts, "n2");
    await n2.shell(`hb move ${GROUP_NAME} n1 && hb clear ${GROUP_NAME}`);
  }
  await awaitBothReportActive(hosts, "n1");
  if (await failCountOnN1(hosts) !== 0) await n1.shell("hb cleanup");
  await until("n1 serves without failures", EVENTUAL_TIMEOUT_MS, async () => {
    const { state, busy, failcount } = await serviceStateOnN1(hosts) ?? {};
    return probe.last?.from === "n1" && state === "started" && busy === null && failcount === 0;
  });
}

/** Registers a test on booted hosts that do not have hb yet. */
export function bareHostScenario(
  name: string,
  play: (lab: BootedLab, context: Deno.TestContext) => Promise<void>,
  count = 2,
  networks = 1,
): void {
  Deno.test({
    name: problem === null ? name : `${name} (because ${problem})`,
    ignore: problem !== null,
    fn: async (context) => {
      const lab = await BootedLab.open(HB, count, networks);
      try {
        await play(lab, context);
        if (HB !== COMPILED_HB) await assertDaemonsRunOnThisDeno(lab.hosts);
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
  await replaceSite(host, pageOf(host.name));
}

/** Replaces the site of nginx's package. RHEL has it in the main file. */
export async function replaceSite(host: BootedHost, site: string): Promise<void> {
  if (rhelVersion() === null) return await host.write("/etc/nginx/sites-available/default", site);
  await host.shell("sed -i '/^  server {/,/^  }/d' /etc/nginx/nginx.conf");
  await host.write("/etc/nginx/conf.d/site.conf", site);
}

const pageOf = (
  name: string,
): string => `server { listen 80; keepalive_timeout 0; default_type text/plain;
  location / { return 200 "${name}\\n"; } }
`;
