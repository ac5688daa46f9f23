/** Primitives, groups, clones and promotable clones with random options. */
import type { Random } from "../../../src/base/mod.ts";
import { PROBABILITY, withProbability } from "./random_cib.ts";
import { nvpairs, xmlElement, type XmlTree } from "./tree.ts";

export interface ResourceChoices {
  readonly fencing: boolean;
  readonly utilization: boolean;
  readonly large: boolean;
}

export function randomResources(random: Random, choices: ResourceChoices): readonly XmlTree[] {
  const devices = choices.fencing && random.chance(0.9)
    ? [xmlElement("primitive", { id: "fence", class: "stonith", type: "fence_dummy" })]
    : [];
  const count = choices.large ? random.between(6, 12) : random.between(1, 5);
  const names = [..."abcdefghijkl"].slice(0, count);
  const template = random.chance(PROBABILITY.rare) ? [randomTemplate(random, choices)] : [];
  return [
    ...template,
    ...devices,
    ...names.map((name) => {
      const resource = randomResource(random, name, choices);
      const templated = template.length > 0 && resource.name === "primitive" && random.chance(0.6);
      return templated ? fromTemplate(resource) : resource;
    }),
  ];
}

const TEMPLATE = "template1";

/**
 * Generates a random CIB `<template>`. A primitive that refers to it can inherit everything except
 * the id.
 */
function randomTemplate(random: Random, choices: ResourceChoices): XmlTree {
  const { attributes, children } = randomPrimitive(random, TEMPLATE, choices, false);
  return { name: "template", attributes, children };
}

const fromTemplate = ({ name, attributes, children }: XmlTree): XmlTree => ({
  name,
  attributes: { id: attributes["id"] ?? "", template: TEMPLATE },
  children: children.filter((child) => child.name !== "operations"),
});

function randomResource(random: Random, name: string, choices: ResourceChoices): XmlTree {
  const kind = random.pick(
    [
      "primitive",
      "primitive",
      "group",
      "clone",
      "promotable",
      "clonedGroup",
    ] as const,
  );
  switch (kind) {
    case "primitive":
      return randomPrimitive(random, name, choices, false);
    case "group":
      return randomGroup(random, name, choices, false);
    case "clone":
      return randomClone(random, name, randomPrimitive(random, name, choices, false), false);
    case "promotable": {
      const grouped = random.chance(PROBABILITY.seldom);
      const child = grouped
        ? randomGroup(random, name, choices, true)
        : randomPrimitive(random, name, choices, true);
      return randomClone(random, name, child, true);
    }
    case "clonedGroup":
      return randomClone(random, name, randomGroup(random, name, choices, false), false);
  }
}

const ON_FAIL = ["ignore", "block", "stop", "restart", "standby"] as const;

function randomPrimitive(
  random: Random,
  id: string,
  { fencing, utilization }: ResourceChoices,
  promotable: boolean,
): XmlTree {
  const onFail = () =>
    withProbability(
      random,
      PROBABILITY.seldom,
      () => random.pick(fencing ? [...ON_FAIL, "fence"] : ON_FAIL),
    );
  const ofRole = () =>
    withProbability(random, PROBABILITY.often, () => random.pick(["Unpromoted", "Started"]));
  const operation = (name: string, interval: number, role?: string) =>
    xmlElement("op", {
      id: `${id}-${name}-${interval}`,
      name,
      interval: `${interval}s`,
      role,
      enabled: withProbability(random, 0.02, () => "false"),
      "on-fail": name === "monitor" && role === "Promoted" && random.chance(0.2)
        ? "demote"
        : onFail(),
    });
  return xmlElement(
    "primitive",
    { id, class: "ocf", provider: "pacemaker", type: promotable ? "Stateful" : "Dummy" },
    meta(random, `${id}-meta`, fencing),
    utilization ? nvpairs("utilization", `${id}-utilization`, { cpu: random.between(0, 3) }) : [],
    xmlElement(
      "operations",
      {},
      random.chance(0.7) ? [operation("monitor", 10, promotable ? ofRole() : undefined)] : [],
      random.chance(PROBABILITY.rare) ? [operation("monitor", 20)] : [],
      promotable && random.chance(0.7) ? [operation("monitor", 11, "Promoted")] : [],
      random.chance(PROBABILITY.rare) ? [operation("monitor", 12, "Stopped")] : [],
      random.chance(PROBABILITY.rare) ? [operation("start", 0)] : [],
      random.chance(PROBABILITY.rare) ? [operation("stop", 0)] : [],
      promotable && random.chance(PROBABILITY.rare) ? [operation("promote", 0)] : [],
      promotable && random.chance(PROBABILITY.rare) ? [operation("demote", 0)] : [],
    ),
  );
}

