/**
 * The two files of a unit's start guard.
 *
 * The drop-in has a condition, not an assertion, which would fail a package's script, and the boot
 * if /etc/fstab lists the unit. It is no triggering condition (`|`), which the unit's own could
 * satisfy. systemd expands braces in a pattern.
 *
 * systemd 239 logs no skipped start, and no version names a remedy. So the drop-in pulls in a
 * *notice*: a unit with the opposite condition, which writes to the guarded unit's journal.
 */
import { quoteShellArgument } from "../../../base/mod.ts";
import type { GuardedResource } from "./guarded_resources.ts";
import type { GuardedUnit } from "./guarded_units.ts";
import { NOTICE_PREFIX, ownerLineOf, START_GUARD_DROP_IN } from "./paths.ts";
import { PERMIT_PREFIX, permitOf, plainNameOf } from "./permit.ts";

/** Returns the texts by their paths below a unit directory. */
export function guardFilesOf(
  { name: unit, starters, sockets }: GuardedUnit,
  all: readonly GuardedResource[],
  stateDirectory: string,
): readonly (readonly [path: string, text: string])[] {
  const [{ id, colocated }] = starters;
  const names = [...new Set(starters.map(({ unit }) => plainNameOf(unit)))];
  const condition = (negation: string): string =>
    names.length === 1
      ? `ConditionPathExists=${negation}${PERMIT_PREFIX}${names[0]}`
      : `ConditionPathExistsGlob=${negation}${PERMIT_PREFIX}{${names.join(",")}}`;
  // The unit may need the others, such as its mount.
  const permits = new Set(all.flatMap((one) => colocated.has(one.id) ? permitOf(one.unit) : []));
  const message = `Start skipped: hb does not run ${id} on this node, and it must not run twice. ` +
    `Use hb move, or maintenance mode. If hb is broken and no other node runs ${id}, run: ` +
    `touch ${[...permits].join(" ")} && systemctl start ${quoteShellArgument(unit)}`;
  const notice = `${NOTICE_PREFIX}${plainNameOf(unit).replaceAll("@", "_")}.service`;
  const header = `# Written by hb, so that ${id} starts only on the node where hb runs it.
${ownerLineOf(stateDirectory)}
[Unit]`;
  const input = [`MESSAGE=${message}`, `OBJECT_SYSTEMD_UNIT=${unit}`, ...LOG_FIELDS]
    .map((field) => `StandardInputText=${field.replaceAll("\\", "\\\\")}`);
  return [
    [
      notice,
      `${header}
Description=hb's notice of a skipped start
DefaultDependencies=no
After=systemd-journald.socket
StartLimitIntervalSec=0
${condition("!")}

[Service]
Type=oneshot
LogLevelMax=warning
ExecStart=-/usr/bin/logger --journald
${input.join("\n")}
`,
    ],
    [
      `${unit}.d/${START_GUARD_DROP_IN}`,
      `${header}\n${condition("")}\nWants=${[notice, ...sockets].join(" ")}\n`,
    ],
  ];
}

const LOG_FIELDS: readonly string[] = ["PRIORITY=4", "SYSLOG_IDENTIFIER=hb"];
