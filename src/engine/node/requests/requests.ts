/**
 * Validates administrators' requests, and either refuses them with a reason or writes them to the
 * runtime settings.
 */
import { findClosestSpelling, getOwnProperty, ok, refuse, type Result } from "../../../base/mod.ts";
import {
  bansOfUnitOnNode,
  describeBan,
  errorIfRuntimeSettingsTooLarge,
  type Event,
  explainOldPeers,
  type FenceAction,
  formatClearBanCommand,
  INFINITY,
  type Instant,
  type NodeName,
  partsSelectedBy,
  recordSettingsAuthor,
  resourceHierarchyByName,
  type ResourceId,
  RESTART,
  restartAttributeName,
  type RuntimeSettingsByKey,
  type Unit,
  type UnitName,
  type WallTime,
} from "../../../model/mod.ts";
import type {
  ActiveConfigWithRuntimeState,
  ConfigFileChangeRequest,
} from "../../reconfiguration/mod.ts";
import { failbackGroupsOf } from "../../scheduler/mod.ts";
import {
  acknowledgeSplitBrains,
  addFenceRequestToSettings,
  bansInRuntimeSettings,
  clusterPropertiesInRuntimeSettings,
  describeRuntimeSettingChange,
  nodeAttributesOrUtilizationOf,
  recordFenceConfirmation,
  setClusterProperty,
  setMoveStage,
  setNodeAttributeOrUtilization,
  setNodeStandby,
  setPendingCleanup,
  setPendingMove,
  setSettingTimeLimit,
  standbySettingKey,
} from "../../settings/mod.ts";
import type { NodeGeneration } from "../../wire/mod.ts";
import { validateAndApplyBanRequest, validateAndApplyClearBanRequest } from "./accept_ban.ts";
import { grantQuorumByOperatorOverride, type OverrideParts } from "./accept_override.ts";
import { acceptRuntimeSettingRequest } from "./accept_setting.ts";
import type { AdminOrAgentRequest } from "../input.ts";
import { applyStageOfDrbdBanRemoval } from "./lift_ban.ts";
import { clearFailuresOnCarrierReturn } from "../resources/reconnection.ts";
import type { ClusterStatusSnapshot } from "../snapshot/snapshot.ts";
import { clearHolds } from "../resources/failure_holds.ts";
import { acceptDataLossRequest } from "./accept_data_loss.ts";
import type { TransientAttributes } from "../settings/attributes.ts";
import type { NodeEntries } from "../node_entries.ts";
import type { Executor } from "../../executor/mod.ts";
import type { PeerReportStore } from "../../coordinator/mod.ts";
import { planRestartInPlace } from "./restart_in_place.ts";
import type { ConfirmationParts } from "./confirmation.ts";
import { valueToStore } from "./standby_mark.ts";

export interface AdminRequestContext
  extends OverrideParts, ConfirmationParts, ActiveConfigWithRuntimeState {
  readonly attributes: TransientAttributes;
  readonly entries: NodeEntries;
  readonly executor: Executor;
  readonly reports: PeerReportStore;
  readonly generation: number;
  readonly now: Instant;
  /** Computed lazily, because a snapshot is expensive with many resources. */
  readonly snapshot: () => ClusterStatusSnapshot;
}

const HOST_NAME = /^[\w.-]{1,253}$/;

type SettingRequest = Exclude<AdminOrAgentRequest, ConfigFileChangeRequest>;

export interface AdminRequestChanges {
  /** The runtime settings after the request. */
  readonly settings: RuntimeSettingsByKey;
  /** Events for changes that are not runtime settings, such as transient attributes. */
  readonly events: readonly Event[];
}

/**
 * Validates a request. Returns its changes, attributed to the user `by`, or the reason for the
 * refusal.
 */
export function validateAndApplyAdminRequest(
  by: string | undefined,
  request: SettingRequest,
  view: AdminRequestContext,
  wall: WallTime,
): Result<AdminRequestChanges, string> {
  if (request.kind === "verifyReadiness" && request.deployment !== undefined) {
    const event: Event = { kind: "deployment", node: view.self, ...request.deployment };
    return ok({ settings: view.settings, events: [event] });
  }
  const before = transientValue(request, view);
  const settings = accept(request, view, wall);
  if (!settings.ok) return settings;
  const after = transientValue(request, view);
  if (by === undefined) return ok({ settings: settings.value, events: [] });
  const isSet = request.kind === "attribute" && after !== before;
  const events = isSet ? [attributeSet(request, after ?? null, view.self, by)] : [];
  return ok({ settings: recordSettingsAuthor(settings.value, view.settings, by), events });
}

