/** `pcs cluster setup`: creates a cluster without resources. */
import { formatTomlValue, guaranteesOf } from "../../config/mod.ts";
import type { PcsClusterSetupRequest } from "../../interop/tools/mod.ts";
import { formatMillis } from "../../model/mod.ts";
import { splitBrainProtectionLines } from "../check/check.ts";
import type { ExitCode } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import { parseConfigOrAbort, runAllOrAbort } from "../ssh/failure.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import { type HostInspectionResult, inspectSetupHost } from "./inventory.ts";
import type { InspectedHostAddress } from "../ssh/addresses.ts";
import { dynamicAddressWarnings } from "./network.ts";
import { type ProcedurePlan, runProcedure } from "../ssh/procedure.ts";
import { planHostProvisioning, reuseOrGenerateKeysFile } from "./provision.ts";
import { awaitNodesJoined } from "./verify.ts";
import { fetchClusterSnapshotViaHost } from "../ssh/cluster_status.ts";

export const runPcsClusterSetup = (
  request: PcsClusterSetupRequest,
  io: CliIo,
): Promise<ExitCode> =>
  runProcedure(
    "tool pcs cluster setup",
    request.nodes.map(({ name }) => name),
    async (connect) => await planCluster(request, await connect(), io),
    { operands: [], flags: new Set(["yes"]), values: new Map(), lists: new Map() },
    io,
  );

/**
 * Aborts unless `name` is the host name. hb names a node after its host, so later commands would
 * fail otherwise.
 */
export function requireNodeNameIsHostName(host: RootShellHost, name: string): void {
  if (host.name === name) return;
  host.fail(
    `the node name ${name} is not the host name. Use ${host.name}, or run there: ` +
      `hostnamectl set-hostname ${name}`,
  );
}

async function planCluster(
  request: PcsClusterSetupRequest,
  hosts: readonly RootShellHost[],
  io: CliIo,
): Promise<ProcedurePlan> {
  const all = await runAllOrAbort(
    [...request.nodes.entries()],
    async ([at, { name, addresses }]) => {
      const host = hosts[at] as RootShellHost;
      requireNodeNameIsHostName(host, name);
      const inventory = await inspectSetupHost(host);
      const ends = await runAllOrAbort(
        addresses.length > 0 ? addresses : [name],
        (address) => resolve(address, inventory, hosts),
      );
      dynamicAddressWarnings(name, ends).forEach((line) => io.printError(line));
      return { ...inventory, ends };
    },
  );
  const text = emptyCluster(request, all);
  const config = parseConfigOrAbort(text);
  // Refuse a host that already belongs to a cluster. Accept it if it has exactly the cluster.toml
  // that this setup would write, so that an interrupted setup can be run again.
  await runAllOrAbort(all, ({ host, configText, isRunning, hasState }) => {
    if (configText === null ? isRunning || hasState : configText !== text) {
      host.fail("the host already belongs to a cluster. To discard it, run: pcs cluster destroy");
    }
  });
  const keys = await reuseOrGenerateKeysFile(hosts, config.keysFile, io);
  const provisions = await runAllOrAbort(
    all,
    (one) => planHostProvisioning(one, { text, config, keys }),
  );
  const systemctl = (verb: "enable" | "start") =>
    hosts.filter(() => request[verb]).map((host) => ({
      where: host.name,
      what: `${verb} hb`,
      run: () => host.run(sh`systemctl ${verb} hb`),
    }));
  return {
    phases: [provisions.flatMap(({ prepare }) => prepare), systemctl("enable"), systemctl("start")],
    finish: async (timeout) => {
      if (request.start) {
        const observe = () => fetchClusterSnapshotViaHost(hosts[0] as RootShellHost);
        await awaitNodesJoined(
          hosts.map(({ name }) => name),
          observe,
          request.timeout ?? timeout,
          io,
        );
      }
      io.print([
        ...splitBrainProtectionLines(guaranteesOf(config)),
        "",
        "Cluster has been successfully set up.",
      ]);
    },
  };
}

/**
 * Resolves `name` to one of the addresses of `host`. The name is looked up on all `hosts`, because
 * the host itself often resolves its own name to a loopback address.
 */
async function resolve(
  name: string,
  { host, addresses }: HostInspectionResult,
  hosts: readonly RootShellHost[],
): Promise<InspectedHostAddress> {
  const answers = await runAllOrAbort(
    hosts,
    (one) => one.run(sh`getent ahosts -- ${name} || true`),
  );
  const resolved = [name, ...answers.join("\n").split(/\s+/)];
  return addresses.find(({ address }) => resolved.includes(address)) ??
    host.fail(
      `${name} does not resolve to an address of this host. Specify addr= with one of: ` +
        addresses.map(({ address }) => address).join(", "),
    );
}

interface Member {
  readonly host: RootShellHost;
  /** The host's address on each link. */
  readonly ends: readonly InspectedHostAddress[];
}

function emptyCluster(
  { name, deadtime, waitForAll }: PcsClusterSetupRequest,
  members: readonly Member[],
): string {
  const links = (members[0]?.ends ?? []).flatMap((first, link) => {
    const valuesOf = (key: "address" | "interface") =>
      members.map(({ host, ends }) => [host.name, ends[link]?.[key] ?? ""] as const);
    const different = valuesOf("interface").filter(([, device]) => device !== first.interface);
    return [
      "",
      "[[link]]",
      'kind = "ucast"',
      `interface = ${formatTomlValue(first.interface)}`,
      ...different.length === 0
        ? []
        : [`interfaces = ${formatTomlValue(Object.fromEntries(different))}`],
      `addresses = ${formatTomlValue(Object.fromEntries(valuesOf("address")))}`,
    ];
  });
  return [
    "# Change this file on all nodes with pcs or `hb config edit`. See `man cluster.toml`.",
    "",
    "[cluster]",
    `name = ${formatTomlValue(name)}`,
    `keepalive = "${formatMillis(Math.min(1000, Math.floor(deadtime / 5)))}"`,
    `deadtime = "${formatMillis(deadtime)}"`,
    "encrypt = true",
    "auto_failback = true # as in Pacemaker, only scores such as stickiness control failback",
    ...waitForAll === null ? [] : [`wait_for_all = ${waitForAll}`],
    ...members.flatMap(({ host }) => ["", "[[node]]", `name = ${formatTomlValue(host.name)}`]),
    ...links,
    "",
  ].join("\n");
}
