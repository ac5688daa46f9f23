/**
 * Collects the host information of `hb report` by running system commands and storing their output
 * unchanged.
 */
import type { CliIo } from "../io.ts";

/**
 * The size limit for each command's output. Only the end of a longer output is kept, such as the
 * latest journal entries.
 */
const MAX_BYTES = 1024 * 1024;

type CommandLine = readonly [string, ...string[]];

/** Maps each file name in the output of `hb report` to the commands that produce its content. */
const FILES: Readonly<Record<string, readonly CommandLine[]>> = {
  "network.txt": [
    ["ip", "-details", "address"],
    ["ip", "route", "show", "table", "all"],
    ["ip", "neighbour"],
    ["ss", "-tulpn"],
  ],
  "clock.txt": [
    ["date", "--iso-8601=ns"],
    ["timedatectl"],
    ["chronyc", "tracking"],
    ["uptime"],
  ],
  "selinux.txt": [
    ["getenforce"],
    ["ls", "-lZ", "/usr/local/bin/hb", "/usr/bin/hb", "/etc/hb", "/var/lib/hb"],
    [
      "sh",
      "-c",
      // The other records of a denial contain the program's arguments.
      "ausearch --input-logs --raw -m avc,user_avc -ts week-ago | grep 'type=[A-Z_]*AVC '",
    ],
  ],
  "unit.txt": [
    ["systemctl", "status", "hb", "--no-pager", "--lines=0"],
    ["systemctl", "cat", "hb"],
  ],
  "journal.txt": [
    ["journalctl", "--unit=hb", "--lines=5000", "--no-pager", "--output=short-iso-precise"],
  ],
  // RHEL keeps the journal in memory, so only rsyslog has the previous boots.
  "syslog.txt": [["sh", "-c", "grep -ahsF ' hb[' /var/log/messages-* /var/log/messages"]],
  "space.txt": [["df", "--human-readable", "/var/lib/hb", "/run", "/var/log"], ["free", "--mega"]],
};

export const collectDiagnosticCommandOutputs = (
  io: CliIo,
): Promise<readonly (readonly [string, string])[]> =>
  Promise.all(
    Object.entries(FILES).map(async ([name, lines]) => [name, await outputsOf(lines, io)] as const),
  );

export async function collectOsAndSystemdVersions(io: CliIo): Promise<string> {
  const release = await io.readFile("/etc/os-release");
  const kernel = await outputsOf([["uname", "-a"], ["systemctl", "--version"]], io);
  return `\n${kernel}\n${release.ok ? release.value : `/etc/os-release: ${release.problem}`}`;
}

async function outputsOf(lines: readonly CommandLine[], io: CliIo): Promise<string> {
  const texts = await Promise.all(lines.map(async (line) => {
    const { status, output } = await io.runTool(line, MAX_BYTES);
    return `$ ${line.join(" ")}\n${output}\n${status === 0 ? "" : `(exit status ${status})\n`}`;
  }));
  return texts.join("\n");
}
