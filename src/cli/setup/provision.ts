/**
 * The steps that turn a host into a cluster node. Starting hb is the last step, so a host that runs
 * hb is fully set up. If hb does not run there yet, all steps can safely be repeated, because each
 * is idempotent.
 */
import { configuredVipAddresses, generateKeysFileText, parseKeysFile } from "../../config/mod.ts";
import { ARCHITECTURE } from "../../host/mod.ts";
import { type ClusterConfig, linkInterfaceOnNode, networkLinksOfNode } from "../../model/mod.ts";
import { BUILD } from "../build_info.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import type { CliIo } from "../io.ts";
import { abortProcedure, runAllOrAbort } from "../ssh/failure.ts";
import { DaemonStart, type Handover } from "./handover.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import type { HostInspectionResult } from "./inventory.ts";
import { listeningAddressesOnPort } from "./network.ts";
import { abortIfVirtualIpsAreClaimed } from "./other_managers.ts";
import { planLinkPorts } from "./ports.ts";
import type { ProcedurePlan, ProcedureStep } from "../ssh/procedure.ts";
import {
  type HostRole,
  planDisablingSystemdUnits,
  planRemainingHandovers,
  planShorterStops,
} from "./services.ts";

export interface ClusterConfigAndKeys {
  readonly text: string;
  readonly config: ClusterConfig;
  readonly keys: string;
}

export interface HostProvisioningSteps {
  /** The steps that install hb and its files, without interrupting any running service. */
  readonly prepare: readonly ProcedureStep[];
  readonly release: readonly Handover[];
  readonly start: readonly DaemonStart[];
}

/**
 * The temporary path to which the hb executable is uploaded. /tmp and home directories are
 * unsuitable because they may be mounted noexec.
 */
const UPLOAD = "/usr/local/bin/hb-setup";

export async function planHostProvisioning(
  inventory: HostInspectionResult,
  files: ClusterConfigAndKeys,
  role: HostRole = {},
): Promise<HostProvisioningSteps> {
  const { host, isRunning } = inventory;
  const isWitness = isWitnessHost(host, files.config);
  if (isRunning) {
    const release = isWitness ? [] : await planRemainingHandovers(host, files.config);
    return { prepare: [], release, start: [] };
  }
  await abortIfVirtualIpsAreClaimed(host, [...configuredVipAddresses(files.config)]);
  const release = isWitness ? [] : await planDisablingSystemdUnits(host, files.config, role);
  await requireFreePorts(host, files.config);
  return {
    prepare: await planHbInstallation(inventory, files),
    release,
    start: [new DaemonStart(host)],
  };
}

/**
 * Groups the setup steps of all hosts into three phases: install hb, stop the services, and start
 * hb. This ensures that hb is installed on every host before any service stops.
 */
export const groupStepsIntoPhases = (
  provisions: readonly HostProvisioningSteps[],
): ProcedurePlan["phases"] =>
  (["prepare", "release", "start"] as const).map((phase) =>
    provisions.flatMap((one): readonly ProcedureStep[] => one[phase])
  );

export const isWitnessHost = (host: RootShellHost, { nodes }: ClusterConfig): boolean =>
  nodes.some(({ name, witness }) => name === host.name && witness);

/**
 * Returns the steps that install hb and its files on a host. They do not interrupt running services
 * or other cluster software.
 */
export async function planHbInstallation(
  inventory: HostInspectionResult,
  { text, config, keys }: ClusterConfigAndKeys,
): Promise<readonly ProcedureStep[]> {
  const { host, configText } = inventory;
  const step = (what: string, run: ProcedureStep["run"]): ProcedureStep => ({
    where: host.name,
    what,
    run,
  });
  const ports = await checkLinks(inventory, config);
  const hasFirewall = (await host.unit("firewalld")).isActive;
  const firewall = hasFirewall ? ` and open ${ports.join(", ")} in firewalld` : "";
  const closed = hasFirewall ? await planLinkPorts(inventory, config) : [];
  const opens = closed.flatMap(({ opens = [] }) => opens);
  return [
    ...await host.read(config.keysFile) === keys
      ? []
      : [step(`write ${config.keysFile}`, () => host.write(config.keysFile, keys, "600"))],
    ...configText === text
      ? []
      : [step(`write ${DEFAULT_CONFIG_PATH}`, () => host.write(DEFAULT_CONFIG_PATH, text, "600"))],
    // Run `hb install` after cluster.toml is written, because it reads that file to select the
    // firewalld zones.
    {
      opens,
      ...await needsExecutable(host)
        ? step(`install hb ${BUILD.version}${firewall}`, async () => {
          await host.write(UPLOAD, { executable: true }, "700");
          await host.run(sh`trap 'rm -f ${UPLOAD}' EXIT; ${UPLOAD} install`);
        })
        : step(`use the installed hb${firewall}`, () => host.run("hb install")),
    },
    ...await planShorterStops(host, config),
    step("run hb check", () => host.run("hb check >&2")),
  ];
}

