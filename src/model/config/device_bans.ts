/** Expresses the `from` key of fence devices as the equivalent Pacemaker location constraints. */
import type { ClusterConfig } from "./cluster.ts";
import type { LocationConstraint } from "./constraint.ts";
import { INFINITY } from "../score.ts";

/** The constraint ID that pcs generates for `avoids`. */
export const deviceBanId = (device: string, node: string): string =>
  `location-${device}-${node}--INFINITY`;

/**
 * Bans each device from the nodes that may not run it. A device that is split over several tables
 * has the same `from` in each, so only the first is used.
 */
export const deviceBans = ({ fencing, nodes }: ClusterConfig): readonly LocationConstraint[] =>
  fencing.devices.filter(({ name }) => !/\.part\d+$/.test(name)).flatMap((device) =>
    nodes.filter(({ name, witness }) =>
      !device.from.includes(name) && !(witness && device.unfencing)
    ).map(({ name: node }) => ({
      id: deviceBanId(device.name, node),
      resource: device.name,
      where: { kind: "node", node, score: -INFINITY },
      role: null,
      discovery: "always",
    }))
  );
