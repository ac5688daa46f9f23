/**
 * Whether clients are served, for each service as cluster.toml lists it.
 *
 * The conditions cannot tell that. They decide whom to page, so they excuse an outage in maintenance
 * mode, and are critical in the middle of a planned move.
 */
import type { Millis } from "../../model/mod.ts";
import type { ClusterStatusSnapshot, UnitView } from "../../engine/node/mod.ts";
import type { StatusDocument } from "./document.ts";
import { activeOrPromotedNodes, inactiveSince } from "./events/activity.ts";
import { joinWithAnd } from "./format.ts";
import {
  activeResourceStatesOf,
  disabledUnitOf,
  isAnyResourceBusy,
  isNodeUp,
  isTargetRoleStopped,
  nodesIfAllInStandby,
  splitBrainUnits,
  withStatelessMembers,
} from "./queries.ts";
import { faultOf, missingMembersOf, wantedPartOf } from "./service_fault.ts";

export type ServiceState =
  | { readonly kind: "served"; readonly unit: UnitView; readonly on: readonly string[] }
  | {
    /** `moving` is planned work, such as a move or a start. `stopped` is deliberate. */
    readonly kind: "down" | "unknown" | "moving" | "stopped";
    readonly text: string;
    readonly commands?: readonly string[];
  };

export function serviceStatesOf(document: StatusDocument): readonly ServiceState[] {
  const { snapshot } = document;
  const members = new Set(snapshot.units.flatMap(({ statelessClones }) => statelessClones ?? []));
  const split = new Set(splitBrainUnits(snapshot).map(({ unit }) => unit));
  const isBusy = isAnyResourceBusy(snapshot);
  const spans = new Map(document.activity.map(({ unit, spans }) => [unit, spans]));
  return snapshot.units.filter(({ name }) => !members.has(name)).map((whole): ServiceState => {
    const unit = wantedPartOf(whole);
    const on = activeOrPromotedNodes(unit, snapshot);
    const { name } = unit;
    if (on === null) return { kind: "unknown", text: `the state of ${name} is unknown` };
    const where = `${name} runs on ${joinWithAnd(on)}`;
    if (split.has(whole)) return { kind: "down", text: `SPLIT BRAIN: ${where}` };
    if (on.length === 0) return whileInactive(unit, document, isBusy);
    const fault = faultOf(unit, on, snapshot, spans.get(name)?.at(-1)?.on?.length === 0);
    if (fault !== null) return { kind: "down", text: fault };
    const member = whole.resources[unit.resources.length] ??
      missingMembersOf(unit, on, snapshot)[0];
    if (member === undefined) return { kind: "served", unit, on };
    const { id } = member;
    return isTargetRoleStopped(member)
      ? {
        kind: "stopped",
        text: `${id} is stopped; ${where}`,
        commands: [`hb start ${id}`, ...resumeCommands(whole, snapshot)],
      }
      : { kind: "moving", text: `${where}, and ${id} is starting` };
  });
}

function whileInactive(unit: UnitView, document: StatusDocument, isBusy: boolean): ServiceState {
  const { snapshot } = document;
  const { name, lacks } = unit;
  const member = unit.resources.find(isTargetRoleStopped);
  const own = isTargetRoleStopped(unit) ? name : member?.id;
  const disabled = own ?? (lacks === null ? null : disabledUnitOf(lacks, snapshot));
  if (disabled !== null) {
    const because = disabled === name ? "" : ` because it depends on ${disabled}`;
    const commands = [`hb start ${disabled}`, ...resumeCommands(unit, snapshot)];
    return { kind: "stopped", text: `${name} is stopped${because}`, commands };
  }
  const standbys = nodesIfAllInStandby(snapshot);
  const resume = resumeCommands(unit, snapshot);
  if (standbys.length > 0) {
    const verb = standbys.length === 1 ? "is" : "are";
    return {
      kind: "down",
      text: `${name} is not running: ${joinWithAnd(standbys)} ${verb} in standby`,
      commands: [...resume, `hb online ${standbys[0]}`],
    };
  }
  const start = activeResourceStatesOf(unit, snapshot).find(({ busy }) => STARTS.has(busy));
  const starting = start && `${name} is starting on ${start.node}`;
  return isMoving(unit, document, isBusy)
    ? { kind: "moving", text: starting ?? `${name} is moving` }
    : { kind: "down", text: starting ?? whyNotRunning(unit, snapshot), commands: resume };
}

/** The commands that let hb start the unit again. */
const resumeCommands = (
  { name, resources }: UnitView,
  { maintenance, wishes }: ClusterStatusSnapshot,
): readonly string[] => [
  ...maintenance ? ["hb maintenance off"] : [],
  ...[...new Set([name, ...resources.map(({ id }) => id)])]
    .filter((one) => wishes.managed[one] === false).map((one) => `hb manage ${one}`),
];

const STARTS: ReadonlySet<unknown> = new Set(["start", "promote", "migrate_from"]);

/** Planned work has stalled if it takes longer than this, with and without a running operation. */
const STALLED = { busy: 60_000, idle: 5000 } as const;
/** A failure explains an outage that begins this much later. */
const REACTION: Millis = 15_000;

function isMoving(unit: UnitView, document: StatusDocument, isBusy: boolean): boolean {
  const { snapshot, madeAt, deadtime, activity, events } = document;
  if (unit.maintenance || !snapshot.quorum.held || (unit.blocked !== null && !isBusy)) return false;
  const since = inactiveSince(activity, unit.name);
  const hasBegun = unit.resources.flatMap(({ on }) => on).some(({ state, history }) =>
    state === "started" || history.some(({ action }) => action === "stop")
  );
  if (!isBusy && (since === null || !hasBegun)) return false;
  const outage = madeAt - (since ?? madeAt);
  // A command, such as hb start, begins the work anew.
  const command = events.findLast(({ event }) => event.kind === "setting");
  const lasted = Math.min(outage, madeAt - (command?.wall ?? -Infinity));
  const hasFailed = withStatelessMembers(unit, snapshot).resources.flatMap(({ on }) => on)
    .some(({ lastFailure }) => lastFailure && madeAt - lastFailure.wall < outage + REACTION);
  const hasLostNode = snapshot.nodes.some((node) =>
    !isNodeUp(node) && node.because !== "left" &&
    (node.heardAgo ?? Infinity) < lasted + deadtime + REACTION
  );
  return !hasFailed && !hasLostNode && lasted < STALLED[isBusy ? "busy" : "idle"];
}

function whyNotRunning(unit: UnitView, snapshot: ClusterStatusSnapshot): string {
  const { name, blocked, resources } = unit;
  if (blocked !== null) {
    // The list of warnings has the remedy, which follows the reasons.
    return `${name} is not running: ${blocked.replace(/; [^;]*\brun: .*$/s, "")}`;
  }
  const failed = resources.find(({ on }) => on.some(({ state }) => state === "failed"));
  if (failed !== undefined) return `${name} is not running: ${failed.id} has failed`;
  const isPartial = activeResourceStatesOf(unit, snapshot).length > 0;
  if (isPartial && unit.clone?.promotable) return `${name} is promoted on no node`;
  return isPartial ? `${name} is only partly running` : `${name} is not running`;
}
