/**
 * Names what this release does differently for this cluster, while a node runs the last release.
 * The notes are no warnings, because the configuration is sound. They end with the upgrade.
 */
import { guardedResourcesOf, unitOfResource } from "../../daemon/mod.ts";
import { hasReplicas, isSwitchoverVerified } from "../../engine/node/mod.ts";
import {
  type ClusterConfig,
  formatMillis,
  isBinding,
  LAST_RELEASE,
  mariadbGroupsOf,
  mountPointOf,
  needsStopProof,
  type NodeName,
  precedesRelease,
  resourcesHeldByVmWatchdog,
  statelessClonesOf,
  trustWindowOf,
  unitsOf,
} from "../../model/mod.ts";
import { joinWithAnd, type StatusDocument } from "../../views/status/mod.ts";
import { BUILD } from "../build_info.ts";
import type { CliIo } from "../io.ts";
import { addressesOf, serverAmong } from "../setup/sites.ts";
import { readUnitStorage } from "./data_places.ts";
import { releasesOf } from "./running_cluster.ts";

export async function upgradeNotes(
  config: ClusterConfig,
  node: NodeName,
  status: StatusDocument,
  io: Pick<CliIo, "runTool" | "isVirtualMachine">,
): Promise<readonly string[]> {
  const isPending = releasesOf(status).some(({ hb }) =>
    hb?.version && hb.version !== BUILD.version && precedesRelease(hb.version, "0.10.0")
  );
  if (!isPending || status.snapshot.cluster !== config.name) return [];
  const isHeld = resourcesHeldByVmWatchdog(config, node).length > 0 && await io.isVirtualMachine();
  const notes = [
    ...await guardNotes(config, node, io),
    ...applicationNotes(config),
    ...mariadbNotes(config),
    ...replicaNotes(config),
    ...isHeld ? ["You can set fencing.allow_vm_watchdog only after the last node's upgrade."] : [],
  ];
  return notes.length === 0 ? [] : [
    `The upgrade from ${LAST_RELEASE} changes the following:`,
    ...notes.map((note) => `  - ${note}`),
  ];
}

async function guardNotes(
  config: ClusterConfig,
  node: NodeName,
  { runTool }: Pick<CliIo, "runTool">,
): Promise<readonly string[]> {
  const managed = new Set(
    config.resources.flatMap((one) => [unitOfResource(one), mountPointOf(one)]),
  );
  const [units, disks]: [string[], string[]] = [[], []];
  for (const { id, unit, isScript } of guardedResourcesOf(config, node)) {
    if (isScript) {
      const { output } = await runTool(["systemctl", "show", "--value", "-pLoadState", "--", unit]);
      if (output.trim() === "loaded") units.push(unit);
      continue;
    }
    units.push(unit);
    if (unit.endsWith(".mount")) continue;
    for (const mount of (await readUnitStorage(unit, runTool)).mounts) {
      if (mount.isAutomatic || managed.has(mount.unit) || managed.has(mount.mountPoint)) continue;
      disks.push(
        `hb unmounts ${mount.mountPoint} when it stops ${id}, if the nodes share that disk. If ` +
          "the status then warns of that disk, run the command that it prints.",
      );
    }
  }
  return units.length === 0 ? [] : [
    `systemd starts ${joinWithAnd(units)} only where hb runs ${
      units.length > 1 ? "them" : "it"
    }. ` +
    "Before a manual start, run: hb maintenance on",
    ...disks,
  ];
}

/** The command names the address, because a group cannot be colocated with its own member. */
const applicationNotes = (config: ClusterConfig): readonly string[] =>
  unitsOf(config).flatMap((site) => {
    const clones = statelessClonesOf(config, site.name);
    const services = config.resources.filter(({ id }) => clones.some(({ of }) => of === id));
    const [server, [address]] = [serverAmong(services, config), addressesOf(site)];
    if (server === undefined || address === undefined) return [];
    const tied = config.colocations.filter((one) => one.resource === address.id && isBinding(one));
    return clones.filter(({ name, of }) =>
      of !== server.id && tied.every((one) => one.with !== name)
    )
      .map(({ of }) =>
        `${site.name} keeps its address if ${of} runs nowhere. If the address must stop then, ` +
        `run: hb constraint add colocation ${address.id} ${of}`
      );
  });

const mariadbNotes = (config: ClusterConfig): readonly string[] =>
  mariadbGroupsOf(config).flatMap(({ name }) => [
    `The address of ${name} follows the data, so a move waits for a server that lags. To fail ` +
    `over after replication has stopped, run: hb accept-data-loss ${name} NODE`,
    ...lateFencingNotes(name, config),
    `Upgrade the active node of ${name} last. Otherwise ${name} can neither move nor fail over ` +
    "until its standby is upgraded too.",
  ]);

const replicaNotes = (config: ClusterConfig): readonly string[] =>
  unitsOf(config).filter(hasReplicas).flatMap((unit) => [
    ...lateFencingNotes(unit.name, config),
    ...isSwitchoverVerified(unit) ? [] : [
      `hb cannot verify a planned switchover of ${unit.name}. Check its replication, and run: ` +
      `hb move ${unit.name} --force`,
    ],
  ]);

/** A third node would know if the primary had continued alone, and a mere timeout is never late. */
const lateFencingNotes = (name: string, config: ClusterConfig): readonly string[] =>
  config.nodes.length !== 2 || !needsStopProof(config) ? [] : [
    `A failed primary of ${name} must be fenced or confirmed off within ` +
    `${formatMillis(trustWindowOf(config))} of its last heartbeat. To fail over later, also run: ` +
    `hb accept-data-loss ${name} NODE`,
  ];
