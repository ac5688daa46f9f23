/**
 * `hb unmanage`, `hb manage` and `hb maintenance`: suspend and resume the cluster's control of
 * resources.
 */
import {
  describeUnacknowledgedMaintenance,
  type StatusDocument,
  warnOfResourcesOnOfflineNodes,
} from "../../views/status/mod.ts";
import type { Command } from "../command.ts";
import {
  AWAIT_REQUEST_CLI_OPTIONS,
  buildResourceControlRequest,
  type ControlRequestProgress,
  FAILED_BECAUSE_RESOURCE_REMOVED,
  sendControlRequestAndAwaitEffect,
  WAITING_FOR_REQUEST_PROPAGATION,
} from "./await_effect.ts";
import { fetchNodeName } from "../daemon_client.ts";
import { printUsageError } from "../exit_code.ts";
import {
  parseSettingLifetimeOption,
  SETTING_LIFETIME_OPTION,
  settingLifetimeRequestField,
  withSettingExpiryMessage,
} from "./for_option.ts";
import { describeOperationsInProgress, resolveResourceOperand } from "../target.ts";

export const unmanageCommand: Command = {
  name: "unmanage",
  operands: "RESOURCE",
  summary: "Stop managing a resource, group or clone",
  details:
    "Until hb manage, hb only monitors the resource. hb maintenance also pauses the monitors.",
  examples: [{ args: "nginx", purpose: "Prevent the cluster from starting or stopping nginx" }],
  options: AWAIT_REQUEST_CLI_OPTIONS,
  run: (given, io) => {
    const name = given.operands[0] ?? "";
    const asked = `unmanaged mode requested for ${name}`;
    const judge = (document: StatusDocument) => judgeManaged(name, false, document);
    return sendControlRequestAndAwaitEffect(
      { ...buildResourceControlRequest(name, "unmanage"), asked, judge },
      given,
      io,
    );
  },
};

export const manageCommand: Command = {
  name: "manage",
  operands: "RESOURCE",
  summary: "Resume managing a resource after hb unmanage",
  details: "This command also overrides managed = false in cluster.toml.",
  examples: [{ args: "nginx", purpose: "Return nginx to cluster control" }],
  options: AWAIT_REQUEST_CLI_OPTIONS,
  run: (given, io) => {
    const name = given.operands[0] ?? "";
    const asked = `managed mode requested for ${name}`;
    const judge = (document: StatusDocument) => judgeManaged(name, true, document);
    return sendControlRequestAndAwaitEffect(
      { ...buildResourceControlRequest(name, "manage"), asked, judge },
      given,
      io,
    );
  },
};

export const maintenanceCommand: Command = {
  name: "maintenance",
  operands: "on|off [NODE]",
  summary: "Turn maintenance mode on or off for the cluster or a node",
  details:
    "hb does not start, stop or monitor resources, and they keep running if you stop hb. The\n" +
    "command waits until a majority has acknowledged it. A single node in maintenance still\n" +
    "stops its resources without quorum.",
  examples: [
    { args: "on --for 2h", purpose: "Put the cluster in maintenance mode for two hours" },
  ],
  options: [SETTING_LIFETIME_OPTION, ...AWAIT_REQUEST_CLI_OPTIONS],
  run: async (given, io) => {
    const [how, typed = null] = given.operands;
    if (how !== "on" && how !== "off") {
      return printUsageError("maintenance", `expected on or off, not ${how}`, io);
    }
    const on = how === "on";
    const lasts = parseSettingLifetimeOption(given);
    if (!lasts.ok) return printUsageError("maintenance", lasts.problem, io);
    if (!on && lasts.value !== null) {
      return printUsageError("maintenance", "--for is valid only with hb maintenance on", io);
    }
    const node = typed && await fetchNodeName(typed, given, io);
    const what = node ?? "the cluster";
    return await sendControlRequestAndAwaitEffect(
      {
        what: `${on ? "put" : "take"} ${what} ${on ? "into" : "out of"} maintenance`,
        path: "/control/maintenance",
        body: { on, node, ...settingLifetimeRequestField(lasts.value) },
        asked: `${on ? "maintenance" : "end of maintenance"} requested for ${what}`,
        judge: (document) =>
          withSettingExpiryMessage(judgeMaintenance(node, on, document), lasts.value),
      },
      given,
      io,
    );
  },
};

function awaitingPeers({ snapshot }: StatusDocument): ControlRequestProgress | null {
  const what = describeUnacknowledgedMaintenance(snapshot);
  return what === null ? null : { kind: "waiting", what };
}

const unknownStates = ({ snapshot }: StatusDocument): readonly string[] =>
  warnOfResourcesOnOfflineNodes(snapshot).map(({ text }) => text);

function judgeManaged(
  name: string,
  managed: boolean,
  document: StatusDocument,
): ControlRequestProgress {
  const target = resolveResourceOperand(name, document);
  if (target === null) return FAILED_BECAUSE_RESOURCE_REMOVED;
  const { unit, resources } = target;
  const so = name === unit.name as string ? unit : resources[0] ?? unit;
  // Wait until the status shows the requested `managed` value. Skip this wait in maintenance mode,
  // where a resource is always shown as unmanaged.
  if (so.managed !== managed && !so.maintenance) return WAITING_FOR_REQUEST_PROPAGATION;
  if (managed) {
    const more = so.maintenance ? ["it is still in maintenance"] : unknownStates(document);
    return { kind: "done", text: `${name} is managed again`, more };
  }
  const [busy] = describeOperationsInProgress(resources, document);
  if (busy !== undefined) return { kind: "waiting", what: `${busy} is in progress` };
  return awaitingPeers(document) ??
    { kind: "done", text: `${name} is unmanaged`, more: ["its monitors keep running"] };
}

function judgeMaintenance(
  node: string | null,
  on: boolean,
  document: StatusDocument,
): ControlRequestProgress {
  const { nodes, units, maintenance } = document.snapshot;
  const view = nodes.find(({ name }) => name as string === node);
  const set = node === null ? maintenance : view?.maintenance;
  if (set !== on) return WAITING_FOR_REQUEST_PROPAGATION;
  const here = units.flatMap((unit) => unit.resources).map((resource) => ({
    ...resource,
    on: resource.on.filter((one) => node === null || one.node as string === node),
  }));
  const [busy] = describeOperationsInProgress(here, document);
  if (busy !== undefined) return { kind: "waiting", what: `${busy} is in progress` };
  const what = node ?? "the cluster";
  if (on) {
    return awaitingPeers(document) ??
      {
        kind: "done",
        text: `${what} is in maintenance`,
        more: ["hb will not start, stop or monitor its resources"],
      };
  }
  const more = node !== null && maintenance
    ? ["the whole cluster is still in maintenance"]
    : unknownStates(document);
  return { kind: "done", text: `${what} is no longer in maintenance`, more };
}
