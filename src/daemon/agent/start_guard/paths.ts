/** Locates the files of the start guards, for the daemon and for the commands that remove them. */
import { shellCommand } from "../../../base/mod.ts";
import { statOrNull } from "../../../host/file/stat.ts";

/** Has the guards while the daemon runs. */
export const RUNTIME_UNITS = "/run/systemd/system";
/** Has the guards while hb is enabled (`generator.ts`), and takes precedence. */
export const GENERATED_UNITS = "/run/systemd/generator.early";
/** Has the placeholders (`generator.ts`), below every other unit file. */
export const PLACEHOLDER_UNITS = "/run/systemd/generator.late";
/** hb 0.10.0 wrote its guards here. */
export const PERMANENT_UNITS = "/etc/systemd/system";
export const GENERATORS = "/etc/systemd/system-generators";

/** It sorts late, because an empty condition in a later drop-in would reset the guard. */
export const START_GUARD_DROP_IN = "zz-hb-guard.conf";

/** Begins the names of the other files. */
export const GUARD_PREFIX = "hb-guard-";

export const hasGuard = (unit: string): boolean =>
  [RUNTIME_UNITS, GENERATED_UNITS, PERMANENT_UNITS]
    .some((root) => statOrNull(`${root}/${unit}.d/${START_GUARD_DROP_IN}`) !== null);

/** Reads the links of /etc/fstab and `systemctl enable`, because a mask hides them from systemd. */
export const isRequiredBy = (target: string, unit: string): boolean =>
  ["/run/systemd/generator", PERMANENT_UNITS]
    .some((root) => statOrNull(`${root}/${target}.requires/${unit}`) !== null);

/** Each file has this line, because several clusters can share a host. */
export const ownerLineOf = (stateDirectory: string): string =>
  `# State directory: ${stateDirectory}`;

/** Precedes the path of a mask, which must be empty and so cannot name its owner. */
export const MASK_LINE = "# Mask: ";

/** The notices come first, because the generator is idle while one of hb 0.10.0 remains. */
const PATTERNS: string = [
  ...[PERMANENT_UNITS, RUNTIME_UNITS]
    .flatMap((root) => [`${root}/${GUARD_PREFIX}*.service`, `${root}/*.d/${START_GUARD_DROP_IN}`]),
  `${RUNTIME_UNITS}/*.d/${GUARD_PREFIX}*.conf`,
  `${GENERATORS}/${GUARD_PREFIX}*`,
].join(" ");

/** A command that prints the files of one cluster's start guards, or of all. */
export const listStartGuardFiles = (stateDirectory?: string): readonly [string, ...string[]] => [
  "sh",
  "-c",
  `for file in $(grep -ls${stateDirectory === undefined ? "" : "x"}F -- "$0" ${PATTERNS}); do ` +
  `case $file in *.conf) sed -n 's|^${MASK_LINE}|${RUNTIME_UNITS}/|p' "$file"; esac; ` +
  `printf '%s\\n' "$file"; done`,
  ownerLineOf(stateDirectory ?? ""),
];

/** Shell code that removes the start guards of a cluster whose state is deleted. */
export const removeStartGuardsScript = (stateDirectory: string): string =>
  `guards=$(${shellCommand(listStartGuardFiles(stateDirectory))}); ` +
  'if [ -n "$guards" ]; then rm -f $guards; systemctl daemon-reload; fi';
