/** The firewalld warnings of `hb check`. */
import {
  closedScopes,
  commandLine,
  linkPorts,
  type ParsedConfig,
  portOptions,
  type Problem,
} from "../config/mod.ts";
import { readFirewall } from "../io/mod.ts";
import type { NodeName } from "../model/mod.ts";
import type { World } from "./world.ts";

export async function firewallProblems(
  { config, locate }: ParsedConfig,
  node: NodeName,
  file: string,
  world: World,
): Promise<readonly Problem[]> {
  const firewall = await readFirewall(world, "udp");
  if (config === null || firewall === null) return [];
  const warning = (link: number, message: string): Problem => ({
    severity: "warning",
    file,
    ...locate(["link", link]),
    message,
  });
  if (!firewall.ok) return [warning(0, `Cannot check the firewall: ${firewall.problem}`)];
  const host = world.hostFacts(config.keysFile);
  return linkPorts(firewall.value, config, node, host).flatMap((needed) => {
    const closed = closedScopes(firewall.value, needed);
    if (closed.length === 0) return [];
    const when = closed.includes("runtime") ? "" : " after the next reload or reboot";
    const commands = closed.map((scope) => commandLine(scope, ...portOptions("add", needed)));
    return warning(
      needed.link,
      `Firewall blocks heartbeats${when}: ${needed.port}/udp is closed in firewalld zone ` +
        `${needed.zone}; run: ${commands.map((argv) => argv.join(" ")).join("; ")}`,
    );
  });
}
