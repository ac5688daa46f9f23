/** The firewalld warnings of `hb check`. */
import type { ParsedConfig, Problem } from "../../config/mod.ts";
import { closedLinkPorts } from "../../host/mod.ts";
import type { NodeName } from "../../model/mod.ts";
import type { World } from "../world.ts";

export async function firewallProblems(
  { config, locate }: ParsedConfig,
  node: NodeName,
  file: string,
  world: World,
): Promise<readonly Problem[]> {
  if (config === null) return [];
  return (await closedLinkPorts(config, node, world)).map(({ link, message }) => ({
    severity: "warning",
    file,
    ...locate(["link", link]),
    message,
  }));
}
