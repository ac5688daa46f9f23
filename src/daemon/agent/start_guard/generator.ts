/**
 * The systemd generator that provides the start guards while hb is enabled.
 *
 * A drop-in in /etc would outlast hb, and one in /run would miss the boot. systemd runs a generator
 * before it starts any unit, and again at `systemctl enable` and `disable`. The script contains the
 * guards, so it needs neither hb's executable nor its configuration, nor /var.
 */
import { quoteShellArgument, shellProgram } from "../../../base/mod.ts";
import FSTAB_MASKS from "./fstab_masks.sh" with { type: "text" };
import { GENERATORS, GUARD_PREFIX, ownerLineOf, PERMANENT_UNITS } from "./paths.ts";

export const generatorPathOf = (hbUnit: string): string =>
  `${GENERATORS}/${GUARD_PREFIX}${hbUnit.replace(/\.service$/, "")}`;

/** Exits with 0 or 1. It reads the links, because a generator cannot call systemd. */
export const isEnabledScript = (unit: string, units: string = PERMANENT_UNITS): string =>
  `(for link in ${units}/*.*/${
    quoteShellArgument(unit)
  }; do [ ! -L "$link" ] || exit 0; done; exit 1)`;

export interface Guards {
  /** The texts by their paths below a unit directory. */
  readonly files: ReadonlyMap<string, string>;
  /** The mount units that get a placeholder. */
  readonly placeholders: readonly string[];
}

/**
 * systemd ignores `RequiresMountsFor=` for a mount without a unit file. A *placeholder* is such a
 * file with the lowest priority. It never mounts: it is skipped on a mount point, and fails elsewhere.
 */
const PLACEHOLDER = `# Written by hb, so that a unit can require this mount.
[Unit]
ConditionPathIsMountPoint=!%f
AssertPathIsMountPoint=%f
[Mount]
What=none
`;

export function generatorOf(
  hbUnit: string,
  stateDirectory: string,
  { files, placeholders }: Guards,
  units: string = PERMANENT_UNITS,
  fstab: string = "/etc/fstab",
): string {
  const owner = quoteShellArgument(ownerLineOf(stateDirectory));
  const directories = new Set([...files.keys()].flatMap((path) => /^.*(?=\/)/.exec(path) ?? []));
  const write = (root: string, path: string, text: string): string =>
    `printf %s ${quoteShellArgument(text)} >${root}/${quoteShellArgument(path)}`;
  const writes = [
    ...[...files].map(([path, text]) => write(".", path, text)),
    ...placeholders.map((unit) => write('"${3:?}"', unit, PLACEHOLDER)),
  ];
  const mounts = [...directories].flatMap((name) => /^.*\.mount(?=\.d$)/.exec(name) ?? []);
  const masks = `fstab=${quoteShellArgument(fstab)}
set -- ${mounts.map(quoteShellArgument).join(" ")}
${shellProgram(FSTAB_MASKS)}`;
  return `#!/bin/sh
# Written by hb. Provides the start guards while ${hbUnit} is enabled.
${ownerLineOf(stateDirectory)}
${isEnabledScript(hbUnit, units)} || exit 0
# After a return to hb 0.10.0, only its guards are current.
! grep -qsxF ${owner} ${units}/${GUARD_PREFIX}*.service || exit 0
cd "\${2:?}" || exit
umask 022
mkdir -p -- ${[...directories].map(quoteShellArgument).join(" ")}
${writes.join("\n")}
${mounts.length === 0 ? "" : masks}`;
}
