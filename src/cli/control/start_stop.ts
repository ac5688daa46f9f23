/** `hb start`, `hb stop` and `hb restart` for a resource, group or clone. */
import { getOwnProperty } from "../../base/mod.ts";
import {
  disabledUnitOf,
  isNodeUp,
  nodesWithAnyResourceActive,
  possiblyActiveNodesOf,
  promotedNodesOf,
  type StatusDocument,
} from "../../views/status/mod.ts";
import { describeFirstHealthCheckInState } from "./check_outcome.ts";
import { progressIfDraining } from "./drain_progress.ts";
import { awaitSamples, progressInPlace } from "./database_restart.ts";
import { restartRequestsIn } from "./restart_requests.ts";
import { carryOut, type ProtectedOrder } from "./protected_order.ts";
import { isAdministrator, workingIn } from "./verdict.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { fetchPlannerClusterState } from "../daemon_client.ts";
import type { CliIo } from "../io.ts";
import {
  AWAIT_REQUEST_CLI_OPTIONS,
  buildResourceControlRequest,
  type ControlRequestProgress,
  FAILED_BECAUSE_RESOURCE_REMOVED,
  progressIfResourceStateUnknown,
  statusDependentCommand,
  WAITING_FOR_REQUEST_PROPAGATION,
} from "./await_effect.ts";
import { ExitCode } from "../exit_code.ts";
import {
  describeFailedStop,
  describeOperationsInProgress,
  explainWhyUnmanaged,
  findBusyDisk,
  formatResourceListSuffix,
  nodesRunningResourceOperand,
  resolveResourceOperand,
  type ResourceOperand,
} from "../target.ts";

export const stopCommand: Command = {
  name: "stop",
  operands: "RESOURCE",
  summary: "Stop a resource, group or clone, and keep it stopped",
  details:
    "Dependent resources stop too, such as the later members of its group. The stop outlasts\n" +
    "restarts and node failures, until hb start.",
  examples: [{ args: "web", purpose: "Stop all members of the group web" }],
  options: [{ name: "yes", help: "Do not ask for confirmation" }, ...AWAIT_REQUEST_CLI_OPTIONS],
  run: statusDependentCommand(async (given, before, io) => {
    const [name = ""] = given.operands;
    const others = await dependentsOf(resolveResourceOperand(name, before), given, io);
    const asks = others.length > 0 && isAdministrator(io) && !given.flags.has("yes");
    if (asks && io.confirm(`Stop ${name}, and with it ${others.join(", ")}?`) === false) {
      io.printError("Nothing was changed");
      return ExitCode.couldNot;
    }
    return {
      ...buildResourceControlRequest(name, "stop"),
      asked: `stop requested for ${name}`,
      affects: [name],
      judge: (document) => judgeStop(name, others, document),
    };
  }),
};

async function dependentsOf(
  target: ResourceOperand | null,
  given: ParsedArgs,
  io: CliIo,
): Promise<readonly string[]> {
  const state = target && await fetchPlannerClusterState(given, io);
  if (!target || !state?.ok || state.value === null) return [];
  return (await import("./dependents.ts")).findDependents(target, state.value);
}

export const startCommand: Command = {
  name: "start",
  operands: "RESOURCE",
  summary: "Start a resource, group or clone after hb stop",
  details: 'This command also overrides target_role = "stopped" in cluster.toml.',
  examples: [{ args: "web", purpose: "Start all members of the group web" }],
  options: AWAIT_REQUEST_CLI_OPTIONS,
  run: statusDependentCommand((given, before, io) => {
    const [name = ""] = given.operands;
    const target = resolveResourceOperand(name, before);
    if (
      target !== null && !hasTargetRoleStopped(target) &&
      nodesRunningResourceOperand(target, before).length > 0
    ) {
      // The resource is already running, but send the start request anyway. An unreachable node may
      // have stored an earlier `hb stop`, which this request overrides.
      const failing = describeFirstHealthCheckInState("failing", [name], before);
      const works = workingIn(before).map(({ id }) => id);
      const isBroken = isAdministrator(io) && failing !== null &&
        !target.resources.every(({ id }) => works.includes(id));
      const text = `${describeRunning(target, before)} already${
        failing === null ? "" : `, but ${failing}`
      }`;
      const code = isBroken ? ExitCode.couldNot : ExitCode.done;
      return { ...buildResourceControlRequest(name, "start"), code, text };
    }
    const order: ProtectedOrder = {
      ...buildResourceControlRequest(name, "start"),
      asked: `start requested for ${name}`,
      affects: [name],
      needsChecks: true,
      judge: (document) => startRequestProgressOf(name, document),
      // A start can displace another service.
      ...target !== null && hasTargetRoleStopped(target) && {
        undo: {
          request: buildResourceControlRequest(name, "stop"),
          text: `${name} is stopped again`,
        },
      },
    };
    return carryOut(order, before, given, io);
  }),
};

