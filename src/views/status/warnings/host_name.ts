/** The warning for a node whose host has been renamed. */
import { type StatusDocument, type Warning, warning } from "../document.ts";

export const describeChangedHostName = (node: string, hostName: string): string =>
  `Host name changed: ${node} is now called ${hostName}, so hb will not start there after a stop ` +
  `or a reboot. Run on that host: hostnamectl set-hostname ${node}`;

export const warnOfHostName = ({ changedHostName, madeBy }: StatusDocument): readonly Warning[] =>
  changedHostName ? [warning(describeChangedHostName(madeBy, changedHostName))] : [];
