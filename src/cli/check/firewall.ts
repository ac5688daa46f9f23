/** The firewalld warnings of `hb check`. */
import type { ConfigProblem, ParsedConfig } from "../../config/mod.ts";
import { closedLinkPorts } from "../../host/mod.ts";
import type { NodeName } from "../../model/mod.ts";
import type { World } from "../world.ts";

export async function findFirewallProblems(
  { config, locate }: ParsedConfig,
  node: NodeName,
  file: string,
  world: World,
): Promise<readonly ConfigProblem[]> {
  if (config === null) return [];
  return (await closedLinkPorts(config, node, world)).map(({ link, message }) => ({
    severity: "warning",
    file,
    ...locate(["link", link]),
    message,
  }));
}
