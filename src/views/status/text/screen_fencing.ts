/**
 * The sections on fencing: devices, nodes that are to be fenced, and attempts. As in crm_mon,
 * pending and failed attempts are always shown, the others with -m.
 */
import type { Paint } from "../../../base/mod.ts";
import type { FenceAgentRef, FenceAttempt, FencePending, NodeName } from "../../../model/mod.ts";
import type { FenceDeviceView, FencingView } from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import { failuresOf, openFailures } from "../fence_state.ts";
import { formatAge, formatWall, listOf } from "../format.ts";
import {
  renderSections,
  type Screen,
  screenOf,
  type ScreenOptions,
  type Section,
} from "./section.ts";

/** All sections on fencing, line by line. `node` null: for all nodes. */
export function renderFencing(
  document: StatusDocument,
  node: NodeName | null,
  options: ScreenOptions = {},
): readonly string[] {
  const { snapshot } = document;
  const fencing = fencingOf(node, snapshot.fencing);
  const screen = screenOf({ ...document, snapshot: { ...snapshot, fencing } }, {}, options);
  const devices = (of: Screen) => fenceDevices(of, node);
  return renderSections(screen, [devices, pendingFencing, fencingHistory]);
}

/** What of it concerns this node; null: all. */
export const fencingOf = (node: NodeName | null, fencing: FencingView): FencingView =>
  node === null ? fencing : {
    ...fencing,
    devices: fencing.devices.filter(({ targets }) => targets.includes(node)),
    pending: fencing.pending.filter((one) => one.node === node),
    history: fencing.history.filter(({ target }) => target === node),
  };

/** With -m. `node`: the one that the devices are for; null: all. */
export function fenceDevices(screen: Screen, node: NodeName | null = null): Section {
  const { document: { snapshot: { fencing: { devices } } }, paint } = screen;
  const none = `  * No device is configured${node === null ? "" : ` for ${node}`}`;
  const lines = devices.map((device) => deviceLine(device, paint));
  return { title: "Fence Devices", lines: lines.length > 0 ? lines : [none] };
}

/** Failures that no later attempt has made good. */
export const failedFencing = (screen: Screen): Section => ({
  title: "Failed Fencing Actions",
  lines: openFailures(screen.document.snapshot).map((attempt) => attemptLine(attempt, screen)),
});

export const pendingFencing = ({ document, paint }: Screen): Section => ({
  title: "Pending Fencing Actions",
  lines: document.snapshot.fencing.pending.map((one) => pendingLine(one, paint)),
});

/** With -m. */
export const fencingHistory = (screen: Screen): Section => ({
  title: "Fencing History",
  lines: screen.document.snapshot.fencing.history.map((attempt) => attemptLine(attempt, screen)),
});

/** `ipmi-n2 (fence_ipmilan, level 1) for n2: works for n1; does NOT work for n3 (no answer)` */
function deviceLine(device: FenceDeviceView, paint: Paint): string {
  const { name, agent, level, targets, on, conflicts = [] } = device;
  const head = `  * ${name} (${wordOf(agent)}, level ${level}) for ${listOf(targets)}`;
  const works = on.filter(({ state }) => state === "works").map(({ node }) => node);
  const said = [
    ...works.length === 0 ? [] : [`OK on ${listOf(works)}`],
    ...conflicts.map(({ target, victim }) =>
      `${paint(`REFUSED for ${target}`, "red")} (it may switch ${victim})`
    ),
    ...failuresOf(device)
      .map(({ node, why }) => `${paint(`FAILED on ${node}`, "red")} (${why})`),
  ];
  return said.length === 0 ? head : `${head}: ${said.join("; ")}`;
}

/** A command without its arguments, which may hold secrets. */
function wordOf(agent: FenceAgentRef): string {
  switch (agent.kind) {
    case "fence":
    case "stonith":
      return agent.name;
    case "command":
      return `command ${agent.command[0] ?? ""}`.trim();
    case "manual":
    case "watchdog":
      return agent.kind;
  }
}

function pendingLine({ node, action, because, problem }: FencePending, paint: Paint): string {
  const line = `  * ${action} of ${node}, because ${because}`;
  return problem === null ? line : `${line}: ${paint(problem, "red")}`;
}

/** In crm_mon's words. */
function attemptLine(attempt: FenceAttempt, { paint, zone }: Screen): string {
  const { action, target, device, by, state, why, wall, took, because } = attempt;
  const call = `  * ${action} of ${target} by ${device} on ${by}`;
  switch (state) {
    case "underWay":
      return `${call} pending: since ${formatWall(wall, zone)}, because ${because}`;
    case "done":
      return `${call} successful: completed ${formatWall(wall + took, zone)} after ` +
        `${formatAge(took)}, because ${because}`;
    case "failed":
      return `${call} ${paint("failed", "red")} (${why}): completed ` +
        `${formatWall(wall + took, zone)} after ${formatAge(took)}, because ${because}`;
  }
}
