/**
 * Reads a DRBD resource's options, and verifies that its fencing handlers would call hb's tools.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { isDrbd, type ResourceConfig } from "../../../model/mod.ts";
import type { HostUtilityResult } from "../../../host/process/run_tool.ts";
import { filteredBy, runForParsing } from "../../../host/system/utility.ts";

export type RunTool = (
  argv: readonly [string, ...string[]],
  keptBytes?: number,
) => Promise<HostUtilityResult>;
export type DrbdOptions = ReadonlyMap<string, string>;

/** The PATH that the DRBD module gives to its handlers. */
const KERNEL_PATH = "/sbin:/usr/sbin:/bin:/usr/bin";
const TOOLS_8: readonly string[] = ["cibadmin", "crmadmin"];
const TOOLS_9: readonly string[] = [...TOOLS_8, "crm_diff", "crm_mon", "crm_node"];
const MAX_DUMP = 256 * 1024;

export interface DrbdResource {
  readonly name: string;
  readonly conf: string;
}

/**
 * Returns the DRBD resource name and configuration file of a cluster resource, or null if it does
 * not use the DRBD agent.
 */
export function drbdResourceOf({ agent, params }: ResourceConfig): DrbdResource | null {
  return isDrbd(agent) ? drbdResourceIn(params) : null;
}

export function drbdResourceIn(params: ResourceConfig["params"]): DrbdResource | null {
  const { drbd_resource: name, drbdconf: conf = "/etc/drbd.conf" } = params;
  return name === undefined ? null : { name, conf };
}

export async function readDrbdOptions(
  { name, conf }: DrbdResource,
  runTool: RunTool,
): Promise<Result<DrbdOptions, string>> {
  const dump = filteredBy(sectionsOf(name), ["drbdadm", "-c", conf, "dump", "all"]);
  const { status, output } = await runForParsing(runTool, dump, MAX_DUMP);
  if (status !== 0) {
    return refuse(`drbdadm dump failed: ${output.slice(-300).replace(/\s+/g, " ")}`);
  }
  const options = optionsOf(name, output);
  return options === null ? refuse(`${conf} does not define it`) : ok(options);
}

/** An awk program that keeps the `common` section and that of one resource. A host may have many. */
function sectionsOf(name: string): string {
  const isWanted = ["common {", ...headersOf(name)].map((one) => `$0 == ${JSON.stringify(one)}`);
  return `${isWanted.join(" || ")}, /^[}]/`;
}

const headersOf = (name: string): readonly string[] => [
  `resource ${name} {`,
  `resource "${name}" {`,
];

/**
 * Parses a DRBD resource's options from the output of `drbdadm dump`, which has one option per
 * line. The resource's own options override those in the `common` section.
 */
function optionsOf(name: string, dump: string): DrbdOptions | null {
  const sections = dump.split(/^(?=\S)/m);
  const [common = "", own] = [["common {"], headersOf(name)].map((headers) =>
    sections.find((text) => headers.some((header) => text.startsWith(`${header}\n`)))
  );
  if (own === undefined) return null;
  const lines = [...`${common}${own}`.matchAll(/^ +([\w-]+)[ \t]+(?![ \t])"?(.*?)"?;$/gm)];
  return new Map(lines.map(([, option = "", value = ""]) => [option, value]));
}

/**
 * Checks that DRBD's fence-peer handlers would find hb's versions of `cibadmin` and related
 * commands. Returns an error message, or null if they would. The check is needed because
 * Pacemaker's packages silently overwrite hb's symlinks.
 */
export async function explainMissingDrbdHandlerTools(
  name: string,
  options: DrbdOptions,
  runTool: RunTool,
): Promise<string | null> {
  const handlers = [...options.values()].filter((command) => /crm-(un)?fence-peer\./.test(command));
  const missing = new Set<string>();
  for (const command of handlers) {
    for (const tool of await missingTools(command, runTool)) missing.add(tool);
  }
  if (missing.size === 0) return null;
  const tools = [...missing].join(", ");
  return `DRBD handlers cannot find hb's tools for ${name}: ${tools} must be symlinks to hb on the ` +
    "handlers' PATH, or a failover will fail. Remove Pacemaker's command-line tools, then run: hb install";
}

/**
 * Returns the Pacemaker commands that a DRBD handler calls and that are not symlinks to hb. The
 * search uses the PATH that the handler's command line sets. The default is the PATH that the DRBD
 * kernel module provides.
 */
async function missingTools(command: string, runTool: RunTool): Promise<readonly string[]> {
  const path = /(?:^|\s)PATH=([^\s;]+)/.exec(command)?.[1]?.replace("$PATH", KERNEL_PATH) ??
    KERNEL_PATH;
  const missing: string[] = [];
  for (const tool of command.includes(".9.sh") ? TOOLS_9 : TOOLS_8) {
    const candidates = path.split(":").map((directory) => `${directory}/${tool}`);
    const { output } = await runTool(["readlink", "-e", "--", ...candidates]);
    if (!output.split("\n")[0]?.endsWith("/hb")) missing.push(tool);
  }
  return missing;
}
