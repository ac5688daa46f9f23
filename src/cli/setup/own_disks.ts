/** Finds the mount resources whose device has another file system on each node. */
import { readUnitStorage } from "../../host/mod.ts";
import {
  type ClusterConfig,
  mountPointsOf,
  type ResourceConfig,
  type ResourceId,
  resourcesWithComparedData,
} from "../../model/mod.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";

export interface OwnDisk {
  readonly id: ResourceId;
  readonly mountPoint: string;
  /** The UUID on each node that can read the device. */
  readonly difference: string;
}

export async function findOwnDisks(
  config: ClusterConfig,
  hosts: readonly RootShellHost[],
): Promise<readonly OwnDisk[]> {
  const found: OwnDisk[] = [];
  for (const resource of resourcesWithComparedData(config)) {
    const [mountPoint] = mountPointsOf([resource]);
    if (mountPoint === undefined) continue;
    const all = await runAllOrAbort(
      hosts,
      async (host) => ({ node: host.name, uuid: await readUuid(resource, mountPoint, host) }),
    );
    const known = all.filter(({ uuid }) => uuid !== null);
    if (new Set(known.map(({ uuid }) => uuid)).size < 2) continue;
    const difference = known.map(({ node, uuid }) => `${node} has the file system ${uuid}`);
    found.push({ id: resource.id, mountPoint, difference: difference.join(", ") });
  }
  return found;
}

/** An open can disturb DRBD. */
const READ_UUID = `exec 2>/dev/null; device=$1
case $device in /*) ;; *) device=$(findfs "$device") || exit ;; esac
case $(readlink -f -- "$device") in /dev/drbd*) exit 1 ;; esac
blkid -p -s UUID -o value "$device"`;

async function readUuid(
  { agent, params }: ResourceConfig,
  point: string,
  host: RootShellHost,
): Promise<string | null> {
  if (agent.class === "systemd") {
    const { mounts } = await readUnitStorage(agent.type, host.runUtility, { readsDevices: true });
    return mounts.find(({ mountPoint }) => mountPoint === point)?.uuid ?? null;
  }
  const source = (agent.class === "heartbeat" ? agent.args[0] : params["device"]) ?? "";
  const device = source.replace(/^(-L|--label)[ =]*/, "LABEL=");
  if (!/^(\/dev\/|(PART)?LABEL=)/.test(device)) return null;
  const { status, output } = await host.runUtility(
    ["sh", "-c", READ_UUID, "hb-uuid", device],
  );
  return status === 0 && output.trim() || null;
}
