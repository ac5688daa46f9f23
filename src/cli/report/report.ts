/** `hb report`: collects the diagnostic data of all nodes into one archive. */
import { Buffer } from "node:buffer";
import {
  parseConfig,
  redactForDiagnosticReport,
  redactSecretsInFreeText,
} from "../../config/mod.ts";
import { refuse, type Result, type TextLines } from "../../base/mod.ts";
import { asNodeName, type ClusterConfig, type NodeName } from "../../model/mod.ts";
import { countWithNoun, renderStatusText } from "../../views/status/mod.ts";
import { queryAgentMetadata } from "../check/agent_metadata.ts";
import {
  type Command,
  type CommandRegistry,
  DEFAULT_CONFIG_PATH,
  formatForwardedOptions,
  type ParsedArgs,
} from "../command.ts";
import { formatConfigLines } from "../config/config.ts";
import { fetchActiveConfig } from "../config_file.ts";
import { CONTROL_SOCKET_OPTION, fetchDaemonText, parseStatusDocument } from "../daemon_client.ts";
import { formatEventTime, readStoredEvents, STATE_DIR_OPTION } from "../inspect/event_file.ts";
import { ExitCode } from "../exit_code.ts";
import { fetchNodeDiagnosticsOverSsh, serializeNodeDiagnostics } from "./host_part.ts";
import { collectDiagnosticCommandOutputs, collectOsAndSystemdVersions } from "./host_details.ts";
import { collectConfiguredSecrets, redactConfigErrors } from "./secrets.ts";
import { createTarGz } from "./tar.ts";
import type { CliIo } from "../io.ts";

const README = [
  "hb report collected this data from the cluster nodes. Keys, passwords, tokens, command arguments",
  "and URL paths are replaced with ****. Host names, IP addresses and failure details are not.",
  "",
  "  why.txt           timeline of the last failure or move; use hb why for earlier incidents",
  "  NODE/status.txt   cluster status reported by that node; read this first",
  "  NODE/status.json  full status; input for hb simulate FILE --state STATE",
  "  NODE/events.json  recent events from that node's daemon",
  "  NODE/history.jsonl  event history of recent weeks; input for hb why|history --state DIR",
  "  config/           parsed cluster.toml, active configuration and hb check output",
  "  host/             this host: versions, network, clock, SELinux, systemd unit and logs",
  "  missing.txt       data that could not be collected, with the reasons",
  "  NODE/why.txt, NODE/config/, NODE/host/, NODE/missing.txt  the same data from other nodes (ssh)",
  "",
];

export const diagnosticReportCommand: Command = {
  name: "report",
  operands: "",
  summary: "Collect diagnostic data from all nodes into one archive",
  details:
    "The archive, which only root can read, contains the status, events, configuration and\n" +
    "host information. The command needs no daemon. It reaches other nodes by passwordless SSH\n" +
    "or their status ports; otherwise, run it on each node.",
  examples: [{ args: "-o report.tar.gz", purpose: "Write the archive to report.tar.gz" }],
  options: [
    {
      name: "output",
      letter: "o",
      value: "FILE",
      help: "Archive to write (default: ./hb-report-NODE-TIME.tar.gz)",
    },
    { name: "config", value: "FILE", help: `Configuration file (default: ${DEFAULT_CONFIG_PATH})` },
    { name: "here", help: "Print only this host's data, as JSON on standard output" },
    STATE_DIR_OPTION,
    CONTROL_SOCKET_OPTION,
  ],
  run: async (given, io, commands) => {
    const self = asNodeName(io.hostname());
    const file = given.values.get("config") ?? DEFAULT_CONFIG_PATH;
    const text = await io.readFile(file);
    const config = text.ok ? parseConfig(text.value, file).config : null;
    const loaded = await fetchActiveConfig(given, io);
    const active = loaded.ok ? loaded.value : null;
    const socket = formatForwardedOptions(given, "socket");
    const output = (args: readonly string[]) => captureOutput(args, io, commands);
    const files = new Map([
      ["README.txt", README.join("\n")],
      ["why.txt", await output(["why", ...formatForwardedOptions(given, "state"), ...socket])],
      ["config/check.txt", await output(["check", file, "--verbose", ...socket])],
      [
        "host/versions.txt",
        `${await output(["version"])}${await collectOsAndSystemdVersions(io)}`,
      ],
    ]);
    // If the active configuration is unavailable, store the output of `hb config`, which gives the
    // reason.
    if (active === null) files.set("config/in_force.toml", await output(["config", ...socket]));
    const secrets: string[] = [];
    for (const [name, each] of [["cluster", config], ["in_force", active]] as const) {
      if (each === null) continue;
      const agents = await queryAgentMetadata(each, self, io.hostFacts(each.keysFile), io);
      secrets.push(...await collectConfiguredSecrets(each, agents, io));
      files.set(
        `config/${name}.toml`,
        formatConfigLines(redactForDiagnosticReport(each, agents)).join("\n"),
      );
    }
    for (const [name, facts] of await collectDiagnosticCommandOutputs(io)) {
      files.set(`host/${name}`, facts);
    }
    const isAll = !given.flags.has("here");
    const nodes = await addNodes(files, self, isAll ? config ?? active : null, given, io);
    for (const [path, content] of files) {
      // Redact configuration error messages, because they may quote secrets. Skip the output of `hb
      // check` if cluster.toml is valid. The file's secrets are then known, and a later step
      // redacts them individually.
      const isSafe = path === "config/check.txt" && config !== null;
      if (!isSafe) files.set(path, redactConfigErrors(path, content));
    }
    if (isAll) return await write(files, secrets, nodes, given, io);
    if (nodes.missing.length > 0) files.set("missing.txt", nodes.missing.join("\n"));
    io.print(serializeNodeDiagnostics(files, secrets));
    return ExitCode.done;
  },
};

