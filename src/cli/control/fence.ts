/**
 * `hb fence`: fences a node manually, confirms that a node is off, and lists or tests fence
 * devices.
 */
import * as v from "valibot";
import { FENCE_ACTION_SCHEMA, type NodeName, spellNodeName } from "../../model/mod.ts";
import { filterFencingByNode, renderFencingStatusSections } from "../../views/status/mod.ts";
import { type Command, DEFAULT_CONFIG_PATH, type ParsedArgs } from "../command.ts";
import { fetchDaemonStatus, postToDaemon, printCommandFailure } from "../daemon_client.ts";
import {
  AWAIT_REQUEST_CLI_OPTIONS,
  parseTimeoutOption,
  sendControlRequestAndAwaitEffect,
  statusDependentCommand,
} from "./await_effect.ts";
import { ExitCode, printUsageError } from "../exit_code.ts";
import {
  formatFenceConfirmWarning,
  hasCallableFenceAgent,
  trackFenceConfirmProgress,
  trackFenceRequestProgress,
} from "./fence_effect.ts";
import { jsonLines } from "../format.ts";
import { testFenceDevice } from "./fence_trial.ts";
import { overrideQuorum } from "./override_quorum.ts";
import type { CliIo } from "../io.ts";

export const fenceCommand: Command = {
  name: "fence",
  operands: "[confirm|test|list] NAME…",
  summary: "Fence a node, confirm that it is off, or inspect fence devices",
  details: "hb fence NODE fences the node immediately, even if it is running resources.\n\n" +
    "confirm declares that NODE is powered off or isolated from all shared storage and\n" +
    "networks. Its resources start elsewhere immediately, which can corrupt data if it is\n" +
    "still running.\n\n" +
    "With --override-quorum, name all unreachable nodes. This node casts their votes until a\n" +
    "majority is online or it reboots. Start those nodes only if they can reach this node, or\n" +
    "they can run the resources too.\n\n" +
    "list [NODE] shows the devices, pending actions and history.\n\n" +
    "test DEVICE queries a device and its nodes' power from this host. It fences no node,\n" +
    "unless the device is a custom command that ignores the requested action.",
  examples: [
    { args: "confirm node2 --yes", purpose: "Confirm that you have powered off node2" },
    {
      args: "confirm node2 node3 --override-quorum --yes",
      purpose: "Run the resources on the last of three nodes",
    },
  ],
  options: [
    { name: "action", value: "ACTION", help: "Fencing action: reboot (default), off or on" },
    { name: "json", help: "With list: print JSON" },
    { name: "yes", help: "With confirm: you have verified that the node is off" },
    { name: "override-quorum", help: "With confirm: run the resources without a majority" },
    {
      name: "config",
      value: "FILE",
      help: `With test: configuration file (default: ${DEFAULT_CONFIG_PATH})`,
    },
    ...AWAIT_REQUEST_CLI_OPTIONS,
  ],
  run: async (given, io) => {
    const [first = "", ...names] = given.operands;
    const [second, ...extra] = names;
    if (first !== "confirm" && extra.length > 0) {
      const words = extra.map((word) => JSON.stringify(word)).join(" ");
      return printUsageError("fence", `too many arguments: ${words}`, io);
    }
    if (first !== "confirm" && given.flags.has("override-quorum")) {
      return printUsageError("fence", "--override-quorum applies only to hb fence confirm", io);
    }
    switch (first) {
      case "list":
        return await list(second ?? null, given, io);
      case "confirm":
        return second === undefined
          ? printUsageError("fence", "confirm needs the node's name", io)
          : await confirm(names, given, io);
      case "test":
        return second === undefined
          ? printUsageError("fence", "test needs the device's name", io)
          : await testFenceDevice(second, given.values.get("config") ?? DEFAULT_CONFIG_PATH, io);
    }
    return second === undefined ? await order(first, given, io) : printUsageError(
      "fence",
      `unknown subcommand ${first}; expected add, confirm, list, remove or test`,
      io,
    );
  },
};