const transientValue = (
  request: AdminOrAgentRequest,
  { attributes }: AdminRequestContext,
): string | undefined =>
  request.kind === "attribute" ? attributes.of(request.node)[request.name] : undefined;

/**
 * Builds the event that logs a change of a transient node attribute. It uses the same wording as
 * for a permanent attribute.
 */
function attributeSet(
  { node, name }: AttributeRequest,
  value: string | null,
  by: NodeName,
  user: string,
): Event {
  const what = describeRuntimeSettingChange(`attribute/${node}/${name}`, value) ?? name;
  return { kind: "setting", what, by, user };
}

/** A ban with an ID comes from a program, such as DRBD's fence handler, and protects data. */
const needsCurrentPeers = (request: SettingRequest): boolean =>
  request.kind === "restart" || (request.kind === "ban" && request.id === null);

function accept(
  request: SettingRequest,
  view: AdminRequestContext,
  wall: WallTime,
): Result<RuntimeSettingsByKey, string> {
  const old = needsCurrentPeers(request) ? explainOldPeers(view.snapshot().nodes) : null;
  if (old !== null) return refuse(old);
  const accepted = acceptOne(request, view, wall);
  if (!accepted.ok || accepted.value === view.settings) return accepted;
  const excess = errorIfRuntimeSettingsTooLarge(accepted.value);
  return excess === null ? accepted : refuse(`Cannot store the setting: ${excess}`);
}

function acceptOne(
  request: SettingRequest,
  view: AdminRequestContext,
  wall: WallTime,
): Result<RuntimeSettingsByKey, string> {
  const { config, self, settings } = view;
  const seconds = wall / 1000;
  switch (request.kind) {
    case "standby": {
      const problem = unknownNode(request.node, view);
      if (problem !== null) return problem;
      const set = setNodeStandby(settings, request.node, request.on, self, seconds);
      return ok(
        setSettingTimeLimit(
          set,
          standbySettingKey(request.node),
          request.lasts ?? null,
          self,
          seconds,
        ),
      );
    }
    case "move":
      return acceptMove(request.unit, request.to, view, seconds);
    case "ban": {
      // DRBD bans a resource from all hosts except those that it lists (`except`). The list may
      // include DRBD replicas outside the cluster. Accept such unknown host names if the list also
      // names a cluster node.
      const exemptsNode = request.except &&
        request.nodes.some((node) => unknownNode(node, view) === null);
      const checked = request.nodes.filter((node) => !exemptsNode || !HOST_NAME.test(node));
      return checked.map((node) => unknownNode(node, view)).find((one) => one !== null) ??
        validateAndApplyBanRequest(request, view, seconds) ??
        refuse(unknownName(request.name, view));
    }
    case "clear": {
      if (request.stage !== undefined) return applyStageOfDrbdBanRemoval(request, view);
      // Accept any node that an existing ban names, even if that node has been removed from the
      // configuration.
      const { node } = request;
      const isKnown = node === null ||
        bansInRuntimeSettings(settings, config).some(({ nodes }) => nodes.includes(node));
      return (isKnown ? null : unknownNode(node, view)) ??
        validateAndApplyClearBanRequest(request, view, seconds) ??
        refuse(unknownName(request.name, view));
    }
    case "checkQuorum":
    case "verifyReadiness":
      return ok(settings);
    case "acceptDataLoss":
      return unknownNode(request.node, view) ?? acceptDataLossRequest(request, view, seconds);
    case "acknowledge": {
      const acknowledged = acknowledgeSplitBrains(settings, request.unit, self, seconds);
      return acknowledged === settings && request.unit !== null
        ? refuse(`no split brain of ${request.unit} is recorded; see hb status`)
        : ok(acknowledged);
    }
    case "cleanup":
      return acceptCleanup(request.resource, request.node, view, seconds);
    case "attribute":
      return unknownNode(request.node, view) ?? acceptAttribute(request, view, seconds);
    case "target":
    case "manage":
    case "restart":
    case "maintenance": {
      const node = request.kind === "maintenance" ? request.node : null;
      const problem = node === null ? null : unknownNode(node, view);
      if (problem !== null) return problem;
      const name = request.kind === "maintenance" ? "" : request.name;
      const accepted = acceptRuntimeSettingRequest(request, view, seconds) ??
        refuse(unknownName(name, view));
      return accepted.ok && request.kind === "restart" && restartInPlace(name, view) || accepted;
    }
    case "fence": {
      const { node, action } = request;
      return unknownNode(node, view) ?? acceptFence(node, action, view, seconds);
    }
    case "fenceConfirm":
      return unknownNode(request.node, view) ?? acceptConfirmation(request.node, view, seconds);
    case "overrideQuorum":
      return acceptQuorumOverride(request.nodes, view, seconds);
    case "property": {
      const value = applyIncrement(
        request.value,
        getOwnProperty(clusterPropertiesInRuntimeSettings(view.settings), request.name),
      );
      if (isRepeatedByAgent(request, value, clusterPropertiesInRuntimeSettings(settings))) {
        return ok(settings);
      }
      return setClusterProperty(settings, request.name, value, self, seconds);
    }
  }
}