/** Runs an hb command and returns its standard output and standard error, interleaved. */
async function captureOutput(
  args: readonly string[],
  io: CliIo,
  { run }: CommandRegistry,
): Promise<string> {
  const output: string[] = [];
  const capture = (lines: TextLines) => void output.push(...[lines].flat());
  await run(args, { ...io, print: capture, printError: capture });
  return `${output.join("\n")}\n`;
}

/** The nodes whose status was collected, and the reasons for any missing data. */
interface Collected {
  readonly found: readonly NodeName[];
  readonly missing: readonly string[];
}

async function addNodes(
  files: Map<string, string>,
  self: NodeName,
  config: ClusterConfig | null,
  given: ParsedArgs,
  io: CliIo,
): Promise<Collected> {
  const found: NodeName[] = [];
  const missing: string[] = [];
  const others = config?.nodes.map(({ name }) => name).filter((name) => name !== self) ?? [];
  const ownText: GetText = async (path) => {
    const own = await fetchDaemonText(path, given, io);
    return own.ok ? own : refuse(own.problem.text);
  };
  await Promise.all([self, ...others].map(async (node) => {
    const why = node === self
      ? await addStatus(files, node, ownText)
      : await addOther(files, node, config, io);
    if (why === null) found.push(node);
    else missing.push(`${node}: ${why}`);
  }));
  const kept = await readStoredEvents(given, io);
  if (kept.ok) files.set(`${self}/history.jsonl`, kept.value.map(({ line }) => line).join("\n"));
  else missing.push(`${self}: ${kept.problem}`);
  return { found, missing };
}

type GetText = (path: string) => Promise<Result<string, string>>;

/**
 * Adds a peer's diagnostic files to `files`, fetching them over ssh. If that fails, fetches only
 * the peer's status from its HTTP status port. Returns null if the status was obtained, or else the
 * reason why not.
 */
async function addOther(
  files: Map<string, string>,
  node: NodeName,
  config: ClusterConfig | null,
  io: CliIo,
): Promise<string | null> {
  const part = await fetchNodeDiagnosticsOverSsh(node, io);
  if (!part.ok) {
    const why = await addStatus(files, node, (path) => getFrom(node, path, config, io));
    return why === null ? null : `${part.problem}: ${why}`;
  }
  part.value.forEach((text, path) => files.set(path, text));
  return files.has(`${node}/status.txt`)
    ? null
    : `daemon status unavailable; see ${node}/missing.txt`;
}

/** Adds a node's status and recent events to `files`. Returns the reason for a failure, or null. */
async function addStatus(
  files: Map<string, string>,
  node: NodeName,
  get: GetText,
): Promise<string | null> {
  const status = await get("/api/v1/status");
  if (!status.ok) return status.problem;
  const document = parseStatusDocument(status.value);
  if (document === null) return "the response is not a valid status document";
  const screen = renderStatusText(document, { attributes: true, failcounts: true, inactive: true });
  files.set(`${node}/status.txt`, screen.join("\n"));
  files.set(`${node}/status.json`, status.value);
  const events = await get("/api/v1/events");
  if (events.ok) files.set(`${node}/events.json`, events.value);
  return null;
}

/**
 * Fetches `path` from the node's status port. It tries the node's unicast link addresses first,
 * then its name.
 */
async function getFrom(
  node: NodeName,
  path: string,
  config: ClusterConfig | null,
  io: CliIo,
): Promise<Result<string, string>> {
  const listen = config?.status.listen;
  if (listen === undefined) return refuse("its status port is disabled (see listen in [status])");
  if (/^(127\.|localhost$|::1$|\[::1\]$)/.test(listen.hostname)) {
    return refuse(
      `its status port accepts only local connections (see listen in [status]); run hb report there`,
    );
  }
  const addresses =
    config?.links.flatMap((link) => link.kind === "ucast" ? link.addresses[node] ?? [] : []) ?? [];
  let last: Result<string, string> = refuse("the node has no address");
  for (const host of [...addresses, node]) {
    last = await io.getText(`http://${host}:${listen.port}${path}`);
    if (last.ok) return last;
  }
  return last;
}

async function write(
  files: Map<string, string>,
  secrets: readonly string[],
  { found, missing }: Collected,
  given: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  const now = io.wallClock();
  const stamp = formatEventTime(now * 1000).slice(0, 19).replace(" ", "T").replaceAll(/[-:]/g, "");
  const name = `hb-report-${io.hostname()}-${stamp}`;
  const path = given.values.get("output") ?? `${name}.tar.gz`;
  if (missing.length > 0) files.set("missing.txt", missing.join("\n"));
  // The archive cuts longer names.
  const longest = Math.max(...[...files.keys()].map((file) => Buffer.byteLength(file)));
  const folder = [name, `hb-report-${stamp}`].find((one) => one.length + longest < 100) ?? "hb";
  const clean = new Map(
    [...files].map(([file, text]) => [`${folder}/${file}`, redactSecretsInFreeText(text, secrets)]),
  );
  const problem = await io.writeBytes(path, createTarGz(clean, now));
  if (problem !== null) {
    io.printError(`Cannot write ${path}: ${problem}`);
    return ExitCode.couldNot;
  }
  missing.forEach((one) => io.printError(`Not collected: ${one}`));
  const whose = found.length === 0
    ? "without the status of any node"
    : `with the status of ${found.toSorted().join(", ")}`;
  io.print(
    `${path}: ${
      countWithNoun(clean.size, "file")
    }, ${whose}; known secrets are redacted, but review the archive before you share it`,
  );
  return ExitCode.done;
}
