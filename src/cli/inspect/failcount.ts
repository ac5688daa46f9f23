/** `hb failcount`: shows the fail counts by resource, node and operation. */
import { findClosestSpelling } from "../../base/mod.ts";
import { formatScore, spellNodeName, stripInstanceSuffix } from "../../model/mod.ts";
import {
  allReportedResources,
  formatOperationWithInterval,
  formatWallTime,
  resourceGroupAndCloneNames,
  type StatusDocument,
} from "../../views/status/mod.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { CONTROL_SOCKET_OPTION, fetchDaemonStatus, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { jsonLines } from "../format.ts";
import { formatAlignedTable } from "../help/help.ts";
import type { CliIo } from "../io.ts";

export const failcountCommand: Command = {
  name: "failcount",
  operands: "[RESOURCE]",
  summary: "Show fail counts by resource, node and operation",
  details:
    "A resource leaves a node when its fail count reaches LIMIT (migration_threshold). The\n" +
    "count lasts until failure_timeout or hb cleanup.",
  examples: [{ args: "nginx", purpose: "Show the fail counts of nginx on all nodes" }],
  options: [
    { name: "node", value: "NODE", help: "Show only the failures on NODE" },
    { name: "json", help: "Print JSON, with times in milliseconds since the Unix epoch" },
    CONTROL_SOCKET_OPTION,
  ],
  run: async (given, io) => {
    const document = await fetchDaemonStatus(given, io);
    return document.ok
      ? show(document.value, given, io)
      : printCommandFailure(document.problem, io);
  },
};

function show(document: StatusDocument, given: ParsedArgs, io: CliIo): number {
  const { snapshot } = document;
  const [name = null] = given.operands;
  const typed = given.values.get("node") ?? null;
  const node = typed && spellNodeName(typed, snapshot.nodes);
  const problem = unknown(name, resourceGroupAndCloneNames(snapshot), "resource, group or clone") ??
    unknown(node, snapshot.nodes.map((one) => one.name), "node");
  if (problem !== null) {
    io.printError(`Cannot show fail counts: ${problem}`);
    return ExitCode.couldNot;
  }
  const found = allReportedResources(snapshot).flatMap(({ unit, resource, here }) => {
    const named = [unit.name, unit.clone?.of, resource.id, stripInstanceSuffix(resource.id)];
    if (name !== null && !(named as readonly unknown[]).includes(name)) return [];
    if (node !== null && here.node as string !== node) return [];
    const last = Math.max(...here.failures.map(({ wall }) => wall));
    const { failureTimeout: timeout = 0, migrationThreshold: limit } = resource;
    const expiresAt = timeout === 0 ? null : last + timeout;
    return here.failures.map((failures) => ({
      resource: resource.id,
      node: here.node,
      ...failures,
      limit,
      forgottenAt: expiresAt,
    }));
  });
  if (given.flags.has("json")) {
    io.print(jsonLines(found));
    return ExitCode.done;
  }
  const rows = found.map(({ resource, node, action, interval, role, count, limit, ...times }) => [
    resource,
    node,
    `${formatOperationWithInterval(action, interval)}${role === null ? "" : ` (${role})`}`,
    formatScore(count),
    formatScore(limit),
    formatWallTime(times.wall),
    times.forgottenAt === null ? "never" : formatWallTime(times.forgottenAt),
  ]);
  if (rows.length === 0) {
    io.print("there are no failures");
    return ExitCode.done;
  }
  const titles = ["RESOURCE", "NODE", "OPERATION", "COUNT", "LIMIT", "LAST", "EXPIRES"];
  for (const line of formatAlignedTable([titles, ...rows])) io.print(line.trim());
  return ExitCode.done;
}

/** Returns an error message if `name` is specified but is not among `known`, and null otherwise. */
function unknown(name: string | null, known: readonly string[], what: string): string | null {
  if (name === null || known.includes(name)) return null;
  const meant = findClosestSpelling(name, known);
  const question = meant === null ? `valid names: ${known.join(", ")}` : `did you mean ${meant}?`;
  return `there is no ${what} ${name}; ${question}`;
}
