/** Generates random constraints of every kind between the resources of a CIB. */
import type { Random } from "../../../src/base/mod.ts";
import { PROBABILITY, shuffled, withProbability } from "./random_cib.ts";
import { nvpairs, xmlElement, type XmlTree } from "./tree.ts";

const SCORES = ["INFINITY", "-INFINITY", 10, -10, 100, 1000] as const;

export function randomConstraints(
  random: Random,
  all: readonly XmlTree[],
  nodes: readonly string[],
  large: boolean,
): readonly XmlTree[] {
  const resources = all.filter(({ name }) => name !== "template" || random.chance(0.3));
  const kinds = resources.length === 1
    ? ["location"] as const
    : ["location", "location", "colocation", "colocation", "order", "order"] as const;
  const rareKinds = [
    "rule",
    "colocationSet",
    "orderSet",
    "ticket",
    "pattern",
    "locationSet",
  ] as const;
  return Array.from({ length: random.between(0, large ? 16 : 6) }, (_, at) => {
    const id = `constraint${at + 1}`;
    const kind = random.chance(PROBABILITY.seldom) ? random.pick(rareKinds) : random.pick(kinds);
    switch (kind) {
      case "location":
        return location(random, id, random.pick(resources), nodes);
      case "rule":
        return rule(random, id, random.pick(resources));
      case "colocation":
        return colocation(random, id, resources);
      case "order":
        return order(random, id, resources);
      case "colocationSet":
        return sets(random, id, resources, "rsc_colocation");
      case "orderSet":
        return sets(random, id, resources, "rsc_order");
      case "pattern":
        return xmlElement("rsc_location", {
          id,
          "rsc-pattern": random.pick(["^[ab]", "c", "clone$", "(.)-group"]),
          node: random.pick(nodes),
          score: random.pick(SCORES),
        });
      case "locationSet":
        return xmlElement(
          "rsc_location",
          { id, node: random.pick(nodes), score: random.pick(SCORES) },
          setOf(random, `${id}-set`, resources.slice(0, 2), "rsc_location"),
        );
      case "ticket":
        return xmlElement("rsc_ticket", {
          id,
          rsc: random.pick(resources).attributes["id"],
          "rsc-role": withProbability(random, PROBABILITY.seldom, () => "Promoted"),
          ticket: "ticketA",
          "loss-policy": withProbability(
            random,
            PROBABILITY.often,
            () => random.pick(["stop", "demote", "freeze"]),
          ),
        });
    }
  });
}

const isPromotable = (resource: XmlTree): boolean =>
  resource.children.some(({ children }) =>
    children.some(({ attributes }) => attributes["name"] === "promotable")
  );

const role = (random: Random, resource: XmlTree): string | undefined =>
  isPromotable(resource)
    ? withProbability(random, 0.5, () => random.pick(["Promoted", "Promoted", "Unpromoted"]))
    : withProbability(random, 0.05, () => "Started");

/** Picks two different resources. The list must have at least two. */
function twoOf(random: Random, resources: readonly XmlTree[]): readonly [XmlTree, XmlTree] {
  const one = random.pick(resources);
  return [one, random.pick(resources.filter((resource) => resource !== one))];
}

const location = (
  random: Random,
  id: string,
  resource: XmlTree,
  nodes: readonly string[],
): XmlTree =>
  xmlElement("rsc_location", {
    id,
    rsc: resource.attributes["id"],
    node: random.pick(nodes),
    score: random.pick(SCORES),
    role: withProbability(random, PROBABILITY.seldom, () => role(random, resource)),
    "resource-discovery": withProbability(
      random,
      PROBABILITY.rare,
      () => random.pick(["never", "exclusive"]),
    ),
  });

const rule = (random: Random, id: string, resource: XmlTree): XmlTree =>
  xmlElement(
    "rsc_location",
    { id, rsc: resource.attributes["id"] },
    xmlElement(
      "rule",
      {
        id: `${id}-rule`,
        role: role(random, resource),
        "boolean-op": withProbability(random, PROBABILITY.often, () => random.pick(["or", "and"])),
        ...(random.chance(PROBABILITY.seldom)
          ? { "score-attribute": "weight" }
          : { score: random.pick(SCORES) }),
      },
      Array.from({ length: random.between(1, 2) }, (_, at) => expression(random, `${id}-e${at}`)),
    ),
  );