function meta(random: Random, id: string, fencing: boolean): readonly XmlTree[] {
  const truth = (odds: number) => withProbability(random, odds, () => "true");
  return nvpairs("meta_attributes", id, {
    priority: withProbability(random, PROBABILITY.rare, () => random.pick([5, 10, -5])),
    "target-role": withProbability(
      random,
      PROBABILITY.rare,
      () => random.pick(["Stopped", "Started"]),
    ),
    "is-managed": withProbability(random, 0.03, () => "false"),
    maintenance: truth(0.02),
    "resource-stickiness": withProbability(
      random,
      PROBABILITY.seldom,
      () => random.pick([0, 10, "INFINITY"]),
    ),
    "migration-threshold": withProbability(random, PROBABILITY.seldom, () => random.pick([1, 2])),
    "failure-timeout": withProbability(random, PROBABILITY.rare, () => random.pick(["10s", "1h"])),
    "multiple-active": withProbability(
      random,
      PROBABILITY.seldom,
      () => random.pick(["block", "stop_only", "stop_unexpected"]),
    ),
    "allow-migrate": truth(PROBABILITY.seldom),
    critical: withProbability(random, PROBABILITY.rare, () => "false"),
    "allow-unhealthy-nodes": truth(0.02),
    requires: withProbability(
      random,
      PROBABILITY.rare,
      () => random.pick(fencing ? ["nothing", "quorum", "fencing"] : ["nothing", "quorum"]),
    ),
  });
}

function randomGroup(
  random: Random,
  name: string,
  choices: ResourceChoices,
  promotable: boolean,
): XmlTree {
  const members = Array.from(
    { length: random.between(1, 3) },
    (_, at) => randomPrimitive(random, `${name}${at + 1}`, choices, promotable),
  );
  const options = random.chance(PROBABILITY.seldom)
    ? meta(random, `${name}-group-meta`, false)
    : random.chance(PROBABILITY.rare)
    ? nvpairs("meta_attributes", `${name}-group-meta`, {
      ordered: withProbability(random, 0.5, () => "false"),
      collocated: withProbability(random, 0.5, () => "false"),
    })
    : [];
  return xmlElement("group", { id: `${name}-group` }, options, members);
}

function randomClone(random: Random, name: string, child: XmlTree, promotable: boolean): XmlTree {
  const truth = (odds: number) => withProbability(random, odds, () => "true");
  const unique = random.chance(PROBABILITY.seldom);
  return xmlElement(
    "clone",
    { id: `${name}-clone` },
    nvpairs("meta_attributes", `${name}-clone-meta`, {
      promotable: promotable ? "true" : undefined,
      "clone-max": withProbability(random, PROBABILITY.often, () => random.between(1, 4)),
      "clone-node-max": unique ? random.between(1, 2) : undefined,
      "globally-unique": unique ? "true" : undefined,
      "clone-min": withProbability(random, PROBABILITY.rare, () => random.between(1, 2)),
      "promoted-max": promotable ? withProbability(random, PROBABILITY.seldom, () => 2) : undefined,
      interleave: truth(PROBABILITY.often),
      ordered: truth(PROBABILITY.seldom),
      notify: truth(PROBABILITY.seldom),
      "target-role": withProbability(
        random,
        0.04,
        () => random.pick(promotable ? ["Stopped", "Unpromoted"] : ["Stopped"]),
      ),
      "is-managed": withProbability(random, 0.02, () => "false"),
      "resource-stickiness": withProbability(
        random,
        PROBABILITY.rare,
        () => random.pick([0, 10, 200]),
      ),
      priority: withProbability(random, PROBABILITY.rare, () => random.pick([3, 7])),
      "promoted-node-max": promotable && unique
        ? withProbability(random, PROBABILITY.rare, () => 2)
        : undefined,
    }),
    child,
  );
}
