/** Reads all constraints of a CIB, in document order. */
import type {
  ColocationConstraint,
  LocationConstraint,
  OrderConstraint,
  OrderSetConstraint,
  TicketConstraint,
} from "../../../model/mod.ts";
import { evaluateRule, type SchedulerConstraints } from "../../../engine/scheduler/mod.ts";
import { firstChildElementNamed, type XmlElement } from "../element.ts";
import { readCibRules } from "../rule_element.ts";
import { readColocation } from "./colocation.ts";
import { type CibConstraintReadContext, readLocationConstraints } from "./location.ts";
import { readOrderConstraint } from "./order.ts";
import { readTicketConstraint } from "./ticket.ts";

export function readCibConstraints(spec: CibConstraintReadContext): SchedulerConstraints {
  const locations: LocationConstraint[] = [];
  const colocations: ColocationConstraint[] = [];
  const orders: OrderConstraint[] = [];
  const orderSets: OrderSetConstraint[] = [];
  const tickets: TicketConstraint[] = [];
  const { reading, names } = spec;
  for (
    const element of firstChildElementNamed(reading.configuration, "constraints")?.children ?? []
  ) {
    if (!isActiveConstraint(spec, element)) continue;
    switch (element.name) {
      case "rsc_location":
        locations.push(...readLocationConstraints(spec, element));
        break;
      case "rsc_colocation":
        colocations.push(...readColocation(reading, names, element));
        break;
      case "rsc_order": {
        const read = readOrderConstraint(reading, names, element);
        if (read?.kind === "simple") orders.push(read.order);
        else if (read !== null) orderSets.push({ ...read.sets, ordersBefore: orders.length });
        break;
      }
      case "rsc_ticket":
        tickets.push(...readTicketConstraint(reading, names, element));
        break;
      default:
        reading.warn(element, "is an unknown type of constraint and is ignored");
    }
  }
  return { locations, colocations, colocationSets: [], orders, orderSets, tickets };
}

function isActiveConstraint({ reading }: CibConstraintReadContext, element: XmlElement): boolean {
  if (element.attributes["id"] === undefined) {
    reading.warn(element, "has no id and is ignored");
    return false;
  }
  const lifetime = firstChildElementNamed(element, "lifetime");
  const rule = lifetime === null ? null : readCibRules(reading, lifetime);
  return rule === null || evaluateRule(rule, { attributes: null, now: reading.now });
}
