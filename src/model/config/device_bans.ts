/** The `from` key of fence devices, as the location constraints that Pacemaker has for it. */
import type { ClusterConfig } from "./cluster.ts";
import type { LocationConstraint } from "./constraint.ts";
import { INFINITY } from "../score.ts";

/** The id that pcs gives to `avoids`. */
export const deviceBanId = (device: string, node: string): string =>
  `location-${device}-${node}--INFINITY`;

/** A device that needs several tables has the same `from` in each, so only the first counts. */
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