const requireFreePorts = (host: RootShellHost, { links }: ClusterConfig): Promise<unknown> =>
  runAllOrAbort(
    networkLinksOfNode(links, host.name),
    async ({ port }) => {
      if ((await listeningAddressesOnPort(host, "udp", port)).length > 0) {
        host.fail(`another program uses the heartbeat port ${port}/udp`);
      }
    },
  );

/**
 * Aborts if the host lacks an address that cluster.toml assigns to it. Returns a description of
 * each heartbeat port, e.g. `694/udp for eth0`.
 */
const checkLinks = (
  { host, addresses }: HostInspectionResult,
  { links }: ClusterConfig,
): Promise<readonly string[]> =>
  runAllOrAbort(networkLinksOfNode(links, host.name), (link) => {
    const own = link.kind === "ucast" ? link.addresses[host.name] : undefined;
    // Do not check a link-local address, because the host's address list contains only addresses of
    // global scope.
    if (own && !own.startsWith("fe80:") && !addresses.some(({ address }) => address === own)) {
      host.fail(`cluster.toml gives this node the address ${own}, which the host does not have`);
    }
    return `${link.port}/udp for ${linkInterfaceOnNode(link, host.name)}`;
  });

async function needsExecutable(host: RootShellHost): Promise<boolean> {
  const installed = (await host.run("hb version || true")).trim();
  const [, version, commit] = /^hb (\S+) \(commit ([^,]+),/.exec(installed) ?? [];
  if (version === BUILD.version && commit === BUILD.commit) return false;
  if (await host.succeeds('hb=$(realpath "$(command -v hb)"); rpm -qf "$hb" || dpkg -S "$hb"')) {
    if (version === BUILD.version) return false;
    host.fail(
      `a package provides ${installed || "hb"}; install the package of hb ${BUILD.version}`,
    );
  }
  const architecture = (await host.run("uname -m")).trim();
  if (architecture !== ARCHITECTURE) {
    host.fail(
      `this hb is built for ${ARCHITECTURE}, but the host is ${architecture}; first install the ` +
        `${architecture} build of hb ${BUILD.version} there`,
    );
  }
  if ((await host.unit("fapolicyd")).isActive) {
    host.fail("fapolicyd would block the copied executable; install the hb package first");
  }
  if (BUILD.commit === "source") {
    abortProcedure("Cannot copy hb from source: run deno task build and use dist/hb");
  }
  return true;
}

/**
 * Returns the text of the keys file to install on all hosts. It uses `supplied` if given. Otherwise
 * it reuses a keys file that an interrupted setup left on the hosts, or generates a new key.
 */
export async function reuseOrGenerateKeysFile(
  hosts: readonly RootShellHost[],
  path: string,
  io: CliIo,
  supplied: string | null = null,
): Promise<string> {
  const found = await runAllOrAbort(hosts, async (host) => {
    const text = await host.read(path);
    if (text === null) return [];
    if (parseKeysFile(text, path).keys === null) {
      host.fail(`${path} is invalid; correct or remove it`);
    }
    if (supplied !== null && text !== supplied) {
      host.fail(`${path} differs from the keys file to deploy; remove the obsolete one`);
    }
    return text;
  });
  const [keys, different] = new Set(found.flat());
  if (different !== undefined) {
    abortProcedure(`${path} differs between the hosts; remove the obsolete file`);
  }
  return supplied ?? keys ?? generateKeysFileText(io.randomBytes);
}
