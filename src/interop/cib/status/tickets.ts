/** Applies the ticket constraints whose ticket the cluster does not have. */
import { INFINITY, type NodeName, type TicketConstraint } from "../../../model/mod.ts";
import type { Preference } from "../../../engine/scheduler/mod.ts";
import { readTicketStates } from "../constraint/ticket.ts";
import type { XmlElement } from "../element.ts";

export interface TicketLoss {
  readonly resource: string;
  readonly ban: Preference | null;
  /** The resource stays as it is. */
  readonly freezes: boolean;
  readonly fenced: readonly NodeName[];
}

/** @param nodesOf the nodes on which a resource, group or clone is active or promoted. */
export function ticketLosses(
  cib: XmlElement,
  constraints: readonly TicketConstraint[],
  nodesOf: (resource: string, promoted: boolean) => readonly NodeName[],
): readonly TicketLoss[] {
  const states = readTicketStates(cib);
  return constraints.flatMap(({ resource, role, ticket, lossPolicy }) => {
    const state = states.find(({ id }) => id === ticket);
    if (state?.granted && !state.standby) return [];
    const nodes = nodesOf(resource, role === "promoted");
    // A ticket in standby is given up in an orderly way, whatever the loss policy.
    const policy = state?.granted ? "demote" : lossPolicy;
    const freezes = policy === "freeze" && nodes.length > 0;
    const stopsAll = policy === "stop" && nodesOf(resource, false).length > 0;
    const ban: Preference = {
      resource,
      promoted: role === "promoted" && !stopsAll,
      node: null,
      score: -INFINITY,
      name: `ticket ${ticket}`,
    };
    return [{
      resource,
      ban: freezes ? null : ban,
      freezes,
      fenced: policy === "fence" ? nodes : [],
    }];
  });
}
