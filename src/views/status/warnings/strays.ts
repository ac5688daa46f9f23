/** Warnings of resources that run, or would start, outside of hb's control. */
import { quoteShellArgument } from "../../../base/mod.ts";
import {
  type Condition,
  conditionOf,
  type NodeName,
  type StrayResource,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView } from "../../../engine/node/mod.ts";
import { isNodeUp } from "../queries.ts";

interface StrayOnNode {
  readonly node: NodeName;
  readonly stray: StrayResource;
}

export const strayResourcesOf = ({ nodes }: ClusterStatusSnapshot): readonly StrayOnNode[] =>
  nodes.filter(isNodeUp).flatMap(({ name: node, strays = [] }) =>
    strays.map((stray) => ({ node, stray }))
  );

/** True if a copy of the resource runs on the node outside of hb. */
export const runsStray = (node: NodeView, id: string | null): boolean =>
  isNodeUp(node) &&
  (node.strays ?? []).some(({ resource, kind }) =>
    resource === id && (kind === "unit" || kind === "service")
  );

export const warnOfStrayResources = (snapshot: ClusterStatusSnapshot): readonly Condition[] =>
  strayResourcesOf(snapshot).map((found) =>
    conditionOf("stray_resource", describeStrayResource(found), {
      node: found.node,
      resource: found.stray.resource,
    })
  );

export function describeStrayResource({ node, stray }: StrayOnNode): string {
  const { resource, kind, name } = stray;
  const run = `Run on ${node}:`;
  switch (kind) {
    case "unit":
      return `Unit active outside of hb: ${name} is active on ${node}, but hb has not started ` +
        `${resource} there, so it may run twice. ${run} systemctl stop ${quoteShellArgument(name)}`;
    case "service":
      return `Service active outside of hb: ${name} on ${node} passes the health check of ` +
        `${resource}, but hb has not started ${resource} there, so it may run twice. Stop the ` +
        `copy behind ${stray.process}. If it is a container, also remove its restart policy`;
    case "address":
      return `Virtual IP active outside of hb: ${node} has ${name}, but hb has not started ` +
        `${resource} there, so clients may reach the wrong node. Remove the address from that ` +
        `node's network configuration. ${run} ip address del ${quoteShellArgument(name)} dev ` +
        quoteShellArgument(stray.interface ?? "");
    case "trigger":
      return `Activation unit active: ${name} can start ${resource} on ${node}, where hb keeps ` +
        `it stopped. ${run} systemctl stop ${
          quoteShellArgument(name)
        }. To let hb stop it at each move, ` +
        `add systemd:${name} as a resource before ${resource}`;
    case "enabled":
      return `Unit enabled: ${name} is enabled on ${node}, so systemd can start ${resource} ` +
        `outside of hb after a boot. ${run} systemctl disable ${quoteShellArgument(name)}`;
    case "fstab":
      return `Unit enabled: /etc/fstab on ${node} starts ${name} outside of hb, at boot or ` +
        `with mount -a. Add the option noauto to its entry. ${run} systemctl daemon-reload`;
  }
}

export const describeStrayCleared = ({ node, stray: { kind, name } }: StrayOnNode): string =>
  `Warning cleared: ${name} on ${node} ${CLEARED[kind]}`;

const CLEARED: Readonly<Record<StrayResource["kind"], string>> = {
  unit: "is no longer reported as active outside of hb",
  service: "is no longer reported as active outside of hb",
  address: "is no longer reported as active outside of hb",
  trigger: "is no longer reported as an active activation unit",
  enabled: "is no longer reported as enabled",
  fstab: "is no longer reported as enabled",
};
