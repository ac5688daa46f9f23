/** crm_node: prints node names, node IDs, membership and quorum. */
import type { TextLines } from "../../base/mod.ts";
import { isInLocalClusterPartition, type StatusDocument } from "../../views/status/mod.ts";
import {
  defineOptionParsingTool,
  lastGivenOptionAmong,
  lastValueOfToolOption,
  type Options,
  type ToolOptionAliases,
} from "./options.ts";
import { printErrorAndReturnExitStatus, ToolExitStatus, withClusterStatus } from "./tool.ts";

const SPELLINGS: ToolOptionAliases = {
  id: "i cluster-id",
  list: "l list",
  name: "n name",
  partition: "p partition",
  quorum: "q quorum",
  "name of=": "N name-for-id",
  quiet: "Q quiet",
  verbose: "V verbose",
};

const COMMANDS = ["id", "list", "name", "partition", "quorum", "name of"] as const;

export const crmNodeTool = defineOptionParsingTool(
  SPELLINGS,
  async (options, call): Promise<number> => {
    const command = lastGivenOptionAmong(options, COMMANDS);
    if (command === undefined) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.usage,
        "Must specify a command option",
      );
    }
    const own = call.environment("HB_NODE");
    if (command === "name" && own !== undefined) {
      call.print(own);
      return ToolExitStatus.ok;
    }
    return await withClusterStatus(call, (document) => {
      const answer = answerOf(command, document, options);
      if (answer === null) {
        return printErrorAndReturnExitStatus(call, ToolExitStatus.noSuch, "There is no such node");
      }
      if (answer !== "") call.print(answer);
      return ToolExitStatus.ok;
    });
  },
);

/**
 * Returns the output of a crm_node command, or null for an unknown node ID. Node IDs count from 1,
 * in the order of the configuration.
 */
function answerOf(
  command: typeof COMMANDS[number],
  { snapshot }: StatusDocument,
  options: Options,
): TextLines | null {
  const { nodes } = snapshot;
  switch (command) {
    case "name":
      return snapshot.node;
    case "id":
      return String(nodes.findIndex(({ name }) => name === snapshot.node) + 1);
    case "name of":
      return nodes[Number(lastValueOfToolOption(options, "name of")) - 1]?.name ?? null;
    case "quorum":
      return snapshot.quorum.held ? "1" : "0";
    case "partition":
      return nodes.filter(isInLocalClusterPartition).map(({ name }) => `${name} `).join("");
    case "list":
      return nodes.map((node, index) =>
        `${index + 1} ${node.name} ${isInLocalClusterPartition(node) ? "member" : "lost"}`
      );
  }
}
