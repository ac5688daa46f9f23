/**
 * Pacemaker's tools for agents, as programs that ask this node's daemon.
 *
 * Some agents call a dozen tools in each monitor, and sleep for a second if one takes longer than
 * 100 ms. With perl, which each Debian has, a tool is one request to the control socket and takes
 * 10 ms. Without perl, or without an answer, hb itself runs under the tool's name, which takes 100
 * ms.
 */
import { AGENT_TOOLS } from "../../legacy_commands/mod.ts";
import { makeDirectory, statOf } from "../file/stat.ts";
import { readTextSync } from "../file/text_file.ts";

const PERL = "/usr/bin/perl";

/** The directories that agents need. */
export interface AgentPlaces {
  readonly runtime: string;
  readonly agents: string;
  readonly tools: string;
  readonly socket: string;
}

/** Writes the tools into `directory`, for the hb that runs now. @throws the file system's error. */
export function makeAgentTools(directory: string, socket: string): void {
  // Also for agents that go on as another user.
  makeDirectory(directory, 0o755, true);
  const script = statOf(PERL)?.isFile ? inPerl(socket) : inShell();
  for (const tool of AGENT_TOOLS) {
    const path = `${directory}/${tool}`;
    // Skipping an unchanged tool lets the daemon restart while /run is full.
    const installed = readTextSync(path);
    const isExecutable = ((statOf(path)?.mode ?? 0) & 0o777) === 0o755;
    if (installed.ok && installed.value === script && isExecutable) continue;
    // Replaced by a rename, because an agent may be about to run the old one.
    Deno.writeTextFileSync(`${path}.new`, script);
    Deno.chmodSync(`${path}.new`, 0o755);
    Deno.renameSync(`${path}.new`, path);
  }
}

/** Null: the directories and tools are ready. */
export function makeAgentDirectories(
  { runtime, agents, tools, socket }: AgentPlaces,
): string | null {
  try {
    makeDirectory(runtime, 0o755);
    makeDirectory(agents, 0o755, true);
    makeAgentTools(tools, socket);
    return null;
  } catch (error) {
    return `Cannot create the resource agent directories in ${runtime}: ${
      (error as Error).message
    }`;
  }
}

const inShell = (): string =>
  `#!/bin/sh\nexec ${ownCommand().map(quoted).join(" ")} tool "\${0##*/}" "$@"\n`;

/** The format is described in `http/tool_endpoint.ts`. */
const inPerl = (socket: string): string =>
  `#!${PERL}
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

/** What runs this process: the executable, or Deno with the source. */
function ownCommand(): readonly string[] {
  const program = Deno.execPath();
  if (Deno.build.standalone) return [program];
  return [program, "run", "-A", "--no-check", new URL(Deno.mainModule).pathname];
}

const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;

const perlQuoted = (word: string): string => `'${word.replace(/[\\']/g, "\\$&")}'`;
