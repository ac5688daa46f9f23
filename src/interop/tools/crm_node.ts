/** crm_node: prints node names, node IDs, membership and quorum. */
import type { Lines } from "../../base/mod.ts";
import { isMember, type StatusDocument } from "../../views/status/mod.ts";
import { lastOf, type Options, type Spellings, valueOf, withOptions } from "./options.ts";
import { Exit, fail, withStatus } from "./tool.ts";

const SPELLINGS: Spellings = {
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

export const crmNode = withOptions(SPELLINGS, async (options, call): Promise<number> => {
  const command = lastOf(options, COMMANDS);
  if (command === undefined) return fail(call, Exit.usage, "Must specify a command option");
  const own = call.environment("HB_NODE");
  if (command === "name" && own !== undefined) {
    call.print(own);
    return Exit.ok;
  }
  return await withStatus(call, (document) => {
    const answer = answerOf(command, document, options);
    if (answer === null) return fail(call, Exit.noSuch, "There is no such node");
    if (answer !== "") call.print(answer);
    return Exit.ok;
  });
});

/** Nodes are numbered in the order of the configuration, from 1. */
function answerOf(
  command: typeof COMMANDS[number],
  { snapshot }: StatusDocument,
  options: Options,
): Lines | null {
  const { nodes } = snapshot;
  switch (command) {
    case "name":
      return snapshot.node;
    case "id":
      return String(nodes.findIndex(({ name }) => name === snapshot.node) + 1);
    case "name of":
      return nodes[Number(valueOf(options, "name of")) - 1]?.name ?? null;
    case "quorum":
      return snapshot.quorum.held ? "1" : "0";
    case "partition":
      return nodes.filter(isMember).map(({ name }) => `${name} `).join("");
    case "list":
      return nodes.map((node, index) =>
        `${index + 1} ${node.name} ${isMember(node) ? "member" : "lost"}`
      );
  }
}