export const restartCommand: Command = {
  name: "restart",
  operands: "RESOURCE",
  summary: "Restart a resource, group or clone in place",
  details:
    "Dependent resources restart too. The instances of a stateless service restart in turn,\n" +
    "the active one last and after a drain. If one does not recover, the others keep running.\n\n" +
    "The servers of a pgsql clone restart in turn and keep their roles, unless one does not\n" +
    "answer, or a resource other than a virtual IP depends on the clone.",
  examples: [{ args: "nginx", purpose: "Restart nginx on its current node" }],
  options: AWAIT_REQUEST_CLI_OPTIONS,
  run: statusDependentCommand(async (given, before, io) => {
    const [name = ""] = given.operands;
    const target = resolveResourceOperand(name, before);
    if (
      target !== null && !hasTargetRoleStopped(target) &&
      nodesRunningResourceOperand(target, before).length === 0
    ) {
      const why = target.unit.blocked === null ? "" : ` (${target.unit.blocked})`;
      const text = `Cannot restart ${name}: it is not running${why}`;
      return { what: `restart ${name}`, code: ExitCode.couldNot, text };
    }
    if (target !== null) await awaitSamples(target, before, io);
    let [isRolling, isInPlace] = [false, false];
    const order: ProtectedOrder = {
      ...buildResourceControlRequest(name, "restart"),
      asked: `restart requested for ${name}`,
      affects: [name],
      needsChecks: true,
      outlastsDrain: true,
      judge: (document) => {
        const now = resolveResourceOperand(name, document);
        isInPlace ||= now !== null && restartRequestsIn(now, document).length > 0;
        if (now !== null && isInPlace) {
          return progressInPlace(now, before, document) ?? restarted(now, document);
        }
        isRolling ||= turnOf(name, document) !== undefined;
        return judgeRestart(name, before, document, isRolling);
      },
    };
    return await carryOut(order, before, given, io);
  }),
};

/**
 * True if the target role is "stopped" for any of the selected resources, or for the group or clone
 * that contains them.
 */
export const hasTargetRoleStopped = ({ unit, resources }: ResourceOperand): boolean =>
  unit.targetRole === "stopped" || resources.some(({ targetRole }) => targetRole === "stopped");

function judgeStop(
  name: string,
  others: readonly string[],
  document: StatusDocument,
): ControlRequestProgress {
  const target = resolveResourceOperand(name, document);
  if (target === null) return FAILED_BECAUSE_RESOURCE_REMOVED;
  if (!hasTargetRoleStopped(target)) return WAITING_FOR_REQUEST_PROPAGATION;
  const places = possiblyActiveNodesOf(target, document.snapshot);
  if (places.length === 0) {
    const busy = findBusyDisk(target.resources, document);
    if (busy !== undefined) return { kind: "failed", text: busy };
    const besides = others.filter((id) => {
      const other = resolveResourceOperand(id, document);
      return other !== null && nodesRunningResourceOperand(other, document).length === 0;
    });
    return progressIfResourceStateUnknown(target.resources, document) ?? {
      kind: "done",
      text: `${name} is stopped${formatResourceListSuffix(target)}`,
      more: besides.length === 0 ? [] : [`also stopped: ${besides.join(", ")}`],
    };
  }
  const alone = explainWhyUnmanaged(target, document);
  if (alone !== null) return { kind: "done", text: `stop requested for ${name}`, more: [alone] };
  const stuck = describeFailedStop(target, document.snapshot);
  if (stuck !== null) return { kind: "failed", text: stuck };
  const active = nodesWithAnyResourceActive(target, document.snapshot);
  const where = active.length > 0
    ? `it runs on ${active.join(", ")}`
    : `the resource state on ${places.join(", ")} is unknown`;
  return progressIfDraining(target, active, document) ??
    { kind: "waiting", what: target.unit.blocked ?? where };
}

export function startRequestProgressOf(
  name: string,
  document: StatusDocument,
): ControlRequestProgress {
  const target = resolveResourceOperand(name, document);
  if (target === null) return FAILED_BECAUSE_RESOURCE_REMOVED;
  if (target.resources.every(({ targetRole }) => targetRole === "stopped")) {
    return WAITING_FOR_REQUEST_PROPAGATION;
  }
  if (isSettled(target, document)) return { kind: "done", text: describeRunning(target, document) };
  const alone = explainWhyUnmanaged(target, document);
  if (alone !== null) return { kind: "done", text: `start requested for ${name}`, more: [alone] };
  const { lacks } = target.unit;
  if (lacks !== null) {
    const disabled = disabledUnitOf(lacks, document.snapshot);
    const text = `it depends on ${disabled}, which is disabled; first run: hb start ${disabled}`;
    return { kind: "failed", text };
  }
  return { kind: "waiting", what: target.unit.blocked ?? busyText(target, document) };
}

