/**
 * Provides Pacemaker's command-line tools to resource agents. The tools are clients of this node's
 * daemon.
 *
 * They must be fast. Some agents call a dozen tools in each monitor, and sleep for a second if a
 * call takes more than 100 ms. Each tool is therefore a Perl script, which makes one request to the
 * control socket in 10 ms. Every Debian system has Perl. If Perl is missing or the daemon does not
 * respond, the tool runs the hb executable, which takes 100 ms.
 *
 * All tools are symbolic links to one script. If /run is mounted `noexec`, only that script must be
 * stored elsewhere, because the kernel applies `noexec` to a link's target.
 */
import { ownCommand } from "../../host/system/own_process.ts";
import { createHash } from "node:crypto";
import { TOOL_NAMES_ON_AGENT_PATH } from "../../interop/tools/mod.ts";
import { ok, refuse, type Result, shellCommand } from "../../base/mod.ts";
import { CRM_COMMANDS_FALLBACK_DIRECTORY } from "./client_directory.ts";
import { PERL } from "./perl.ts";
import { SU_WRAPPER } from "./su_wrapper.ts";
import { SYSTEMCTL_WRAPPER } from "./systemctl_wrapper.ts";
import { makeDirectory, statOrNull } from "../../host/file/stat.ts";
import { hasSystemd } from "../../host/facts/host.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { cString, libc } from "../../host/system/libc.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";

/**
 * The agents nfsnotify and clvm expect these programs in HA_SBIN_DIR, next to Pacemaker's tools.
 */
const SYSTEM_PROGRAMS: readonly string[] = [
  "sm-notify",
  "clvmd",
  "cmirrord",
  "lvmconf",
  "vgchange",
  "vgdisplay",
  "vgscan",
];

/** The mode of access(2) that tests for execute permission. */
const X_OK = 1;

/** The directories and the control socket that agents need. */
export interface AgentRuntimePaths {
  readonly runtime: string;
  readonly agents: string;
  readonly tools: string;
  readonly socket: string;
}

/**
 * Creates symlinks for Pacemaker's commands (`crm_attribute` and others) in `directory`, so that
 * agents can call them.
 * @returns warnings.
 * @throws the file system's error.
 */
export function installPacemakerToolsForAgents(
  directory: string,
  socket: string,
  fallback: string = CRM_COMMANDS_FALLBACK_DIRECTORY,
): readonly string[] {
  // The directory must also be accessible to agents that switch to another user.
  makeDirectory(directory, 0o755, true);
  const script = statOrNull(PERL)?.isFile ? inPerl(socket) : inShell();
  const client = installClient(script, [directory, fallback]);
  const target = client.ok ? client.value : Deno.execPath();
  for (const tool of TOOL_NAMES_ON_AGENT_PATH) link(target, `${directory}/${tool}`);
  for (const name of SYSTEM_PROGRAMS) link(`/usr/sbin/${name}`, `${directory}/${name}`);
  const wrapper = installClient(SYSTEMCTL_WRAPPER, [directory, fallback]);
  // Some agents use the presence of systemctl to detect systemd.
  if (wrapper.ok && hasSystemd()) {
    link(wrapper.value, `${directory}/systemctl`);
  }
  const su = installClient(SU_WRAPPER, [directory, fallback]);
  if (su.ok) link(su.value, `${directory}/su`);
  return client.ok ? [] : [
    `Cannot install the tool client for resource agents: ${client.problem}. Agents run ${target} ` +
    "for each call instead, which is slower, and systemd may stop their units before hb. Make one of these directories writable and " +
    "executable, then restart hb",
  ];
}

/** Writes the script to the first directory in which it can be executed, and returns its path. */
function installClient(script: string, directories: readonly string[]): Result<string, string> {
  // Put a hash of the script in the file name. Several clusters on one host may install different
  // scripts in the same directory.
  const name = `client-${createHash("sha256").update(script).digest("hex").slice(0, 16)}`;
  const problems: string[] = [];
  for (const directory of directories) {
    const path = `${directory}/${name}`;
    try {
      makeDirectory(directory.replace(/[^/]*$/, ""), 0o755);
      makeDirectory(directory, 0o755);
      writeScript(path, script);
      if (libc().access(cString(path), X_OK) === 0) return ok(path);
      problems.push(`a noexec mount or a security policy forbids programs in ${directory}`);
    } catch (error) {
      problems.push((error as Error).message);
    }
  }
  return refuse(problems.join("; "));
}