async function list(typed: string | null, given: ParsedArgs, io: CliIo): Promise<ExitCode> {
  const document = await fetchDaemonStatus(given, io);
  if (!document.ok) return printCommandFailure(document.problem, io);
  const { nodes } = document.value.snapshot;
  const node = typed === null ? null : spellNodeName(typed, nodes);
  if (node !== null && !nodes.some(({ name }) => name === node)) {
    io.printError(
      `Cannot show fencing for ${node}: there is no such node; the nodes are ${
        nodes.map(({ name }) => name).join(", ")
      }`,
    );
    return ExitCode.couldNot;
  }
  if (given.flags.has("json")) {
    io.print(
      jsonLines(filterFencingByNode(node, document.value.snapshot.fencing)),
    );
    return ExitCode.done;
  }
  io.draw(
    renderFencingStatusSections(document.value, node, { colour: io.colour }),
  );
  return ExitCode.done;
}

async function order(typed: string, given: ParsedArgs, io: CliIo): Promise<number> {
  const action = given.values.get("action") ?? "reboot";
  if (!v.is(FENCE_ACTION_SCHEMA, action)) {
    return printUsageError("fence", `--action must be reboot, off or on, not ${action}`, io);
  }
  return await statusDependentCommand((_, before) => {
    const node = spellNodeName(typed, before.snapshot.nodes);
    const own = before.snapshot.fencing.devices.filter(({ targets }) => targets.includes(node));
    if (own.length > 0 && !own.some(hasCallableFenceAgent)) {
      const kinds = own.map(({ name, agent }) => `${name} is ${agent.kind}`).join(", ");
      io.printError([
        `Cannot fence ${node}: none of its fence devices can be triggered on demand (${kinds})`,
        `Power off the node manually, then run: hb fence confirm ${node}`,
      ]);
      return ExitCode.couldNot;
    }
    return {
      what: action === "on" ? `power on ${node}` : `fence ${node}`,
      path: "/control/fence",
      body: { node, action },
      asked: `fencing requested for ${node} (${action})`,
      isLocal: true,
      judge: trackFenceRequestProgress(node, action, before),
    };
  })(given, io);
}

async function confirm(
  typed: readonly string[],
  given: ParsedArgs,
  io: CliIo,
): Promise<number> {
  if (given.flags.has("override-quorum")) return await overrideQuorum(typed, given, io);
  const before = await fetchDaemonStatus(given, io);
  if (!before.ok) return printCommandFailure(before.problem, io);
  const nodes = [...new Set(typed.map((name) => spellNodeName(name, before.value.snapshot.nodes)))];
  if (!given.flags.has("yes")) {
    io.printError(nodes.flatMap((node) => formatFenceConfirmWarning(node, before.value)));
    return ExitCode.usage;
  }
  if (parseTimeoutOption(given, io) === null) return ExitCode.usage;
  const requestFor = (node: NodeName) => ({
    what: `confirm that ${node} is off`,
    path: "/control/fence-confirm",
    body: { node },
  });
  // Submit the confirmations for all nodes first, and only then wait for the result. Recovery may
  // be blocked until the last of these nodes is confirmed to be off.
  for (const { what, path, body } of nodes.slice(0, -1).map(requestFor)) {
    const taken = await postToDaemon(what, path, body, given, io);
    if (!taken.ok) return printCommandFailure(taken.problem, io);
  }
  const order = {
    ...requestFor(nodes.at(-1) as NodeName),
    asked: `submitted the confirmation that ${nodes.join(", ")} ${
      nodes.length === 1 ? "is" : "are"
    } off`,
    isLocal: true,
    judge: trackFenceConfirmProgress(nodes),
  };
  return await sendControlRequestAndAwaitEffect(order, given, io);
}