/** The node whose turn it is: null between turns, and undefined without a rolling restart. */
const turnOf = (name: string, { snapshot }: StatusDocument): string | null | undefined =>
  getOwnProperty(snapshot.wishes.turns ?? {}, name);

function judgeRestart(
  name: string,
  before: StatusDocument,
  document: StatusDocument,
  isRolling: boolean,
): ControlRequestProgress {
  const target = resolveResourceOperand(name, document);
  if (target === null) return FAILED_BECAUSE_RESOURCE_REMOVED;
  const stuck = describeFailedStop(target, document.snapshot);
  if (stuck !== null) return { kind: "failed", text: stuck };
  const old = resolveResourceOperand(name, before);
  if (document.snapshot.wishes.restarting.includes(name)) {
    const what = target.unit.blocked ??
      `it runs on ${possiblyActiveNodesOf(target, document.snapshot).join(", ")}`;
    return { kind: "waiting", what };
  }
  const turn = turnOf(name, document);
  if (turn !== undefined) {
    return progressIfDraining(target, turn === null ? [] : [turn], document) ??
      { kind: "waiting", what: busyText(target, document) };
  }
  const spared = old === null || !isRolling ? [] : sparedInstances(old, target, document);
  if (spared.length > 0) {
    const why = describeFirstHealthCheckInState("failing", [name], document) ??
      target.unit.blocked ?? "another instance did not recover; see hb status";
    return { kind: "failed", text: `hb left ${spared.join(", ")} running, because ${why}` };
  }
  const again = old === null || startsOf(target) !== startsOf(old);
  if (again && isSettled(target, document)) {
    const hadPrimary = old !== null && promotedNodesOf(old, before.snapshot).length > 0;
    if (hadPrimary && promotedNodesOf(target, document.snapshot).length === 0) {
      return { kind: "waiting", what: target.unit.blocked ?? "no instance is promoted yet" };
    }
    return restarted(target, document);
  }
  return { kind: "waiting", what: target.unit.blocked ?? busyText(target, document) };
}

const restarted = (target: ResourceOperand, document: StatusDocument): ControlRequestProgress => (
  { kind: "done", text: `${target.name} has restarted`, more: [describeRunning(target, document)] }
);

/** The instances that a rolling restart did not reach, if it reached any. */
function sparedInstances(
  old: ResourceOperand,
  { resources }: ResourceOperand,
  { snapshot }: StatusDocument,
): readonly string[] {
  type Report = ResourceOperand["resources"][number]["on"][number];
  const stopOf = ({ history }: Report) => history.findLast(({ action }) => action === "stop")?.wall;
  return resources.flatMap(({ id, on }) => {
    const ran =
      old.resources.find((one) => one.id === id)?.on.filter(({ node, state }) =>
        state === "started" && snapshot.nodes.some((one) => one.name === node && isNodeUp(one))
      ) ?? [];
    const spared = ran.filter((before) =>
      on.some((now) =>
        now.node === before.node && now.state === "started" && now.busy === null &&
        stopOf(now) === stopOf(before)
      )
    );
    return spared.length < ran.length ? spared.map(({ node }) => `${id} on ${node}`) : [];
  });
}

/**
 * Serializes the times at which the target's resources started. Comparing two results shows whether
 * a restart has happened.
 */
const startsOf = ({ resources }: ResourceOperand): string =>
  resources.flatMap(({ id, on }) =>
    on.flatMap(({ node, history }) =>
      history.filter(({ action }) => action === "start")
        .map(({ wall }) => `${id} ${node} ${wall}`)
    )
  ).join();

/**
 * True if the selected resources are running. A clone must in addition have no operation in
 * progress on any instance.
 */
const isSettled = (target: ResourceOperand, document: StatusDocument): boolean =>
  nodesRunningResourceOperand(target, document).length > 0 &&
  (target.unit.clone === null ||
    describeOperationsInProgress(target.resources, document).length === 0);

const busyText = ({ resources }: ResourceOperand, document: StatusDocument): string =>
  describeOperationsInProgress(resources, document)[0] ?? "it has not started yet";

/**
 * Describes where the target runs, e.g. `web runs on n1 (vip, nginx)` or `dbs runs on n1, n2,
 * promoted on n1`.
 */
function describeRunning(target: ResourceOperand, document: StatusDocument): string {
  const promoted = promotedNodesOf(target, document.snapshot);
  const role = promoted.length === 0 ? "" : `, promoted on ${promoted.join(", ")}`;
  return `${target.name} runs on ${
    nodesRunningResourceOperand(target, document).join(", ")
  }${role}${formatResourceListSuffix(target)}`;
}
