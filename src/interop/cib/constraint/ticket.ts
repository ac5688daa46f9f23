/**
 * Reads the CIB's ticket constraints (`rsc_ticket`) and ticket states. An element that names
 * several resources yields one constraint for each.
 */
import {
  parsesAsBooleanTrue,
  type ResourceRole,
  type TicketConstraint,
} from "../../../model/mod.ts";
import type { SchedulerTicketState } from "../../../engine/scheduler/mod.ts";
import { childElementsNamed, elementAtPath, type XmlElement } from "../element.ts";
import type { CibReadContext } from "../reading.ts";
import { readCibEnumValue } from "../value.ts";
import type { ConstraintResourceIdResolver } from "./names.ts";
import {
  readConstraintRoleFilter,
  readResourceSets,
  resolveConstraintReference,
  truncateAfterIncompleteResourceSet,
} from "./resource_set.ts";

export function readTicketConstraint(
  reading: CibReadContext,
  names: ConstraintResourceIdResolver,
  element: XmlElement,
): readonly TicketConstraint[] {
  const { ticket, rsc } = element.attributes;
  if (ticket === undefined) {
    reading.warn(element, "is ignored: it does not specify a ticket");
    return [];
  }
  const sets = readResourceSets(reading, names, element);
  if (sets === null) return [];
  if (sets.length > 0) {
    return truncateAfterIncompleteResourceSet(sets).flatMap((set) =>
      set.resources.map((resource) => constraintOf(element, set.id, ticket, resource, set.role))
    );
  }
  const role = readConstraintRoleFilter(element.attributes["rsc-role"]);
  const meant = resolveConstraintReference(names, rsc, { role });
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
  element: XmlElement,
  id: string,
  ticket: string,
  resource: string,
  role: ResourceRole | null,
): TicketConstraint {
  const policy = readCibEnumValue(element.attributes["loss-policy"], [
    "fence",
    "freeze",
    "demote",
    "stop",
  ]);
  const lossPolicy = policy ?? (role === "promoted" ? "demote" : "stop");
  return { id, resource, role, ticket, lossPolicy };
}

export const readTicketStates = (cib: XmlElement): readonly SchedulerTicketState[] =>
  childElementsNamed(elementAtPath(cib, "status", "tickets"), "ticket_state").flatMap(
    ({ attributes }) => {
      const { id, granted, standby } = attributes;
      if (id === undefined) return [];
      return [{ id, granted: parsesAsBooleanTrue(granted), standby: parsesAsBooleanTrue(standby) }];
    },
  );
