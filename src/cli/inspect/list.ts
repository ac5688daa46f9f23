/**
 * `hb resource list` and `hb node list`: print a table of the resources or nodes in the cluster
 * status.
 */
import type { TextLines } from "../../base/mod.ts";
import { formatAgentRef } from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { nodesWithAnyResourceActive } from "../../views/status/mod.ts";
import type { Command } from "../command.ts";
import { CONTROL_SOCKET_OPTION, fetchDaemonStatus, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { jsonLines } from "../format.ts";
import { formatAlignedTable } from "../help/help.ts";

type Cell = string | number | boolean | null | readonly string[];

interface Listing<Row> extends Pick<Command, "summary" | "details"> {
  readonly noun: string;
  /** The column heading for each field of a row. */
  readonly columns: Readonly<Record<keyof Row, string>>;
  readonly rowsOf: (snapshot: ClusterStatusSnapshot) => readonly Row[];
  readonly jsonOf: (rows: readonly Row[]) => TextLines;
}

const listCommand = <Row extends Readonly<Record<string, Cell>>>(
  { noun, columns, rowsOf, jsonOf, ...help }: Listing<Row>,
): Command => ({
  ...help,
  name: `${noun} list`,
  operands: "",
  examples: [{ args: "", purpose: `List the ${noun}s of the running cluster` }],
  options: [{ name: "json", help: "Print JSON" }, CONTROL_SOCKET_OPTION],
  run: async (given, io) => {
    const status = await fetchDaemonStatus(given, io);
    if (!status.ok) return printCommandFailure(status.problem, io);
    const rows = rowsOf(status.value.snapshot);
    const cells = rows.map((row) => Object.keys(columns).map((field) => cellText(row[field])));
    if (given.flags.has("json")) io.print(jsonOf(rows));
    else if (rows.length === 0) io.print(`No ${noun}s are configured`);
    else {
      io.print(
        formatAlignedTable([Object.values(columns), ...cells]).map((line) => line.trim()),
      );
    }
    return ExitCode.done;
  },
});

const cellText = (cell: Cell | undefined): string =>
  typeof cell === "boolean" ? (cell ? "yes" : "no") : [cell].flat().join(",") || "-";

export const resourceListCommand: Command = listCommand({
  noun: "resource",
  summary: "List the resources with their agents and nodes",
  details: "ACTIVE ON names the reachable nodes on which a resource is not stopped.",
  columns: { name: "NAME", agent: "AGENT", parent: "GROUP OR CLONE", activeOn: "ACTIVE ON" },
  rowsOf: (snapshot) =>
    snapshot.units.flatMap(({ name, isGroup, clone, resources }) =>
      resources.map((resource) => ({
        name: resource.id,
        agent: formatAgentRef(resource.agent),
        parent: isGroup || clone !== null ? name : null,
        activeOn: nodesWithAnyResourceActive({ resources: [resource] }, snapshot),
      }))
    ),
  jsonOf: (resources) => jsonLines({ resources }),
});

export const nodeListCommand: Command = listCommand({
  noun: "node",
  summary: "List the nodes with their states and votes",
  details: "The states are this node's view.",
  columns: { name: "NAME", state: "STATE", votes: "VOTES", witness: "WITNESS" },
  rowsOf: ({ nodes }) =>
    nodes.map(({ name, state, votes, witness }) => ({ name, state, votes, witness })),
  jsonOf: (nodes) => jsonLines({ nodes }),
});
