/**
 * The files of a unit's start guard.
 *
 * A service gets a condition, so that a package's script succeeds. It is no triggering condition
 * (`|`), which the unit's own could satisfy. systemd expands braces in a pattern.
 *
 * A mount gets an assertion, because systemd would run the units that require a skipped mount, on
 * the empty mount point. Two of those units must not fail with it:
 *
 * - A boot target, whose failure means emergency mode. An empty file, the *mask*, cancels its
 *   requirement, and a drop-in makes it want the mount instead, as `nofail` does.
 * - A guarded service. Its notice ends the service's job before the mount's job runs.
 *
 * A *notice* is a unit with the opposite condition, which the drop-in pulls in. It writes to the
 * guarded unit's journal, because systemd 239 logs no skipped start, and no version names a remedy.
 */
import { quoteShellArgument, shellCommand } from "../../../base/mod.ts";
import type { GuardedResource } from "./guarded_resources.ts";
import type { GuardedUnit } from "./guarded_units.ts";
import { GUARD_PREFIX, MASK_LINE, ownerLineOf, START_GUARD_DROP_IN } from "./paths.ts";
import { PERMIT_PREFIX, permitOf, plainNameOf } from "./permit.ts";

/** A text, and its path below a unit directory. */
type GuardFile = readonly [path: string, text: string];

const BOOT_TARGETS: readonly string[] = ["local-fs.target", "remote-fs.target"];
const LOG_FIELDS: readonly string[] = ["PRIORITY=4", "SYSLOG_IDENTIFIER=hb"];

const fileNameOf = (unit: string): string => GUARD_PREFIX + plainNameOf(unit).replaceAll("@", "_");

/** This directory exists while the unit's notice may end its job. */
export const noticeDirectoryOf = (unit: string): string => `/run/${fileNameOf(unit)}`;

export function guardFilesOf(
  guarded: GuardedUnit,
  all: readonly GuardedResource[],
  stateDirectory: string,
): readonly GuardFile[] {
  const { name: unit, starters, sockets, mounts } = guarded;
  const [{ id, colocated }] = starters;
  const isMount = unit.endsWith(".mount");
  const names = [...new Set(starters.map(({ unit }) => plainNameOf(unit)))];
  const test = (negation: string): string =>
    names.length === 1
      ? `PathExists=${negation}${PERMIT_PREFIX}${names[0]}`
      : `PathExistsGlob=${negation}${PERMIT_PREFIX}{${names.join(",")}}`;
  // The unit may need the others, such as its mount.
  const permits = new Set(all.flatMap((one) => colocated.has(one.id) ? permitOf(one.unit) : []));
  const disks = all.filter((one) => one.isAgentMount && colocated.has(one.id)).map(({ id }) => id);
  const mountFirst = disks.length === 0 ? "" : ` mount ${disks.join(" and ")} manually. Then`;
  const message = `Start ${isMount ? "refused" : "skipped"}: hb does not run ${id} on this node, ` +
    "and it must not run twice. Use hb move, or stop it on the other node in maintenance mode. " +
    `If hb is down and no other node runs ${id},${mountFirst} run: ` +
    `touch ${[...permits].join(" ")} && systemctl start ${quoteShellArgument(unit)}`;
  const notice = `${fileNameOf(unit)}.service`;
  const input = [`MESSAGE=${message}`, `OBJECT_SYSTEMD_UNIT=${unit}`, ...LOG_FIELDS]
    .map((field) => `StandardInputText=${field.replaceAll("\\", "\\\\")}`);
  const skip = mounts.length === 0 ? NO_EARLY_SKIP : earlySkipOf(guarded, names, notice);
  return [
    [
      notice,
      textOf(`${id} starts only on the node where hb runs it`, stateDirectory, [
        "Description=hb's notice of a skipped start",
        "DefaultDependencies=no",
        "After=systemd-journald.socket",
        "StartLimitIntervalSec=0",
        `Condition${test("!")}`,
        ...skip.order,
        "\n[Service]",
        "Type=oneshot",
        "LogLevelMax=warning",
        "ExecStart=-/usr/bin/logger --journald",
        ...skip.service,
        ...input,
      ]),
    ],
    [
      `${unit}.d/${START_GUARD_DROP_IN}`,
      textOf(`${id} starts only on the node where hb runs it`, stateDirectory, [
        // systemd names the last condition that is not met.
        ...skip.dropIn,
        `${isMount ? "Assert" : "Condition"}${test("")}`,
        `Wants=${[notice, ...sockets].join(" ")}`,
      ]),
    ],
  ];
}

type EarlySkip = Readonly<Record<"order" | "service" | "dropIn", readonly string[]>>;

const NO_EARLY_SKIP: EarlySkip = { order: [], service: [], dropIn: [] };

/**
 * A second start joins the queued job and frees it from its order, so systemd tests the condition
 * immediately. A permit may appear meanwhile, and the unit must not start without its disk. The
 * notice's directory therefore fails the condition too.
 */
function earlySkipOf(
  { name, mounts }: GuardedUnit,
  permitNames: readonly string[],
  notice: string,
): EarlySkip {
  const hasPermit = permitNames.map((one) => `test -e ${PERMIT_PREFIX}${one}`).join(" || ");
  const start = shellCommand(["systemctl", "start", "--job-mode=ignore-dependencies", "--", name]);
  return {
    order: [`Before=${mounts.join(" ")}`],
    service: [
      `RuntimeDirectory=${fileNameOf(name)}`,
      // env selects the SELinux domain, as in hb.service.
      `ExecStart=-/usr/bin/env sh -c "${hasPermit} || ${start.replaceAll("\\", "\\\\")}"`,
    ],
    dropIn: [`ConditionPathExists=!${noticeDirectoryOf(name)}`, `After=${notice}`],
  };
}

/**
 * The masks do not depend on /etc/fstab, which may change while hb is stopped.
 * @param requires true if the target requires the mount, apart from any mask.
 */
export const bootFilesOf = (
  mount: string,
  stateDirectory: string,
  requires: (target: string) => boolean,
): readonly GuardFile[] =>
  BOOT_TARGETS.flatMap((target): readonly GuardFile[] => {
    const mask = `${target}.requires/${mount}`;
    const lines = [MASK_LINE + mask, ...requires(target) ? [`Wants=${mount}`] : []];
    const text = textOf(`a refused ${mount} does not fail the boot`, stateDirectory, lines);
    return [[`${target}.d/${fileNameOf(mount)}.conf`, text], [mask, ""]];
  });

export const memberFileOf = (
  member: string,
  targets: readonly string[],
  stateDirectory: string,
): GuardFile => [
  `${member}.d/${GUARD_PREFIX}member.conf`,
  textOf("this unit stops with its target", stateDirectory, [`PartOf=${targets.join(" ")}`]),
];

const textOf = (purpose: string, stateDirectory: string, lines: readonly string[]): string =>
  [`# Written by hb, so that ${purpose}.`, ownerLineOf(stateDirectory), "[Unit]", ...lines, ""]
    .join("\n");
