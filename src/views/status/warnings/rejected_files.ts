/**
 * Builds the warnings about a changed cluster.toml or hb executable that the daemon has not loaded.
 * The warnings omit the load errors, because an error message may quote secrets from the
 * configuration.
 */
import {
  mediumSeverityWarning,
  type RejectedReloadFileKind,
  type StatusDocument,
  type StatusWarning,
} from "../document.ts";

const TEXTS: Readonly<Record<RejectedReloadFileKind, (node: string) => string>> = {
  configuration: (node) =>
    `Configuration file refused on ${node}: hb is using the last valid configuration, and may not ` +
    "start after a reboot. Fix the errors that hb check and the log show, then run: systemctl reload hb",
  executable: (node) =>
    `New executable not loaded on ${node}: the reload was refused and the old version is still ` +
    "running. Fix the cause that the log shows, then run: systemctl reload hb",
};

const describeUnloaded = (node: string): string =>
  `Configuration file not loaded on ${node}: cluster.toml has changed since the last reload, and ` +
  "the next start of hb would use it. Review it with hb config diff, then run: systemctl reload hb";

export const warnOfUnloadedConfigOrBinary = (
  { rejected = [], hasUnloadedFile, madeBy }: StatusDocument,
): readonly StatusWarning[] =>
  [
    ...rejected.map((file) => TEXTS[file](madeBy)),
    ...hasUnloadedFile && !rejected.includes("configuration") ? [describeUnloaded(madeBy)] : [],
  ].map(mediumSeverityWarning);
