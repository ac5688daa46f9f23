/**
 * Builds the warnings about a changed cluster.toml or hb executable that the daemon has not loaded.
 * The warnings omit the load errors, because an error message may quote secrets from the
 * configuration.
 */
import { type Condition, conditionOf } from "../../../model/mod.ts";
import type { RejectedReloadFileKind, StatusDocument } from "../document.ts";

const CODES = { configuration: "config_refused", executable: "executable_not_loaded" } as const;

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
): readonly Condition[] => [
  ...rejected.map((file) => conditionOf(CODES[file], TEXTS[file](madeBy), { node: madeBy })),
  ...hasUnloadedFile && !rejected.includes("configuration")
    ? [conditionOf("config_not_loaded", describeUnloaded(madeBy), { node: madeBy })]
    : [],
];
