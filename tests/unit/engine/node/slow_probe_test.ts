/** A daemon restart leaves healthy resources running, in whatever order their probes finish. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const order = (first: string, then: string) => `[[order]]\nfirst = "${first}"\nthen = "${then}"`;
const beside = (resource: string, other: string) =>
  `[[colocation]]\nresource = "${resource}"\nwith = "${other}"`;
const CLONE = '[[clone]]\nname = "disks"\nof = "disk"';

const CONSTRAINTS = {
  "an order": [order("disk", "data")],
  "a chain of orders": [order("disk", "data"), order("data", "front")],
  "a colocation": [beside("data", "disk")],
  "a clone": [CLONE, order("disks", "data"), beside("data", "disks")],
  "a promoted clone": [
    `${CLONE}\npromotable = true`,
    ...[N1, N2].map((node, index) =>
      `[[location]]\nresource = "disks"\nrole = "promoted"\nnode = "${node}"\nscore = ${20 - index}`
    ),
    order("disks:promote", "data:start"),
    beside("data", "disks:promoted"),
  ],
};

const cluster = (more: string[]) =>
  Rig.settled({
    nodes: 3,
    groups: ["data: db vip", "front: app prefer n2"],
    alone: ["disk"],
    more,
  });

/**
 * Restarts the node's daemon, and makes its probe of the resource `disk` take 3 s. Returns the
 * starts, stops and demotions that follow.
 */
function restart(rig: Rig, name: NodeName) {
  const host = rig.host(name);
  const usual = host.duration.bind(host);
  host.duration = (operation) =>
    operation.action === "probe" && operation.resource.id === "disk" ? 3000 : usual(operation);
  rig.kill(name);
  rig.start(name);
  rig.run(6000);
  return rig.steps.flatMap(({ effects }) => effects).flatMap((effect) =>
    effect.kind === "runAgent" && ["start", "stop", "demote"].includes(effect.operation.action)
      ? `${effect.operation.action} ${effect.operation.resource.id}`
      : []
  );
}

for (const [name, constraints] of Object.entries(CONSTRAINTS)) {
  Deno.test(`a slow probe after a daemon restart does not restart dependent resources (dependency: ${name})`, () => {
    const rig = cluster(constraints);
    assertEquals(rig.names.filter((node) => rig.runsOn(node).includes("vip")).length, 1);
    for (const node of rig.names) assertEquals(restart(rig, node), [], node);
  });
}
