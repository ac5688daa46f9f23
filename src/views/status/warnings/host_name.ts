/** The warning for a node whose host has been renamed. */
import { type Condition, conditionOf } from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";

export const describeChangedHostName = (node: string, hostName: string): string =>
  `Host name changed: ${node} is now called ${hostName}, so hb will not start there after a stop ` +
  `or a reboot. Run on that host: hostnamectl set-hostname ${node}`;

export const warnOfChangedHostName = (
  { changedHostName, madeBy }: StatusDocument,
): readonly Condition[] =>
  changedHostName
    ? [
      conditionOf("host_name_changed", describeChangedHostName(madeBy, changedHostName), {
        node: madeBy,
      }),
    ]
    : [];
