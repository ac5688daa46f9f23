/**
 * Ticket constraints: resources that may run, or be promoted, only while the cluster holds a
 * ticket. Source: pcmk__unpack_rsc_ticket.
 */
import {
  addScoreOnAllNodes,
  blockActionsOnResource,
  childrenOf,
  findConstraintResource,
  type Resource,
  type TicketDependency,
  type WorkingSet,
} from "../state/mod.ts";
import type { SchedulerTicketState } from "../input.ts";
import { markUncleanAndScheduleFencing } from "../graph/mod.ts";
import { INFINITY } from "../../../model/mod.ts";

export function unpackTicketConstraints(working: WorkingSet): void {
  const states = new Map(working.input.tickets.map((ticket) => [ticket.id, ticket]));
  for (const constraint of working.input.constraints.tickets) {
    const resource = findConstraintResource(working, constraint.resource);
    if (resource === null) continue;
    const { fencingEnabled } = working.input.options;
    const lossPolicy = constraint.lossPolicy === "fence" && !fencingEnabled
      ? "stop"
      : constraint.lossPolicy;
    const role = constraint.role === "started" ? null : constraint.role;
    const ticket: TicketDependency = {
      constraint: { ...constraint, lossPolicy, role },
      state: states.get(constraint.ticket) ?? null,
    };
    resource.tickets.push(ticket);
    if (!isTicketGranted(ticket.state)) applyMissing(working, resource, ticket);
  }
}

/** Whether the ticket is granted and not on standby. */
export const isTicketGranted = (state: SchedulerTicketState | null): boolean =>
  state !== null && state.granted && !state.standby;

function applyMissing(working: WorkingSet, resource: Resource, ticket: TicketDependency): void {
  if (resource.kind !== "primitive") {
    for (const child of childrenOf(resource)) applyMissing(working, child, ticket);
    return;
  }
  const lost = ticket.state?.granted !== true && resource.runningOn.length > 0;
  if (lost) return applyLoss(working, resource, ticket);
  const { role, lossPolicy } = ticket.constraint;
  if (role !== "promoted" || lossPolicy === "stop") ban(working, resource, ticket);
}

function applyLoss(working: WorkingSet, resource: Resource, ticket: TicketDependency): void {
  const { role, lossPolicy } = ticket.constraint;
  switch (lossPolicy) {
    case "stop":
      return ban(working, resource, ticket);
    case "demote":
      // Ban the resource, unless only its promoted role depends on the ticket. In that case,
      // `chooseInstanceRoles` demotes the instance later.
      if (role !== "promoted") ban(working, resource, ticket);
      return;
    case "fence":
      if (role !== null && role !== resource.role) return;
      ban(working, resource, ticket);
      for (const node of resource.runningOn) {
        markUncleanAndScheduleFencing(working, node, "deadman ticket was lost");
      }
      return;
    case "freeze":
      if (role !== null && role !== resource.role) return;
      blockActionsOnResource(resource);
  }
}

function ban(working: WorkingSet, resource: Resource, { constraint }: TicketDependency): void {
  addScoreOnAllNodes(resource, working.nodes, -INFINITY, `ticket ${constraint.ticket}`);
}
