/**
 * Reads `rsc_ticket` elements, each as one constraint per resource, and the state of the tickets.
 */
import { isTrue, type Role, type TicketConstraint } from "../../../model/mod.ts";
import type { TicketInput } from "../../../engine/scheduler/mod.ts";
import { childrenOf, descend, type Element } from "../element.ts";
import type { Reading } from "../reading.ts";
import { readWord } from "../value.ts";
import type { Names } from "./names.ts";
import { readMeant, readSets, roleFilter, untilGap } from "./resource_set.ts";

export function readTicketConstraint(
  reading: Reading,
  names: Names,
  element: Element,
): readonly TicketConstraint[] {
  const { ticket, rsc } = element.attributes;
  if (ticket === undefined) {
    reading.warn(element, "is ignored: it does not specify a ticket");
    return [];
  }
  const sets = readSets(reading, names, element);
  if (sets === null) return [];
  if (sets.length > 0) {
    return untilGap(sets).flatMap((set) =>
      set.resources.map((resource) => constraintOf(element, set.id, ticket, resource, set.role))
    );
  }
  const role = roleFilter(element.attributes["rsc-role"]);
  const meant = readMeant(names, rsc, { role });
  if (meant === null) {
    reading.warn(
      element,
      `is ignored: ${rsc} is not a resource, template or tag`,
      "unknownReference",
    );
    return [];
  }
  const resources = meant.kind === "one" ? [meant.resource] : meant.set.resources;
  return resources.map((resource) =>
    constraintOf(element, element.attributes["id"] ?? "", ticket, resource, role)
  );
}

function constraintOf(
  element: Element,
  id: string,
  ticket: string,
  resource: string,
  role: Role | null,
): TicketConstraint {
  const policy = readWord(element.attributes["loss-policy"], ["fence", "freeze", "demote", "stop"]);
  const lossPolicy = policy ?? (role === "promoted" ? "demote" : "stop");
  return { id, resource, role, ticket, lossPolicy };
}

export const readTickets = (cib: Element): readonly TicketInput[] =>
  childrenOf(descend(cib, "status", "tickets"), "ticket_state").flatMap(({ attributes }) => {
    const { id, granted, standby } = attributes;
    if (id === undefined) return [];
    return [{ id, granted: isTrue(granted), standby: isTrue(standby) }];
  });
