/**
 * Ends a standby whose successor has failed. The guard can only predict a takeover, and a script
 * would otherwise reboot the one node on which the service works.
 */
import { allowsReaction, type NodeName, type UnitName } from "../../model/mod.ts";
import type { ResourceStatusOnNode, UnitView } from "../../engine/node/mod.ts";
import {
  describeMissingQuorum,
  firstActiveNodeOf,
  nodesWithAnyResourceActive,
  type StatusDocument,
  upNodeNames,
} from "../../views/status/mod.ts";
import { describeFirstHealthCheckInState } from "./check_outcome.ts";
import { type ControlRequestToAwait, WAITING_FOR_REQUEST_PROPAGATION } from "./await_effect.ts";

export interface Handover {
  readonly node: NodeName;
  readonly services: readonly UnitName[];
  /** The status before the standby. */
  readonly before: StatusDocument;
  /** No service may stop, even if the configuration allows it on no other node. */
  readonly keepServices: boolean;
}

export interface FailedTakeover {
  readonly kind: "failed";
  readonly unit: UnitName;
  readonly text: string;
  readonly mayRecover?: true;
}

const unitsIn = ({ snapshot }: StatusDocument, names: readonly UnitName[]): readonly UnitView[] =>
  snapshot.units.filter(({ name }) => names.includes(name));

const reportsOf = (units: readonly UnitView[]): readonly ResourceStatusOnNode[] =>
  units.flatMap(({ resources }) => resources).flatMap(({ on }) => on);

/**
 * Describes a service that has left the node, and works on no other although it should. Call it
 * when the wait has ended, because the DC may try a further node until then.
 * @param previous the last result. A failed check counts until it passes, even across a restart.
 */
export function findFailedTakeover(
  { node, services, before, keepServices }: Handover,
  document: StatusDocument,
  previous?: FailedTakeover,
): FailedTakeover | undefined {
  const { snapshot } = document;
  if (describeMissingQuorum(snapshot) !== null) return undefined;
  const gone = upNodeNames(before.snapshot).difference(upNodeNames(snapshot));
  // In a site shutdown, the nodes that are already in standby power off meanwhile.
  const isPeerLost = before.snapshot.nodes.some(({ name, standby, witness }) =>
    name !== node && !standby && !witness && gone.has(name)
  );
  return unitsIn(document, services).flatMap((unit): FailedTakeover | [] => {
    if (nodesWithAnyResourceActive(unit, snapshot).includes(node)) return [];
    const [earlier, reports] = [reportsOf(unitsIn(before, [unit.name])), reportsOf([unit])];
    const holder = firstActiveNodeOf(unit, snapshot);
    if (holder === null) {
      const failures = new Set(earlier.map(({ lastFailure }) => lastFailure?.wall));
      const hasFailed = reports.some(({ node: where, lastFailure }) =>
        where !== node && lastFailure !== null && !failures.has(lastFailure.wall)
      );
      const isLost = unit.blocked === null
        ? hasFailed && reports.every(({ busy }) => busy === null || busy === "monitor")
        : hasFailed || keepServices || isPeerLost || unit.isDiskBusy;
      const text = `${unit.name} is not running: ${unit.blocked ?? "its successor failed"}`;
      return isLost ? { kind: "failed", unit: unit.name, text } : [];
    }
    const isUnproven = previous?.mayRecover && previous.unit === unit.name &&
      reports.some(({ check }) => check?.state === "failing" || check?.state === "pending");
    if (isUnproven) return previous;
    const isBroken = unit.clone === null &&
      !earlier.some(({ check }) => check?.state === "failing") &&
      reports.some(({ check }) => check?.state === "failing" && allowsReaction(check, "move"));
    const text = isBroken && describeFirstHealthCheckInState("failing", [unit.name], document);
    return text ? { kind: "failed", unit: unit.name, text, mayRecover: true } : [];
  })[0];
}

/** Ends the standby, and waits until the services work again. */
export const undoStandby = (handover: Handover): ControlRequestToAwait => {
  const { node, services } = handover;
  return {
    what: `restore the services of ${node}`,
    path: "/control/online",
    body: { node },
    asked: `end of standby requested for ${node}`,
    affects: services,
    judge: (document) => {
      const { snapshot } = document;
      if (snapshot.nodes.some(({ name, standby }) => name === node && standby)) {
        return WAITING_FOR_REQUEST_PROPAGATION;
      }
      const placed = unitsIn(document, services).map((unit) =>
        [unit.name, firstActiveNodeOf(unit, snapshot)] as const
      );
      const [late] = placed.find(([, holder]) => holder === null) ?? [];
      const what = late ? `${late} is not running` : findFailedTakeover(handover, document)?.text;
      return what !== undefined ? { kind: "waiting", what } : {
        kind: "done",
        text: `The standby of ${node} has ended`,
        more: [
          ...placed.map(([name, holder]) => `${name} runs on ${holder}`),
          `do not reboot ${node}`,
        ],
      };
    },
  };
};