/**
 * True if a resource agent sets an attribute or property to its current value, as agents do in
 * every monitor. hb skips such writes. It does not skip an administrator's write, which updates the
 * timestamp.
 */
const isRepeatedByAgent = (
  { name, fromAgent }: AdminOrAgentRequest & { readonly kind: "attribute" | "property" },
  value: string | null,
  stored: Readonly<Record<string, string>>,
): boolean => fromAgent === true && (getOwnProperty(stored, name) ?? null) === value;

type AttributeRequest = AdminOrAgentRequest & { readonly kind: "attribute" };

/** Each node finds its turn by these attributes (`engine/node/replicas/duties.ts`). */
function restartInPlace(
  name: string,
  view: AdminRequestContext,
): Result<RuntimeSettingsByKey, string> | null {
  const plan = planRestartInPlace(name, view, view.snapshot());
  if (!plan?.ok) return plan;
  for (const node of plan.value.nodes) {
    const attribute = restartAttributeName(plan.value.resource);
    const problem = view.attributes.write(node, attribute, RESTART.due, true);
    if (problem !== null) return refuse(problem);
  }
  return ok(view.settings);
}

/** A permanent attribute becomes a runtime setting; a transient one goes to `TransientAttributes`. */
function acceptAttribute(
  request: AttributeRequest,
  view: AdminRequestContext,
  seconds: number,
): Result<RuntimeSettingsByKey, string> {
  const { node, name, scope } = request;
  const { self, settings, attributes } = view;
  const value = applyIncrement(request.value, currentOf(request, view));
  if (scope !== "reboot") {
    const kind = scope === "forever" ? "attribute" : "utilization";
    if (
      isRepeatedByAgent(request, value, nodeAttributesOrUtilizationOf(settings, kind, node, {}))
    ) {
      return ok(settings);
    }
    const stored = valueToStore(request, value, view);
    if (!stored.ok) return stored;
    const attribute = { kind, node, name, value: stored.value } as const;
    return setNodeAttributeOrUtilization(settings, attribute, self, seconds);
  }
  const isUp = node === self || view.membership.peer(node).kind === "alive";
  const isDeleted = node === self && value === null &&
    getOwnProperty(attributes.own, name) !== undefined;
  const problem = attributes.write(node, name, value, isUp, request.delay);
  if (isDeleted) clearFailuresOnCarrierReturn(name, view.config, view.executor);
  return problem === null ? ok(settings) : refuse(problem);
}

function currentOf(
  { node, name, scope }: AttributeRequest,
  view: AdminRequestContext,
): string | undefined {
  const { settings, config, attributes } = view;
  if (scope === "reboot") return getOwnProperty(attributes.of(node), name);
  if (scope === "utilization") {
    return getOwnProperty(nodeAttributesOrUtilizationOf(settings, "utilization", node, {}), name);
  }
  const configured = config.nodes.find((each) => each.name === node)?.attributes ?? {};
  return getOwnProperty(
    nodeAttributesOrUtilizationOf(settings, "attribute", node, configured),
    name,
  );
}

/**
 * Evaluates Pacemaker's increments `NAME++` and `NAME+=5`. Source: attrd_updater(8),
 * crm_attribute(8).
 */
function applyIncrement(value: string | null, current: string | undefined): string | null {
  const step = value === null ? null : /(\+\+|\+=(-?\d+))$/.exec(value);
  if (step === null) return value;
  const before = Number.parseInt(current ?? "0") || 0;
  return String(Math.min(INFINITY, before + Number(step[2] ?? 1)));
}

