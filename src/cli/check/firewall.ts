/** The firewalld warnings of `hb check`. */
import type { ConfigParseResult, ConfigProblem } from "../../config/mod.ts";
import { closedLinkPorts } from "../../host/mod.ts";
import type { NodeName } from "../../model/mod.ts";
import type { CliIo } from "../io.ts";

export async function findFirewallProblems(
  { config, locate }: ConfigParseResult,
  node: NodeName,
  file: string,
  io: CliIo,
): Promise<readonly ConfigProblem[]> {
  if (config === null) return [];
  return (await closedLinkPorts(config, node, io)).map(({ link, message }) => ({
    severity: "warning",
    file,
    ...locate(["link", link]),
    message,
  }));
}