function expression(random: Random, id: string): XmlTree {
  if (random.chance(PROBABILITY.seldom)) {
    return xmlElement("date_expression", {
      id,
      ...random.pick([
        { operation: "lt", end: "2020-09-13 12:00:00" },
        { operation: "gt", start: "2020-09-13 12:00:00" },
        { operation: "in_range", start: "2020-01-01", end: "2021-01-01" },
      ]),
    });
  }
  return xmlElement("expression", {
    id,
    ...random.pick([
      { attribute: "rack", operation: "eq", value: "a" },
      { attribute: "rack", operation: "ne", value: "a" },
      { attribute: "rack", operation: "defined" },
      { attribute: "rack", operation: "not_defined" },
      { attribute: "#uname", operation: "eq", value: "node1" },
      { attribute: "weight", operation: "gt", value: "9" },
      { attribute: "weight", operation: "lte", value: "100", type: "number" },
    ]),
  });
}

function colocation(random: Random, id: string, resources: readonly XmlTree[]): XmlTree {
  const [dependent, primary] = twoOf(random, resources);
  return xmlElement("rsc_colocation", {
    id,
    rsc: dependent.attributes["id"],
    "with-rsc": primary.attributes["id"],
    score: random.pick(SCORES),
    "rsc-role": role(random, dependent),
    "with-rsc-role": role(random, primary),
    influence: withProbability(random, PROBABILITY.rare, () => random.pick(["true", "false"])),
    "node-attribute": withProbability(random, 0.03, () => "rack"),
  });
}

function order(random: Random, id: string, resources: readonly XmlTree[]): XmlTree {
  const [first, then] = twoOf(random, resources);
  const action = (resource: XmlTree) =>
    withProbability(
      random,
      PROBABILITY.seldom,
      () =>
        random.pick(isPromotable(resource) ? ["promote", "demote", "start"] : ["start", "stop"]),
    );
  return xmlElement("rsc_order", {
    id,
    first: first.attributes["id"],
    then: then.attributes["id"],
    "first-action": action(first),
    "then-action": action(then),
    kind: withProbability(
      random,
      PROBABILITY.often,
      () => random.pick(["Mandatory", "Optional", "Serialize"]),
    ),
    symmetrical: withProbability(random, PROBABILITY.seldom, () => "false"),
    "require-all": withProbability(random, PROBABILITY.rare, () => "false"),
  });
}

function sets(random: Random, id: string, resources: readonly XmlTree[], name: string): XmlTree {
  const members = shuffled(random, resources);
  const cut = random.between(1, members.length);
  const parts = [members.slice(0, cut), members.slice(cut)].filter(({ length }) => length > 0);
  const content = parts.map((members, at) => setOf(random, `${id}-set${at + 1}`, members, name));
  const own = name === "rsc_order"
    ? {
      kind: withProbability(
        random,
        PROBABILITY.often,
        () => random.pick(["Mandatory", "Optional"]),
      ),
    }
    : { score: random.pick(SCORES) };
  return xmlElement(name, { id, ...own }, content);
}

function setOf(
  random: Random,
  id: string,
  members: readonly XmlTree[],
  name: string,
): XmlTree {
  const ordering = name === "rsc_order";
  const promotable = members.every(isPromotable);
  return xmlElement(
    "resource_set",
    {
      id,
      sequential: name === "rsc_location"
        ? undefined
        : withProbability(random, PROBABILITY.often, () => "false"),
      "require-all": ordering
        ? withProbability(random, PROBABILITY.seldom, () => "false")
        : undefined,
      action: ordering
        ? withProbability(
          random,
          PROBABILITY.rare,
          () => random.pick(promotable ? ["promote", "demote"] : ["start", "stop"]),
        )
        : undefined,
      role: ordering
        ? undefined
        : withProbability(random, PROBABILITY.rare, () => promotable ? "Promoted" : "Started"),
    },
    members.map(({ attributes }) => xmlElement("resource_ref", { id: attributes["id"] })),
  );
}

/**
 * Randomly generates the status entry of `ticketA`, which the ticket constraints refer to. In half
 * of the cases there is no entry.
 */
export const randomTicketState = (random: Random): readonly XmlTree[] =>
  random.chance(0.5)
    ? [xmlElement("ticket_state", { id: "ticketA", granted: String(random.chance(0.5)) })]
    : nvpairs("tickets", "none", {});
