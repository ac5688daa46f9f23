/**
 * Renders the fencing sections of the status: devices, pending actions and history. As in crm_mon,
 * pending and failed fencing attempts are always shown. Everything else is shown only with `-m`.
 */
import type { Colourizer } from "../../../base/mod.ts";
import type { FenceAgentRef, FenceAttempt, NodeName, PendingFencing } from "../../../model/mod.ts";
import type { FenceDeviceView, FencingView } from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import { fenceDeviceMonitorFailuresOf, unresolvedFenceFailures } from "../fence_state.ts";
import { formatElapsedTime, formatWallTime, joinWithAnd } from "../format.ts";
import {
  buildStatusRenderInput,
  renderStatusSections,
  type StatusFormatOptions,
  type StatusRenderInput,
  type StatusSection,
} from "./section.ts";

/** Renders all fencing sections for one node, or for all nodes if `node` is null. */
export function renderFencingStatusSections(
  document: StatusDocument,
  node: NodeName | null,
  options: StatusFormatOptions = {},
): readonly string[] {
  const { snapshot } = document;
  const fencing = filterFencingByNode(node, snapshot.fencing);
  const screen = buildStatusRenderInput(
    { ...document, snapshot: { ...snapshot, fencing } },
    {},
    options,
  );
  const devices = (of: StatusRenderInput) => fenceDevicesSection(of, node);
  return renderStatusSections(screen, [devices, pendingFencingSection, fencingHistorySection]);
}

/** Filters the fencing state by target node. A null `node` keeps everything. */
export const filterFencingByNode = (node: NodeName | null, fencing: FencingView): FencingView =>
  node === null ? fencing : {
    ...fencing,
    devices: fencing.devices.filter(({ targets }) => targets.includes(node)),
    pending: fencing.pending.filter((one) => one.node === node),
    history: fencing.history.filter(({ target }) => target === node),
  };

/**
 * Renders the list of fence devices for `hb status -m`.
 * @param node the fencing target by which the caller has filtered the devices, or null. It is used
 * only in the message for an empty list.
 */
export function fenceDevicesSection(
  screen: StatusRenderInput,
  node: NodeName | null = null,
): StatusSection {
  const { document: { snapshot: { fencing: { devices } } }, paint } = screen;
  const none = `  * No device is configured${node === null ? "" : ` for ${node}`}`;
  const lines = devices.map((device) => deviceLine(device, paint));
  return { title: "Fence Devices", lines: lines.length > 0 ? lines : [none] };
}

/** The failed fencing attempts that no successful attempt has followed. */
export const failedFencingSection = (screen: StatusRenderInput): StatusSection => ({
  title: "Failed Fencing Actions",
  lines: unresolvedFenceFailures(screen.document.snapshot).map((attempt) =>
    attemptLine(attempt, screen)
  ),
});

export const pendingFencingSection = ({ document, paint }: StatusRenderInput): StatusSection => ({
  title: "Pending Fencing Actions",
  lines: document.snapshot.fencing.pending.map((one) => pendingLine(one, paint)),
});

/** All fencing attempts, shown with `-m`. */
export const fencingHistorySection = (screen: StatusRenderInput): StatusSection => ({
  title: "Fencing History",
  lines: screen.document.snapshot.fencing.history.map((attempt) => attemptLine(attempt, screen)),
});

/**
 * Formats a device, such as `ipmi-n2 (fence_ipmilan, level 1) for n2: OK on n1; FAILED on n3 (…)`.
 */
function deviceLine(device: FenceDeviceView, paint: Colourizer): string {
  const { name, agent, level, targets, on, conflicts = [] } = device;
  const head = `  * ${name} (${agentLabel(agent)}, level ${level}) for ${joinWithAnd(targets)}`;
  const works = on.filter(({ state }) => state === "works").map(({ node }) => node);
  const details = [
    ...works.length === 0 ? [] : [`OK on ${joinWithAnd(works)}`],
    ...conflicts.map(({ target, victim }) =>
      `${paint(`REFUSED for ${target}`, "red")} (it may switch ${victim})`
    ),
    ...fenceDeviceMonitorFailuresOf(device)
      .map(({ node, why }) => `${paint(`FAILED on ${node}`, "red")} (${why})`),
  ];
  return details.length === 0 ? head : `${head}: ${details.join("; ")}`;
}

/** Names the agent. A command's arguments are omitted, because they may contain secrets. */
function agentLabel(agent: FenceAgentRef): string {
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

function pendingLine(
  { node, action, because, problem }: PendingFencing,
  paint: Colourizer,
): string {
  const line = `  * ${action} of ${node}, because ${because}`;
  return problem === null ? line : `${line}: ${paint(problem, "red")}`;
}

/** Formats a fencing attempt in crm_mon's wording. */
function attemptLine(attempt: FenceAttempt, { paint, zone }: StatusRenderInput): string {
  const { action, target, device, by, state, why, wall, took, because } = attempt;
  const call = `  * ${action} of ${target} by ${device} on ${by}`;
  switch (state) {
    case "underWay":
      return `${call} pending: since ${formatWallTime(wall, zone)}, because ${because}`;
    case "done":
      return `${call} successful: completed ${formatWallTime(wall + took, zone)} after ` +
        `${formatElapsedTime(took)}, because ${because}`;
    case "failed":
      return `${call} ${paint("failed", "red")} (${why}): completed ` +
        `${formatWallTime(wall + took, zone)} after ${formatElapsedTime(took)}, because ${because}`;
  }
}
