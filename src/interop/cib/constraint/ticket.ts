/** Reads `rsc_ticket` and the states of tickets. */
import { parsesAsBooleanTrue, type TicketConstraint } from "../../../model/mod.ts";
import { childElementsNamed, elementAtPath, type XmlElement } from "../element.ts";
import { readCibEnumValue } from "../value.ts";
import {
  type CibConstraintReadContext,
  membersOf,
  readConstraintRoleFilter,
  readSets,
  readSide,
} from "./resource_set.ts";

export interface TicketState {
  readonly id: string;
  readonly granted: boolean;
  readonly standby: boolean;
}

export const readTicketStates = (cib: XmlElement): readonly TicketState[] =>
  childElementsNamed(elementAtPath(cib, "status", "tickets"), "ticket_state")
    .flatMap(({ attributes: { id, granted, standby } }) =>
      id === undefined
        ? []
        : { id, granted: parsesAsBooleanTrue(granted), standby: parsesAsBooleanTrue(standby) }
    );

export function readTickets(
  context: CibConstraintReadContext,
  element: XmlElement,
): readonly TicketConstraint[] {
  const { id = "", ticket, "rsc-role": role, "loss-policy": written } = element.attributes;
  if (ticket === undefined) {
    context.reading.warn(element, "is ignored: it does not specify a ticket");
    return [];
  }
  const policy = readCibEnumValue(written, ["stop", "demote", "fence", "freeze"]);
  const make = (id: string, resource: string, text: string | undefined): TicketConstraint => {
    const role = readConstraintRoleFilter(text);
    const lossPolicy = policy ?? (role === "promoted" ? "demote" : "stop");
    return { id, resource, role, ticket, lossPolicy };
  };
  const sets = readSets(context, element);
  return sets === null
    ? readSide(context, element, "rsc")?.resources.map((name) => make(id, name, role)) ?? []
    : membersOf(sets).map(({ resource, set }) => make(set.id, resource, set.attributes["role"]));
}
