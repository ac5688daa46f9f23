/**
 * Converts a fence device's `from` key, which lists the nodes that may run the device, to the
 * equivalent Pacemaker location constraints.
 */
import type { ClusterConfig } from "./cluster.ts";
import type { LocationConstraint } from "./constraint.ts";
import { INFINITY } from "../score.ts";

/** Returns the constraint ID that `pcs constraint location DEVICE avoids NODE` would generate. */
export const fenceDeviceBanId = (device: string, node: string): string =>
  `location-${device}-${node}--INFINITY`;

/**
 * Returns location constraints that ban each fence device from the nodes that may not run it. A
 * device can be split over several [[fence]] tables (`NAME`, `NAME.part2`, …). Only the first table
 * is read, because all of them list the same nodes in their `from` key.
 */
export const fenceDeviceBans = ({ fencing, nodes }: ClusterConfig): readonly LocationConstraint[] =>
  fencing.devices.filter(({ name }) => !/\.part\d+$/.test(name)).flatMap((device) =>
    nodes.filter(({ name, witness }) =>
      !device.from.includes(name) && !(witness && device.unfencing)
    ).map(({ name: node }) => ({
      id: fenceDeviceBanId(device.name, node),
      resource: device.name,
      where: { kind: "node", node, score: -INFINITY },
      role: null,
      discovery: "always",
    }))
  );
