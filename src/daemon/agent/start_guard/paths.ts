/** Locates the files of the start guards, for the daemon and for the commands that remove them. */
import { shellCommand } from "../../../base/mod.ts";
import { statOrNull } from "../../../host/file/stat.ts";

/** Only a file in the first directory covers a boot. */
export const UNIT_DIRECTORIES = ["/etc/systemd/system", "/run/systemd/system"] as const;

/** It sorts late, because an empty condition in a later drop-in would reset the guard. */
export const START_GUARD_DROP_IN = "zz-hb-guard.conf";

export const hasGuard = (unit: string): boolean =>
  UNIT_DIRECTORIES.some((root) => statOrNull(`${root}/${unit}.d/${START_GUARD_DROP_IN}`) !== null);

export const NOTICE_PREFIX = "hb-guard-";

/** Each file has this line, because several clusters can share a host. */
export const ownerLineOf = (stateDirectory: string): string =>
  `# State directory: ${stateDirectory}`;

const PATTERNS: string = UNIT_DIRECTORIES
  .map((root) => `${root}/*.d/${START_GUARD_DROP_IN} ${root}/${NOTICE_PREFIX}*.service`).join(" ");

/** A command that prints the files of one cluster's start guards, or of all. */
export const listStartGuardFiles = (stateDirectory?: string): readonly [string, ...string[]] => [
  "sh",
  "-c",
  `grep -ls${stateDirectory === undefined ? "" : "x"}F -- "$0" ${PATTERNS}; :`,
  ownerLineOf(stateDirectory ?? ""),
];

/** Shell code that removes the start guards of a cluster whose daemon has stopped permanently. */
export const removeStartGuardsScript = (stateDirectory: string): string =>
  `guards=$(${shellCommand(listStartGuardFiles(stateDirectory))}); ` +
  'if [ -n "$guards" ]; then rm -f $guards; systemctl daemon-reload; fi';
