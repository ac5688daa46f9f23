/** The warning for a node whose host has been renamed. */
import { type Condition, conditionOf } from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";

export const describeChangedHostName = (node: string, hostName: string): string =>
  `Host name changed: ${node} is now called ${hostName}, so agents and commands that use the ` +
  `host name may fail. Run on that host: hostnamectl set-hostname ${node}`;

/** A peer reports its name once a minute, and this node knows its own immediately. */
export const warnOfChangedHostName = (
  { changedHostName, madeBy, snapshot }: StatusDocument,
): readonly Condition[] =>
  [
    [madeBy, changedHostName] as const,
    ...snapshot.nodes.filter(({ name }) => name !== madeBy)
      .map(({ name, readiness }) => [name, readiness?.renamedTo] as const),
  ].flatMap(([node, name]) =>
    name ? conditionOf("host_name_changed", describeChangedHostName(node, name), { node }) : []
  );
