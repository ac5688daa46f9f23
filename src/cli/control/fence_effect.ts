/** Derives the progress of `hb fence NODE` and `hb fence confirm` from the cluster status. */
import type { TextLines } from "../../base/mod.ts";
import {
  compareEpochs,
  describeWrongNodeFencingRisk,
  type DispatchedActionId,
  type FenceAction,
  type FenceAgentRef,
  type FenceAttempt,
  type Millis,
  type NodeName,
} from "../../model/mod.ts";
import type { NodeView } from "../../engine/node/mod.ts";
import { possiblyActiveNodesOf, type StatusDocument, upNodeNames } from "../../views/status/mod.ts";
import {
  type ControlRequestProgress,
  FAILED_BECAUSE_RESOURCE_REMOVED,
  WAITING_FOR_REQUEST_PROPAGATION,
} from "./await_effect.ts";
import { formatDurationAsMsOrSeconds } from "../format.ts";
import { outdatedReplicaNotes } from "./outdated_replicas.ts";

/**
 * True if hb can call a fence agent for the device. Manual and watchdog devices have no such agent.
 */
export const hasCallableFenceAgent = ({ agent }: { readonly agent: FenceAgentRef }): boolean =>
  agent.kind !== "manual" && agent.kind !== "watchdog";

/**
 * How long `hb fence` waits for fencing to begin. If fencing is neither pending nor started after
 * this time, the command fails.
 */
const DISPATCH_TIMEOUT: Millis = 3000;

/**
 * Returns a function that derives the progress of a fencing request from the cluster status. The
 * request stays pending until it succeeds or all devices have failed.
 */
export function trackFenceRequestProgress(
  node: NodeName,
  action: FenceAction,
  before: StatusDocument,
): (document: StatusDocument) => ControlRequestProgress {
  const latest = latestFor(node, before);
  return (document) => {
    const attempt = latestFor(node, document);
    const news = attempt !== null && isLater(attempt.id, latest?.id ?? null) ? attempt : null;
    const pending = document.snapshot.fencing.pending.find((one) => one.node === node);
    if (pending !== undefined || news?.state === "underWay") {
      return { kind: "waiting", what: pending?.problem ?? describeAttempt(news) };
    }
    if (news === null) {
      return document.madeAt - before.madeAt < DISPATCH_TIMEOUT
        ? WAITING_FOR_REQUEST_PROPAGATION
        : { kind: "failed", text: whyNotCalled(node, document) };
    }
    if (news.state === "failed") return { kind: "failed", text: describeAttempt(news) };
    // If the last fence action was `status`, show it as `off`. hb runs `status` only to verify that
    // an `off` action worked.
    const last = news.action === "status" ? "off" : news.action;
    const done = action === "on" ? "powered on" : `fenced (${last})`;
    return { kind: "done", text: `${node} is ${done} by ${news.device} on ${news.by}` };
  };
}

function whyNotCalled(node: NodeName, { snapshot }: StatusDocument): string {
  const conflict = snapshot.fencing.devices.flatMap(({ conflicts = [] }) => conflicts)
    .find(({ target }) => target === node);
  return conflict === undefined
    ? `no fence device could be called; check hb fence list ${node}`
    : describeWrongNodeFencingRisk(conflict);
}

/** Returns the most recent fencing attempt that the DC dispatched for the node. */
function latestFor(node: NodeName, { snapshot }: StatusDocument): FenceAttempt | null {
  const own = snapshot.fencing.history.filter(({ target }) => target === node);
  return own.reduce<FenceAttempt | null>(
    (last, attempt) => isLater(attempt.id, last?.id ?? null) ? attempt : last,
    null,
  );
}

const isLater = (one: DispatchedActionId, other: DispatchedActionId | null): boolean =>
  other === null || (compareEpochs(one.epoch, other.epoch) || one.serial - other.serial) > 0;

function describeAttempt(attempt: FenceAttempt | null): string {
  if (attempt === null) return "no device has been called yet";
  const { device, action, by, state, why } = attempt;
  return state === "failed"
    ? `fence device ${device} failed on ${by}: ${why}`
    : `${by} is calling ${device} (${action})`;
}

/**
 * The warning for `hb fence confirm` without --yes: the node's last known state and the risk of
 * confirming.
 */
export function formatFenceConfirmWarning(node: NodeName, document: StatusDocument): TextLines {
  const { snapshot } = document;
  const view = snapshot.nodes.find(({ name }) => name === node);
  const heardAgo = view?.heardAgo ?? null;
  const last = heardAgo === null ? "never" : `${formatDurationAsMsOrSeconds(heardAgo)} ago`;
  const had = snapshot.units.filter((unit) =>
    upNodeNames(snapshot).has(node)
      ? possiblyActiveNodesOf(unit, snapshot).includes(node)
      : unit.resources.some(({ id, on }) =>
        view?.mayRun?.includes(id) || on.some((one) => one.node === node && one.state !== "stopped")
      )
  );
  const names = had.map(({ name }) => name).join(", ");
  return [
    `Cannot confirm that ${node} is off: --yes is required`,
    `Last heartbeat from ${node}: ${last}. Resources: ${names === "" ? "none known" : names}.`,
    "If you confirm, its resources start on other nodes immediately. If the node still runs them,",
    "two nodes will write to the same disks and use the same virtual IPs (split brain).",
    "Check the node's console or disconnect its power, then run:",
    `  hb fence confirm ${node} --yes`,
    ...outdatedReplicaNotes(document),
  ];
}

/**
 * Returns a function that derives the progress of `hb fence confirm` from the cluster status. The
 * command is done when the DC regards all the nodes as off, and no longer as unclean.
 */
export const trackFenceConfirmProgress =
  (nodes: readonly NodeName[]) => (document: StatusDocument): ControlRequestProgress => {
    const [obstacle] = nodes.flatMap((node) => obstacleTo(node, document) ?? []);
    const text = `${nodes.join(", ")} ${nodes.length === 1 ? "is" : "are"} confirmed off`;
    return obstacle ?? { kind: "done", text, more: outdatedReplicaNotes(document) };
  };

function obstacleTo(node: NodeName, { snapshot }: StatusDocument): ControlRequestProgress | null {
  const view = snapshot.nodes.find(({ name }) => name === node);
  if (view === undefined) return FAILED_BECAUSE_RESOURCE_REMOVED;
  if (view.because === "heard") {
    return { kind: "failed", text: `${node} is sending heartbeats again` };
  }
  const isUnclean = view.standing === "unclean" || view.unclean !== null ||
    view.mayRun !== undefined;
  // Without quorum, do not wait for the DC to accept the administrator's `hb fence confirm`. The
  // confirmation stays stored, because a later `hb apply --without-quorum` needs it.
  if (!snapshot.quorum.held) {
    return isUnclean
      ? { kind: "waiting", what: "no node can take over its resources without quorum" }
      : null;
  }
  if (!isUnclean && isAccepted(view)) return null;
  const state = isUnclean
    ? `the node is still unclean (${view.unclean ?? "resources may still run there"})`
    : "the DC has not accepted the confirmation";
  return {
    kind: "waiting",
    what: `${state}; if this lasts, repeat the command on the node where hb has run longest`,
  };
}

const isAccepted = ({ stopEvidence }: NodeView): boolean => stopEvidence === "fenced";