function acceptMove(
  name: UnitName,
  to: NodeName | null,
  view: AdminRequestContext,
  seconds: number,
): Result<RuntimeSettingsByKey, string> {
  const unit = view.units.find((each) =>
    each.name === name || each.members.some(({ id }) => (id as string) === name)
  );
  if (unit === undefined) return refuse(unknownName(name, view));
  const activeNode = view.snapshot().units.find((each) => each.name === unit.name)?.holder ?? null;
  const stays = whyImmovable(unit, view);
  if (stays !== null) return refuse(`Cannot move ${unit.name}: ${stays}`);
  const problem = to === null
    ? nowhereElse(unit, activeNode, view)
    : badTarget(unit, to, activeNode, view);
  if (problem !== null) return refuse(`Cannot move ${unit.name}: ${problem}`);
  // The move replaces an earlier one of any unit that moves along.
  const settings = (failbackGroupsOf(view.config).get(unit.name)?.units ?? []).reduce(
    (all, { name }) =>
      setMoveStage(
        all,
        name,
        name === unit.name ? { stage: "requested" } : null,
        view.self,
        seconds,
      ),
    view.settings,
  );
  return ok(setPendingMove(settings, unit.name, to, view.self, seconds));
}

/**
 * Returns the reason why the resource, group or clone cannot be moved at all. Returns null if there
 * is no such reason.
 */
function whyImmovable({ name, clone }: Unit, { snapshot }: AdminRequestContext): string | null {
  if (clone !== null && clone.meta.promotable !== true) {
    return "it is a clone and already runs on every eligible node. To stop it on one node, run: " +
      "hb standby NODE";
  }
  const { units, nodes, maintenance } = snapshot();
  const seen = units.find((each) => each.name === name);
  if (maintenance) return "the cluster is in maintenance; first run: hb maintenance off";
  if (seen?.targetRole === "stopped") return `it is disabled; first run: hb start ${name}`;
  if (seen?.managed === false) return `it is unmanaged; first run: hb manage ${name}`;
  const node = nodes.find((each) => each.maintenance && seen?.holders.includes(each.name))?.name;
  return node === undefined
    ? null
    : `it runs on ${node}, which is in maintenance; first run: hb maintenance off ${node}`;
}

function badTarget(
  unit: Unit,
  to: NodeName,
  activeNode: NodeName | null,
  view: AdminRequestContext,
): string | null {
  const node = view.snapshot().nodes.find(({ name }) => name === to);
  if (node === undefined) return `there is no node ${to}; the nodes are ${nodesOf(view)}`;
  if (activeNode === to) return `it already runs on ${to}`;
  if (node.standing === "standby") return `${to} is in standby; first run: hb online ${to}`;
  if (node.standing === "maintenance") {
    return `${to} is in maintenance; first run: hb maintenance off ${to}`;
  }
  if (node.standing !== "online") return `${to} is ${node.standing}`;
  return whyBanned(unit, to, view) ?? failedTooOften(unit, to, view);
}

function whyBanned(
  unit: Unit,
  to: NodeName,
  { config, settings }: AdminRequestContext,
): string | null {
  const [ban] = bansOfUnitOnNode(bansInRuntimeSettings(settings, config), unit, to);
  return ban === undefined
    ? null
    : `${describeBan(ban.resource, ban)}; first run: ${formatClearBanCommand(ban)}`;
}

/**
 * Checks whether a resource, group or clone has reached `migration_threshold` on the node `to`.
 * Returns an error message if so, or else null.
 */
function failedTooOften(
  { name }: Unit,
  to: NodeName,
  { snapshot }: AdminRequestContext,
): string | null {
  const { units } = snapshot();
  const names = [name, ...units.find((each) => each.name === name)?.statelessClones ?? []];
  const resources = units.flatMap((each) => names.includes(each.name) ? each.resources : []);
  for (const { id, migrationThreshold, on } of resources) {
    const { failcount = 0, lastFailure = null } = on.find(({ node }) => node === to) ?? {};
    if (failcount < migrationThreshold) continue;
    const remedy = `hb cleanup ${id} --node ${to}`;
    if (failcount < INFINITY) {
      return `${id} has failed on ${to} ${count(failcount)}; first run: ${remedy}`;
    }
    const why = lastFailure?.reason || lastFailure?.meaning || "it has failed too often";
    return `${id} cannot run on ${to} (${why}); fix the cause, then run: ${remedy}`;
  }
  return null;
}

