/** The warning for a node whose host has been renamed. */
import { mediumSeverityWarning, type StatusDocument, type StatusWarning } from "../document.ts";

export const describeChangedHostName = (node: string, hostName: string): string =>
  `Host name changed: ${node} is now called ${hostName}, so hb will not start there after a stop ` +
  `or a reboot. Run on that host: hostnamectl set-hostname ${node}`;

export const warnOfChangedHostName = (
  { changedHostName, madeBy }: StatusDocument,
): readonly StatusWarning[] =>
  changedHostName ? [mediumSeverityWarning(describeChangedHostName(madeBy, changedHostName))] : [];