function writeScript(path: string, script: string): void {
  // Do not rewrite an unchanged script, so that the daemon can restart even if the file system is
  // full.
  const installed = readTextSync(path);
  const isExecutable = ((statOrNull(path)?.mode ?? 0) & 0o777) === 0o755;
  if (installed.ok && installed.value === script && isExecutable) return;
  replaceAtomically(path, (temporary) => {
    Deno.writeTextFileSync(temporary, script);
    Deno.chmodSync(temporary, 0o755);
  });
}

function link(target: string, path: string): void {
  try {
    if (Deno.readLinkSync(path) === target) return;
  } catch {
    // The path is missing, or is a script that an older hb wrote. In both cases, create the link.
  }
  replaceAtomically(path, (temporary) => Deno.symlinkSync(target, temporary));
}

/**
 * Creates a temporary file and renames it to `path`, because an agent may be about to run the old
 * file.
 */
function replaceAtomically(path: string, create: (temporary: string) => void): void {
  const temporary = `${path}.${crypto.randomUUID()}`;
  try {
    create(temporary);
    Deno.renameSync(temporary, path);
  } finally {
    if (statOrNull(temporary) !== null) Deno.removeSync(temporary);
  }
}

/** Creates the agents' directories and installs the tools. On success, returns any warnings. */
export function makeAgentDirectories(
  { runtime, agents, tools, socket }: AgentRuntimePaths,
): Result<readonly string[], string> {
  try {
    makeDirectory(runtime, 0o755);
    makeDirectory(agents, 0o755, true);
    return ok(installPacemakerToolsForAgents(tools, socket));
  } catch (error) {
    const { message } = error as Error;
    return refuse(`Cannot create the resource agent directories in ${runtime}: ${message}`);
  }
}

/**
 * Runs `crm_attribute --version` as an agent would, to detect a broken Perl or a security policy.
 * @returns a warning, or null.
 */
export async function verifyCrmAttributeIsRunnable(directory: string): Promise<string | null> {
  const command = [`${directory}/crm_attribute`, "--version"] as const;
  const { status, output } = await runHostUtility(command);
  if (status === 0) return null;
  return `Resource agents cannot run hb's tools: ${command.join(" ")} exited with ${status} ` +
    `(${output}). Agents cannot set node attributes or promotion scores until you fix this`;
}

const inShell = (): string =>
  `#!/bin/sh\nexec ${shellCommand(ownCommand())} tool "\${0##*/}" "$@"\n`;

/** Returns the Perl client script. `http/tool_endpoint.ts` describes its protocol. */
const inPerl = (socket: string): string => `#!${PERL}
use strict;
use Socket;
my ($name) = $0 =~ m{([^/]+)$};
sub by_itself { exec ${ownCommand().map(perlQuoted).join(", ")}, "tool", $name, @ARGV }
my $body = join("\\0", $name, $ENV{HB_NODE} // "", $ENV{OCF_RESOURCE_INSTANCE} // "", @ARGV);
socket(my $daemon, PF_UNIX, SOCK_STREAM, 0) or by_itself();
connect($daemon, sockaddr_un($ENV{HB_SOCKET} || ${perlQuoted(socket)})) or by_itself();
my $request = "POST /tool HTTP/1.1\\r\\nhost: hb\\r\\nconnection: close\\r\\ncontent-length: "
  . length($body) . "\\r\\n\\r\\n" . $body;
$SIG{PIPE} = "IGNORE";
syswrite($daemon, $request) == length($request) or by_itself();
my $answer = "";
while (sysread($daemon, $answer, 65536, length($answer))) {}
my ($status, $said) = $answer =~ m{^HTTP/1.1 200 .*?\\r\\n\\r\\n(\\d+)\\n(.*)$}s;
defined($status) or by_itself();
for my $line (split(/^/, $said)) {
  my ($to, $text) = (substr($line, 0, 1), substr($line, 1));
  if ($to eq "1") { print STDOUT $text } else { print STDERR $text }
}
exit($status);
`;

const perlQuoted = (word: string): string => `'${word.replace(/[\\']/g, "\\$&")}'`;
