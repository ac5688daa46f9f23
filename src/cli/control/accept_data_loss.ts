/** `hb accept-data-loss`: lets a node serve although its data may lack writes. */
import {
  describeOutdatedReplica,
  findOutdatedReplica,
  type Millis,
  spellNodeName,
  type UnitName,
} from "../../model/mod.ts";
import {
  activeResourceStatesOf,
  promotedNodesOf,
  type StatusDocument,
} from "../../views/status/mod.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { fetchDaemonStatus } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import { resolveResourceOperand } from "../target.ts";
import {
  AWAIT_REQUEST_CLI_OPTIONS,
  type ControlRequestProgress,
  FAILED_BECAUSE_RESOURCE_REMOVED,
  statusDependentCommand,
} from "./await_effect.ts";

const JOIN_WITHIN: Millis = 15_000;

export const acceptDataLossCommand: Command = {
  name: "accept-data-loss",
  operands: "RESOURCE NODE",
  summary: "Allow an outdated replica, or a node with other data, to serve",
  details:
    "The command allows one promotion on NODE, and the writes that it lacks are lost. Without\n" +
    "--yes, it only shows what is at stake. It overrides neither fencing, bans nor promotion\n" +
    "scores, but resets the data-status of ocf:heartbeat:pgsql.\n\n" +
    "For a replicated MariaDB, it lets the virtual IP start on NODE. For a stopped service\n" +
    "with shared data, it makes the data that NODE reaches the valid one.",
  examples: [{ args: "db-clone node2 --yes", purpose: "Continue with the older data on node2" }],
  options: [
    { name: "yes", help: "Accept the loss of acknowledged writes" },
    ...AWAIT_REQUEST_CLI_OPTIONS,
  ],
  run: statusDependentCommand(async (given, before, io) => {
    const { operands: [name = "", typed = ""], flags } = given;
    const node = spellNodeName(typed, before.snapshot.nodes);
    const view = resolveResourceOperand(name, before)?.unit;
    const unit = view?.name ?? name as UnitName;
    const isSingle = view?.clone === null;
    const what = `${isSingle ? "start" : "promote"} ${unit} on ${node}`;
    if (!flags.has("yes")) {
      const replica = findOutdatedReplica(before.snapshot, unit, node);
      io.printError(
        replica === undefined
          ? isSingle
            ? `Cannot ${what}: --yes is required, because clients would lose any data that ${node} lacks`
            : `Cannot ${what}: no such replica is marked as outdated; see hb status`
          : [
            `Cannot ${what}: --yes is required, because ${describeOutdatedReplica(replica)}`,
            `Replication can then overwrite the other nodes' data with that of ${node}.`,
            `To lose these writes, run: hb accept-data-loss ${unit} ${node} --yes`,
          ],
      );
      return ExitCode.usage;
    }
    await awaitJoin(node, before, given, io);
    return {
      what,
      path: "/control/accept-data-loss",
      body: { resource: unit, node },
      asked: `accepted the data loss of ${unit} on ${node}`,
      judge: (document) => progressOf(unit, document),
    };
  }),
};

/** After a boot, `hb fence confirm` names this command a few seconds before the node is online. */
async function awaitJoin(
  node: string,
  { snapshot }: StatusDocument,
  given: ParsedArgs,
  io: CliIo,
): Promise<void> {
  const end = io.now() + JOIN_WITHIN;
  while (snapshot.nodes.some(({ name, standing }) => name === node && standing === "pending")) {
    await io.pause(500);
    const status = await fetchDaemonStatus(given, io);
    if (!status.ok || io.now() >= end) return;
    ({ snapshot } = status.value);
  }
}

function progressOf(name: UnitName, { snapshot }: StatusDocument): ControlRequestProgress {
  const unit = snapshot.units.find((one) => one.name === name);
  if (unit === undefined) return FAILED_BECAUSE_RESOURCE_REMOVED;
  if (unit.clone === null) {
    const node = activeResourceStatesOf(unit, snapshot).find(({ state }) => state === "started")
      ?.node;
    return node === undefined
      ? { kind: "waiting", what: unit.blocked ?? `${name} is starting` }
      : { kind: "done", text: `${name} runs on ${node}` };
  }
  const [primary] = promotedNodesOf(unit, snapshot);
  return primary === undefined
    ? { kind: "waiting", what: unit.blocked ?? "check its promotion score with: hb status -A" }
    : { kind: "done", text: `${name} is promoted on ${primary}` };
}
