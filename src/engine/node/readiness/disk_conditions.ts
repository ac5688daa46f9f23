/** Warns of the disks that two nodes have mounted, or would have after a move. */
import {
  type ClusterConfig,
  type ClusterNodeState,
  commandToManageDisk,
  type Condition,
  conditionOf,
  formatReasonClause,
  isMountedTwice,
  managerOfDisk,
  mayBeSameDisk,
} from "../../../model/mod.ts";

type Node = Pick<ClusterNodeState, "name" | "disks" | "departure">;

export function diskConditionsOf(
  nodes: readonly Node[],
  config: ClusterConfig,
): readonly Condition[] {
  const all = nodes.flatMap(({ name: node, disks = [], departure }) =>
    departure === undefined ? disks.map((disk) => ({ node, ...disk })) : []
  );
  const found = [...Map.groupBy(all, ({ path }) => path)].flatMap(([path, disks]) => {
    const pairs = disks.flatMap((one) =>
      disks.filter(({ node }) => node !== one.node).map((other) => [one, other] as const)
    );
    const twice = pairs.find(([one, other]) => isMountedTwice(one, other));
    if (twice !== undefined) {
      const [{ node, resource }, other] = twice;
      return conditionOf(
        "disk_mounted_twice",
        `Disk mounted twice: ${node} and ${other.node} have both mounted the disk of ${path}, ` +
          `which corrupts its file system. Run: hb stop ${resource}. Then unmount the disk on ` +
          "both nodes, and check it with fsck",
        { resource },
      );
    }
    const busy = disks.find(({ atStop }) => atStop === "busy");
    if (busy !== undefined) {
      const { resource, node: holder, holders: users = null } = busy;
      const text = formatReasonClause({ kind: "diskBusy", resource, path, holder, users });
      return conditionOf("disk_busy", `Disk busy: ${text}`, { resource });
    }
    const [held] =
      pairs.find(([one, other]) =>
        one.isMounted && one.atStop !== "unmounted" && !other.isMounted && other.unit !== null &&
        mayBeSameDisk(one, other)
      ) ?? [];
    if (!held?.unit) {
      return [];
    }
    const { node, resource, unit } = held;
    const command = commandToManageDisk({ resource, unit }, config, managerOfDisk(held, disks));
    const text =
      `${path} stays mounted on ${node} when ${resource} stops, so hb starts ${resource} on no ` +
      `other node until ${node} has unmounted it or is fenced. To move the disk with it, run: ` +
      command;
    return conditionOf("disk_unmanaged", `Disk not managed: ${text}`, { resource });
  });
  // Conditions with one subject share a key, and each command takes the next free name.
  return [...Map.groupBy(found, ({ code, resource }) => `${code} ${resource}`).values()]
    .flatMap((same) => same.slice(0, 1));
}
