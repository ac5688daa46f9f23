/** Fences with SCSI-3 persistent reservations on the disks of `--disk`. */
import { type ClusterConfig, isDiskAgent, reservationKey } from "../../../model/mod.ts";
import { abortProcedure, runAllOrAbort } from "../../ssh/failure.ts";
import { sh } from "../../ssh/host.ts";
import { callAgent } from "./agent.ts";
import { type Findings, lastLine, type Survey } from "./method.ts";

export const sharedDisksOf = ({ resources }: ClusterConfig): readonly string[] =>
  resources.flatMap(({ agent, params }) => isDiskAgent(agent) ? params["device"] ?? [] : []);

/** A script that lists the disk's keys. A key on one path or member would not cover the others. */
export const readKeys = (
  disk: string,
): string => sh`{ ! lsblk -dno TYPE ${disk} | grep -E 'lvm|mpath|raid|crypt' >&2 &&
sg_persist -n -i -k -d ${disk}; }`;

export async function findReservableDisks({ config, hosts }: Survey): Promise<Findings> {
  const disks = sharedDisksOf(config);
  if (disks.length === 0) {
    abortProcedure("No shared disk: --fencing scsi requires --disk DEVICE:DIRECTORY.");
  }
  const keys = hosts.map(({ name }) => reservationKey(config.name, name));
  const mounts = await runAllOrAbort(hosts, async (host) => {
    await runAllOrAbort(disks, async (disk) => {
      const { status, stdout, stderr } = await host.shell.run(readKeys(disk));
      if (status !== 0) {
        host.fail(
          `No SCSI reservations: ${disk} is no SCSI disk that supports them (${
            lastLine(stderr)
          }). ` +
            "Choose another method for --fencing.",
        );
      }
      const registered = stdout.match(/(?<=^\s+0x)\w+$/gm) ?? [];
      if (registered.some((key) => !keys.includes(key))) {
        host.fail(
          `Disk reserved: ${disk} has keys of another cluster or node. This command locks out the ` +
            `owners of all its keys (${
              registered.map((key) => `0x${key}`).join(", ")
            }), so run it ` +
            `only if none of them uses the disk: sg_persist -o -I -S 1 ${disk} && sg_persist -o -C -K 1 ${disk}`,
        );
      }
    });
    return await host.succeeds(disks.map((disk) => sh`findmnt -S ${disk}`).join(" || "));
  });
  const params = { devices: disks.join(",") };
  // The first key locks the other nodes out, so a node that has the disk mounted goes first.
  const register = async (): Promise<void> => {
    for (const at of [...hosts.keys()].sort((a, b) => Number(mounts[b]) - Number(mounts[a]))) {
      await callAgent(hosts[at]!, "fence_scsi", { ...params, key: keys[at]!, action: "on" });
    }
  };
  const plugs = Object.fromEntries(hosts.map(({ name }) => [name, null]));
  return {
    devices: [{ name: "scsi", params, plugs, from: hosts }],
    notes: [
      `Fencing revokes a node's access to ${disks.join(", ")}, and does not reset the node. ` +
      "Running resources restart once, when their node registers with the disk.",
    ],
    steps: [{ where: "cluster", what: `register the nodes with ${params.devices}`, run: register }],
  };
}

/** Aborts if reservations are the only fencing, and would not cover a disk that a command adds. */
export function requireReservedDisks(config: ClusterConfig, existing: readonly string[]): void {
  const devices = config.fencing.devices.filter(({ agent }) => agent.kind !== "manual");
  const isScsi = devices.every(({ agent }) =>
    agent.kind === "fence" && agent.name === "fence_scsi"
  );
  if (devices.length === 0 || !isScsi) return;
  const covered = devices.flatMap(({ params }) => params["devices"]?.split(",") ?? []);
  const resources = config.resources.filter(({ id }) => !existing.includes(id));
  const added = sharedDisksOf({ ...config, resources }).filter((one) => !covered.includes(one));
  if (added.length === 0) return;
  abortProcedure(
    `Disk not fenced: the reservations do not cover ${added.join(", ")}. Unmount it on all ` +
      "nodes, and run this command, which restarts all resources: hb set " +
      `fence.${devices[0]!.name}.params.devices ${[...covered, ...added].join(",")}`,
  );
}
