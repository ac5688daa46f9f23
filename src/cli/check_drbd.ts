/** Warns if DRBD cannot report an outdated replica to hb, which could then promote that replica. */
import type { ParsedConfig, Problem } from "../config/mod.ts";
import { type ClusterConfig, fencesNodes, isPair, type NodeName } from "../model/mod.ts";
import type { World } from "./world.ts";

type Host = Pick<World, "runTool">;

/** The PATH that the DRBD module gives to its handlers. */
const KERNEL_PATH = "/sbin:/usr/sbin:/bin:/usr/bin";
const TOOLS_8: readonly string[] = ["cibadmin", "crmadmin"];
const TOOLS_9: readonly string[] = [...TOOLS_8, "crm_diff", "crm_mon", "crm_node"];
const LARGEST_DUMP = 4 * 1024 * 1024;
const DATA_LOSS = "hb can promote an outdated replica and lose committed writes";

export async function checkDrbd(
  { config, locate }: ParsedConfig,
  node: NodeName,
  file: string,
  host: Host,
): Promise<readonly Problem[]> {
  if (config === null || config.nodes.some(({ name, witness }) => name === node && witness)) {
    return [];
  }
  const problems: Problem[] = [];
  for (const [index, { agent, params }] of config.resources.entries()) {
    const { drbd_resource: name, drbdconf = "/etc/drbd.conf" } = params;
    if (agent.class !== "ocf" || agent.type !== "drbd" || name === undefined) continue;
    const { line, column } = locate(["resource", index, "params", "drbd_resource"]);
    for (
      const message of [...await warningsFor(name, drbdconf, host), ...quorumWarnings(name, config)]
    ) {
      problems.push({ severity: "warning", file, line, column, message });
    }
  }
  return problems;
}

/** Only nodes store a ban, so it can be missed if two quorums need not have a node in common. */
function quorumWarnings(name: string, config: ClusterConfig): readonly string[] {
  const warning = (cause: string, remedy: string): string =>
    `DRBD ban can be missed for ${name}: ${cause} while the primary is down, so ${DATA_LOSS}. ${remedy}`;
  if (config.noQuorum === "ignore") {
    return [warning("a secondary can run without quorum", 'Set no_quorum = "stop" in [cluster]')];
  }
  const votes = config.nodes.reduce((sum, node) => sum + node.votes, 0);
  const isHalfQuorate = isPair(config) || (config.arbiter !== null && votes % 2 === 0);
  if (!isHalfQuorate) return [];
  const warnings: string[] = [];
  if (!config.waitForAll) {
    warnings.push(
      warning(
        "a secondary that was offline can gain quorum",
        "Set wait_for_all = true in [cluster], or add a witness",
      ),
    );
  }
  if (!fencesNodes(config.fencing)) {
    warnings.push(
      warning("an isolated secondary can gain quorum", "Configure node fencing, or add a witness"),
    );
  }
  return warnings;
}

async function warningsFor(name: string, conf: string, host: Host): Promise<readonly string[]> {
  const { status, output } = await host.runTool(
    ["drbdadm", "-c", conf, "dump", "all"],
    LARGEST_DUMP,
  );
  const options = status === 0 ? optionsOf(name, output) : null;
  if (options === null) {
    const why = status === 0
      ? `${conf} does not define it`
      : `drbdadm dump failed: ${output.slice(-300).replace(/\s+/g, " ")}`;
    return [`Cannot check the fencing of DRBD resource ${name}: ${why}`];
  }
  const policy = (options.get("fencing") ?? "dont-care") !== "dont-care" ? [] : [
    `No DRBD fencing policy for ${name}: DRBD never calls its fence-peer handler, so ${DATA_LOSS}. ` +
    'Add "fencing resource-and-stonith;" to its net section (DRBD 8.4: disk section)',
  ];
  return [...policy, ...await handlerWarnings(name, options, host)];
}

/** drbdadm prints one option per line. A resource's options override those in `common`. */
function optionsOf(name: string, dump: string): ReadonlyMap<string, string> | null {
  const sections = [...dump.matchAll(/^(?:common|resource "?([^"\n]+?)"?) \{$(.*?)^\}/gms)];
  const [common = "", own] = [undefined, name].map((title) =>
    sections.find((one) => one[1] === title)?.[2]
  );
  if (own === undefined) return null;
  const lines = [...`${common}${own}`.matchAll(/^ +([\w-]+)[ \t]+"?(.*?)"?;$/gm)];
  return new Map(lines.map(([, option = "", value = ""]) => [option, value]));
}

async function handlerWarnings(
  name: string,
  options: ReadonlyMap<string, string>,
  host: Host,
): Promise<readonly string[]> {
  const fence = options.get("fence-peer");
  if (!fence) {
    return [
      `No DRBD fence-peer handler for ${name}: ${DATA_LOSS}. Set fence-peer in its handlers ` +
      "section to /usr/lib/drbd/crm-fence-peer.9.sh (DRBD 8.4: crm-fence-peer.sh)",
    ];
  }
  if (!fence.includes("crm-fence-peer.") || /\s(-a|--fencing-attribute)\b/.test(fence)) {
    return [
      `Unsupported DRBD fence-peer handler for ${name}: ${fence}. hb supports crm-fence-peer.9.sh ` +
      `and crm-fence-peer.sh without --fencing-attribute. If the handler fails, ${DATA_LOSS}`,
    ];
  }
  const unfence = [...options.values()].filter((command) => command.includes("crm-unfence-peer."));
  const missing = new Set(
    (await Promise.all([fence, ...unfence].map((command) => missingTools(command, host)))).flat(),
  );
  const warnings: string[] = [];
  if (unfence.length === 0) {
    warnings.push(
      `No DRBD unfence handler for ${name}: the ban remains after a resync and prevents a failover. ` +
        "Set unfence-peer to /usr/lib/drbd/crm-unfence-peer.9.sh (DRBD 8.4: after-resync-target to crm-unfence-peer.sh)",
    );
  }
  if (missing.size > 0) {
    warnings.push(
      `DRBD handlers cannot find hb's tools for ${name}: ${
        [...missing].join(", ")
      } must be symlinks ` +
        "to hb on the handlers' PATH, or a failover will fail. Remove Pacemaker's command-line tools, then run: hb install",
    );
  }
  return warnings;
}

/** A handler is a shell command, so it can set its own PATH. */
async function missingTools(command: string, host: Host): Promise<readonly string[]> {
  const path = /(?:^|\s)PATH=([^\s;]+)/.exec(command)?.[1]?.replace("$PATH", KERNEL_PATH) ??
    KERNEL_PATH;
  const missing: string[] = [];
  for (const tool of command.includes(".9.sh") ? TOOLS_9 : TOOLS_8) {
    const candidates = path.split(":").map((directory) => `${directory}/${tool}`);
    const { output } = await host.runTool(["readlink", "-e", "--", ...candidates]);
    if (!output.split("\n")[0]?.endsWith("/hb")) missing.push(tool);
  }
  return missing;
}
