/** `hb online`: ends a standby, and fails if the node then cannot serve. */
import type { NodeName } from "../../model/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { describeMissingQuorum } from "../../views/status/mod.ts";
import type { Command } from "../command.ts";
import { postToDaemon } from "../daemon_client.ts";
import {
  AWAIT_REQUEST_CLI_OPTIONS,
  type ControlRequestProgress,
  statusDependentCommand,
  WAITING_FOR_REQUEST_PROPAGATION,
} from "./await_effect.ts";
import { findServingFault, statelessUnitsOf } from "./serving_fault.ts";
import { carryOut, type ProtectedOrder } from "./protected_order.ts";
import { nodeOf } from "./standby.ts";
import { findFailedStart, isAdministrator } from "./verdict.ts";

export const onlineCommand: Command = {
  name: "online",
  operands: "[NODE]",
  summary: "Take a node out of standby so that it can run resources",
  details:
    "NODE defaults to this node. Resources return only with auto_failback. The command exits\n" +
    "with 1 if a stateless service, a site or a configuration test fails only on that node. If\n" +
    "a failback leaves a service down, the node returns to standby.",
  examples: [{ args: "node2", purpose: "Take node2 out of standby" }],
  options: AWAIT_REQUEST_CLI_OPTIONS,
  run: statusDependentCommand((given, before, io) => {
    const node = nodeOf(given, before);
    const affects = statelessUnitsOf(before).map(({ name }) => name);
    const what = `set ${node} online`;
    const wasInStandby = before.snapshot.nodes.some(({ name, standby }) =>
      name === node && standby
    );
    let hasSites = affects.length > 0 && isAdministrator(io);
    const order: ProtectedOrder = {
      what,
      path: "/control/online",
      body: { node },
      isLocal: node === before.madeBy,
      asked: `end of standby requested for ${node}`,
      affects,
      hasSequel: true,
      returns: node,
      judge: async (document) => {
        const progress = judgeOnline(node, isAdministrator(io), before, document);
        if (progress.kind !== "done" || progress.unconfirmed !== undefined || !hasSites) {
          return progress;
        }
        // The sites could not be requested until their servers had started.
        hasSites = false;
        await postToDaemon(what, "/control/verify-readiness", {}, given, io);
        return { ...progress, unconfirmed: `the sites of ${node} have not been compared` };
      },
      ...wasInStandby && {
        undo: {
          request: { path: "/control/standby", body: { node, force: true } },
          text: `${node} is in standby again`,
        },
      },
    };
    return carryOut(order, before, given, io);
  }),
};

function judgeOnline(
  node: NodeName,
  mayFail: boolean,
  before: StatusDocument,
  document: StatusDocument,
): ControlRequestProgress {
  const { snapshot } = document;
  const view = snapshot.nodes.find(({ name }) => name === node);
  if (view === undefined || view.standby || view.standing === "standby") {
    return WAITING_FOR_REQUEST_PROPAGATION;
  }
  const ended = `${node} is no longer in standby`;
  if (describeMissingQuorum(snapshot) !== null || view.standing === "unclean") {
    return { kind: "done", text: ended };
  }
  if (view.standing === "offline") {
    return { kind: "done", text: ended, more: ["the node is still OFFLINE"] };
  }
  const failed = findFailedStart(node, before, document);
  const fault = failed
    ? { text: failed, isFatal: true, mayRecover: false }
    : findServingFault(view, document);
  return {
    kind: "done",
    text: `${node} is online and may run resources again`,
    unconfirmed: fault?.text,
    ...mayFail && fault?.isFatal && {
      failure: `Node cannot serve: ${ended}, but ${fault.text}. Repair it before you put another ` +
        "node in standby. For details, run: hb status",
      mayRecover: fault.mayRecover,
    },
  };
}
