/**
 * Generates the man pages in groff_man(7) format: hb(8) from the command definitions, and
 * cluster.toml(5) from the configuration schema.
 */
import { buildConfigKeyReference, type ConfigTableDocumentation } from "../../config/mod.ts";
import type { Command, CommandWithHeading } from "../command.ts";
import { describeConfigKey, keysDocumentedInEarlierTables } from "./config_help.ts";
import {
  commandUsageOf,
  EXIT_STATUS_HELP,
  formatCommandExamples,
  formatOptionUsage,
  groupCommandsByHeading,
  shownOptionsOf,
} from "./help.ts";

export function renderCommandManPage(
  commands: readonly CommandWithHeading[],
  version: string,
): string {
  return [
    `.TH HB 8 "" "hb ${version}"`,
    ".SH NAME",
    "hb \\- high availability for Linux hosts",
    ".SH SYNOPSIS",
    ".B hb",
    "COMMAND [OPTIONS]",
    ".SH COMMANDS",
    ...groupCommandsByHeading(commands).flatMap(([heading, group]) => [
      `.SS ${plain(heading)}`,
      ...group.flatMap(describe),
    ]),
    ".SH EXIT STATUS",
    ...EXIT_STATUS_HELP.map(plain),
    ".SH FILES",
    ...entry("/etc/hb/cluster.toml", "The configuration file. It must be identical on all nodes."),
    ...entry("/etc/hb/keys", "The shared keys that authenticate cluster messages."),
    ...entry("/var/lib/hb", "Persistent state and the event history."),
    ...entry("/run/hb/hb.sock", "The control socket, accessible to root and the group haclient."),
    ".SH SEE ALSO",
    "cluster.toml(5)",
    "",
  ].join("\n");
}

export const renderConfigManPage = (version: string): string =>
  [
    `.TH CLUSTER.TOML 5 "" "hb ${version}"`,
    ".SH NAME",
    "cluster.toml \\- the configuration of hb",
    ".SH DESCRIPTION",
    "/etc/hb/cluster.toml is a TOML file that must be identical on all nodes.",
    "Durations require a unit: 200ms, 2s, 1m.",
    "hb check reports the problems in a file. hb config prints the active configuration.",
    ".SH TABLES",
    ...buildConfigKeyReference().flatMap(describeTable),
    ".SH SEE ALSO",
    "hb(8)",
    "",
  ].join("\n");

const describeTable = (table: ConfigTableDocumentation): readonly string[] => [
  `.SS ${plain(table.header)}`,
  plain(table.about),
  ...table.keys.filter(({ like }) => like === null).flatMap((key) => [
    ".TP",
    plain(key.key),
    ...describeConfigKey(key).map(plain),
  ]),
  ...keysDocumentedInEarlierTables(table).flatMap((
    [header, keys],
  ) => [".PP", plain(`As in ${header}: ${keys}`)]),
];

const describe = (command: Command): readonly string[] => [
  ".PP",
  `.B ${plain(`hb ${commandUsageOf(command)}`)}`,
  ".RS",
  plain(`${command.summary}.`),
  ...(command.details === ""
    ? []
    : [".PP", ".nf", ...command.details.split("\n").map(plain), ".fi"]),
  ...shownOptionsOf(command).flatMap((option) =>
    entry(formatOptionUsage(option).trim(), option.help)
  ),
  ".PP",
  ".nf",
  ...formatCommandExamples(command).map(plain),
  ".fi",
  ".RE",
];

const entry = (term: string, text: string): readonly string[] => [".TP", plain(term), plain(text)];

/** Escapes text for troff, including a leading dot or apostrophe that would start a request. */
const plain = (text: string): string =>
  text.replaceAll("\\", "\\e").replaceAll("-", "\\-").replace(/^(?=[.'])/, "\\&");