const count = (times: number): string => times === 1 ? "once" : `${times} times`;

function nowhereElse(
  unit: Unit,
  activeNode: NodeName | null,
  view: AdminRequestContext,
): string | null {
  const others = view.snapshot().nodes.filter(({ name, standing }) =>
    name !== activeNode && standing === "online"
  );
  if (others.length === 0) return "no other node is online";
  const problems = others.map(({ name }) =>
    whyBanned(unit, name, view) ?? failedTooOften(unit, name, view)
  );
  return problems.every((problem) => problem !== null) ? problems[0] ?? null : null;
}

function acceptCleanup(
  name: ResourceId | null,
  node: NodeName | null,
  view: AdminRequestContext,
  seconds: number,
): Result<RuntimeSettingsByKey, string> {
  const problem = node === null ? null : unknownNode(node, view);
  if (problem !== null) return problem;
  const members = name === null
    ? null
    : partsSelectedBy(view.config, name).flatMap(({ resources }) => resources);
  if (members?.length === 0) return refuse(unknownName(name ?? "", view));
  const settings = clearHolds(view, members, node, view.self, seconds);
  return ok(setPendingCleanup(settings, members, node, view.self, seconds));
}

function unknownNode(node: NodeName, view: AdminRequestContext): Result<never, string> | null {
  if (view.config.nodes.some(({ name }) => name === node)) return null;
  const meant = findClosestSpelling(node, view.config.nodes.map(({ name }) => name));
  const question = meant === null ? `the nodes are ${nodesOf(view)}` : `did you mean ${meant}?`;
  return refuse(`There is no node ${node}; ${question}`);
}

const nodesOf = ({ config }: AdminRequestContext): string =>
  config.nodes.map(({ name }) => name).join(", ");

function unknownName(name: string, { config }: AdminRequestContext): string {
  const names = [...resourceHierarchyByName(config).keys()];
  const meant = findClosestSpelling(name, names);
  const question = meant === null
    ? `the configured names are ${names.join(", ")}`
    : `did you mean ${meant}?`;
  return `There is no resource, group or clone ${name}; ${question}`;
}

function acceptFence(
  node: NodeName,
  action: FenceAction,
  view: AdminRequestContext,
  seconds: number,
): Result<RuntimeSettingsByKey, string> {
  const { devices } = view.config.fencing;
  if (!devices.some(({ targets }) => Object.hasOwn(targets, node))) {
    return refuse(`no [[fence]] device is configured for ${node}`);
  }
  // Refuse the request if there is no DC. If it were stored, a future DC would fence the node at a
  // time when the administrator no longer expects it.
  if (view.snapshot().coordinator === null) {
    return refuse(
      `this partition has no DC to perform fencing. Power off ${node} manually, or run the ` +
        "command on a node that has quorum",
    );
  }
  return ok(addFenceRequestToSettings(view.settings, { node, action }, requesterOf(view), seconds));
}

/**
 * Records an administrator's confirmation that the node is off. Refuses it if the node still sends
 * heartbeats.
 */
function acceptConfirmation(
  node: NodeName,
  view: AdminRequestContext,
  seconds: number,
): Result<RuntimeSettingsByKey, string> {
  if (view.leadership.isReachable(node)) {
    return refuse(`${node} is not powered off: it is still sending heartbeats`);
  }
  const generation = view.entries.lastGenerationOf(node);
  return ok(
    recordFenceConfirmation(view.settings, { node, generation }, requesterOf(view), seconds),
  );
}

/**
 * Handles an administrator's request to force quorum. It records that all `nodes` are confirmed to
 * be off, and then grants quorum. If any confirmation is refused, none is stored.
 */
function acceptQuorumOverride(
  nodes: readonly NodeName[],
  view: AdminRequestContext,
  seconds: number,
): Result<RuntimeSettingsByKey, string> {
  let { settings } = view;
  for (const node of nodes) {
    const confirmed = unknownNode(node, view) ??
      acceptConfirmation(node, { ...view, settings }, seconds);
    if (!confirmed.ok) return confirmed;
    settings = confirmed.value;
  }
  const problem = grantQuorumByOperatorOverride(nodes, view, view.now);
  return problem === null ? ok(settings) : refuse(problem);
}

const requesterOf = ({ self, generation }: AdminRequestContext): NodeGeneration => ({
  node: self,
  generation,
});
