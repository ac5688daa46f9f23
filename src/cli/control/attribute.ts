/** `hb attribute`: shows and sets the node attributes that rules and resource agents read. */
import { spellNodeName } from "../../model/mod.ts";
import { getOwnProperty, ok, refuse, type Result } from "../../base/mod.ts";
import type { NodeView } from "../../engine/node/mod.ts";
import { type StatusDocument, upNodeNames } from "../../views/status/mod.ts";
import { askDaemonToConfirmQuorum } from "./await_effect.ts";
import type { Command, ParsedArgs } from "../command.ts";
import {
  type CommandFailure,
  CONTROL_SOCKET_OPTION,
  fetchDaemonStatus,
  fetchNodeName,
  postToDaemon,
  printCommandFailure,
} from "../daemon_client.ts";
import { ExitCode, printUsageError } from "../exit_code.ts";
import { formatAlignedTable } from "../help/help.ts";
import type { CliIo } from "../io.ts";

type Kind = "permanent" | "transient" | "utilization";

export const attributeCommand: Command = {
  name: "attribute",
  operands: "NODE [NAME [VALUE]]",
  summary: "Show or set node attributes",
  details:
    "Omit VALUE to print an attribute, and NAME to list all. A value overrides cluster.toml\n" +
    "until you delete it.",
  examples: [
    { args: "node1 rack 2", purpose: "Set the attribute rack to 2" },
    { args: "node1 db -- -5", purpose: "Set a negative value" },
  ],
  options: [
    {
      name: "transient",
      letter: "t",
      help: "Keep the value only until the node leaves",
    },
    {
      name: "utilization",
      letter: "z",
      help: "Use a utilization attribute (node capacity, such as cpu)",
    },
    { name: "delete", letter: "d", help: "Delete the runtime value" },
    CONTROL_SOCKET_OPTION,
  ],
  run: async (given, io) => {
    const [typed = "", name, value] = given.operands;
    if (value === undefined && !given.flags.has("delete")) return await show(given, io);
    if (name === undefined || (value !== undefined && given.flags.has("delete"))) {
      return printUsageError("attribute", "--delete needs a NAME and no VALUE", io);
    }
    const node = await fetchNodeName(typed, given, io);
    const scope = { permanent: "forever", transient: "reboot", utilization: "utilization" };
    const body = { node, name, value: value ?? null, scope: scope[kindOf(given)] };
    const what = value === undefined ? `delete ${name} of ${node}` : `set ${name} of ${node}`;
    if (kindOf(given) === "transient") {
      const reachable = await checkReachable(what, node, given, io);
      if (!reachable.ok) return printCommandFailure(reachable.problem, io);
    }
    const taken = await postToDaemon(what, "/control/attribute", body, given, io);
    return taken.ok ? ExitCode.done : printCommandFailure(taken.problem, io);
  },
};

/**
 * Fails unless `node` is reachable. Each node stores its own transient attributes, so a write to an
 * unreachable node would be lost.
 */
async function checkReachable(
  what: string,
  node: string,
  given: ParsedArgs,
  io: CliIo,
): Promise<Result<null, CommandFailure>> {
  const document = await fetchDaemonStatus(given, io);
  if (!document.ok) return document;
  const { snapshot } = document.value;
  const name = nodeOf(node, document.value)?.name;
  if (name === undefined || name === snapshot.node) return ok(null);
  return upNodeNames(snapshot).has(name)
    ? await askDaemonToConfirmQuorum({ what }, document.value, given, io)
    : refuse({ code: ExitCode.couldNot, text: `Cannot ${what}: ${node} is unreachable` });
}

function kindOf({ flags }: ParsedArgs): Kind {
  if (flags.has("utilization")) return "utilization";
  return flags.has("transient") ? "transient" : "permanent";
}

async function show(given: ParsedArgs, io: CliIo): Promise<number> {
  const [node = "", name] = given.operands;
  const document = await fetchDaemonStatus(given, io);
  if (!document.ok) return printCommandFailure(document.problem, io);
  const view = nodeOf(node, document.value);
  if (view === undefined) {
    io.printError(`Cannot show the attributes of ${node}: there is no such node`);
    return ExitCode.couldNot;
  }
  return name === undefined ? showAll(view, io) : showOne(view, name, kindOf(given), io);
}

const nodeOf = (name: string, { snapshot }: StatusDocument): NodeView | undefined =>
  snapshot.nodes.find((node) => node.name === spellNodeName(name, snapshot.nodes));

function showAll({ attributes }: NodeView, io: CliIo): ExitCode {
  const kinds: readonly Kind[] = ["permanent", "transient", "utilization"];
  const rows = kinds.flatMap((kind) =>
    Object.entries(attributes[kind]).map(([name, value]) => [name, value, kind])
  );
  for (const line of formatAlignedTable(rows)) io.print(line.trimEnd());
  return ExitCode.done;
}

function showOne({ name: node, attributes }: NodeView, name: string, kind: Kind, io: CliIo) {
  const value = getOwnProperty(attributes[kind], name);
  if (value === undefined) {
    io.printError(`Cannot show ${name} of ${node}: no ${kind} attribute of this name is set`);
    return ExitCode.couldNot;
  }
  io.print(value);
  return ExitCode.done;
}
