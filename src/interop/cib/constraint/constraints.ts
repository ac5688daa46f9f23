/** Reads the `constraints` section. */
import type { Constraints } from "../../../engine/scheduler/mod.ts";
import type { TicketConstraint } from "../../../model/mod.ts";
import { elementAtPath, firstChildElementNamed } from "../element.ts";
import { rulesHold } from "../nvpairs.ts";
import { readColocations } from "./colocation.ts";
import { readLocations } from "./location.ts";
import { readOrder } from "./order.ts";
import type { CibConstraintReadContext } from "./resource_set.ts";
import { readTickets } from "./ticket.ts";

export interface CibConstraints extends Constraints {
  readonly tickets: readonly TicketConstraint[];
}

/** Colocation sets are returned as pairs, so `colocationSets` is empty. */
export function readCibConstraints(context: CibConstraintReadContext): CibConstraints {
  const { reading } = context;
  const all: { [Kind in keyof CibConstraints]: CibConstraints[Kind][number][] } = {
    locations: [],
    colocations: [],
    colocationSets: [],
    orders: [],
    orderSets: [],
    tickets: [],
  };
  for (const element of elementAtPath(reading.configuration, "constraints")?.children ?? []) {
    if (element.attributes["id"] === undefined) {
      reading.warn(element, "has no id and is ignored");
      continue;
    }
    const lifetime = firstChildElementNamed(element, "lifetime");
    if (lifetime !== null && !rulesHold(reading, lifetime, { attributes: null })) continue;
    switch (element.name) {
      case "rsc_location":
        for (const one of readLocations(context, element)) all.locations.push(one);
        break;
      case "rsc_colocation":
        for (const one of readColocations(context, element)) all.colocations.push(one);
        break;
      case "rsc_ticket":
        for (const one of readTickets(context, element)) all.tickets.push(one);
        break;
      case "rsc_order": {
        const order = readOrder(context, element);
        if (order === null) break;
        if ("sets" in order) all.orderSets.push(order);
        else all.orders.push(order);
        break;
      }
      default:
        reading.warn(element, "is an unknown type of constraint and is ignored");
    }
  }
  return all;
}
