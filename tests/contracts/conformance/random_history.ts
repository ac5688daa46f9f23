/** Generates the status section of a random CIB: node states and resource histories. */
import type { Random } from "../../../src/base/mod.ts";
import { CIB_EXECUTION_DATE, PROBABILITY, shuffled } from "./random_cib.ts";
import { randomTicketState } from "./random_constraints.ts";
import {
  type CibInstance,
  type HistoryKind,
  randomFailCounts,
  randomOperationHistory,
} from "./random_operations.ts";
import { nvpairs, walkXmlTree, xmlElement, type XmlTree } from "./tree.ts";

/**
 * Maps each resource instance's name to the kind of operation history that is generated for it on
 * one node.
 */
type HistoryKinds = Map<string, HistoryKind>;

export function randomStatus(
  random: Random,
  resources: readonly XmlTree[],
  nodes: readonly string[],
): readonly XmlTree[] {
  const cold = random.chance(PROBABILITY.seldom);
  const placed = nodes.map((): HistoryKinds => new Map());
  const instances = resources.map((resource) => instancesOf(random, resource, nodes.length));
  if (!cold) {
    for (const tops of instances) place(random, tops, placed);
  }
  const all = instances.flat(2);
  const states = nodes.flatMap((name, at) =>
    random.chance(0.02)
      ? []
      : [nodeState(random, nodes, name, at + 1, all, placed[at] as HistoryKinds)]
  );
  const tickets = randomTicketState(random);
  return tickets.length === 0 ? states : [...states, xmlElement("tickets", {}, tickets)];
}

/**
 * Returns one list of primitives per instance of the resource. The primitives in a list, such as
 * the members of a group, run on the same node.
 */
function instancesOf(
  random: Random,
  resource: XmlTree,
  nodes: number,
): readonly (readonly CibInstance[])[] {
  const options = new Map(
    [...walkXmlTree(resource)].filter(({ name }) => name === "nvpair")
      .map(({ attributes }) => [attributes["name"], attributes["value"]]),
  );
  const primitives = [...walkXmlTree(resource)].filter(({ name }) => name === "primitive");
  const promotable = options.get("promotable") === "true";
  const named = (suffix: string) =>
    primitives.map((primitive) => ({
      name: `${primitive.attributes["id"]}${suffix}`,
      primitive,
      promotable,
      cloned: resource.name === "clone",
    }));
  if (resource.name !== "clone") return [named("")];
  const count = Math.min(Number(options.get("clone-max") ?? nodes), nodes);
  // Old Pacemaker versions added instance numbers (`:0`) to the history of every clone. Imitate
  // that in 5% of cases. Skip clones with allow-migrate, because those versions did not migrate
  // clones.
  const old = random.chance(0.05) && options.get("allow-migrate") !== "true";
  const numbered = old || options.get("globally-unique") === "true";
  return Array.from({ length: count }, (_, at) => named(numbered ? `:${at}` : ""));
}

/** A resource that has a history but is no longer configured. */
const ORPHAN: CibInstance = {
  name: "ghost",
  primitive: xmlElement("primitive", { id: "ghost" }),
  promotable: false,
  cloned: false,
};

const orphanHistory = (random: Random): HistoryKind => random.chance(0.7) ? "started" : "stopped";

function place(
  random: Random,
  tops: readonly (readonly CibInstance[])[],
  placed: readonly HistoryKinds[],
): void {
  const turns = shuffled(random, placed.map((_, at) => at));
  for (const [at, members] of tops.entries()) {
    const home = turns[at % turns.length] as number;
    const running = random.chance(0.75);
    for (const { name, promotable, cloned } of members) {
      const historyKind = activeHistory(random, promotable, cloned, at === 0);
      for (const [node, historyKinds] of placed.entries()) {
        const here = node === home && running;
        if (!here && historyKinds.has(name)) continue;
        if (random.chance(0.1) && !here) continue;
        historyKinds.set(name, here ? historyKind : idleHistory(random));
      }
      if (historyKind === "leaving" && running) {
        placed[(home + 1) % placed.length]?.set(name, random.pick(["arrivalFailed", "arrived"]));
      }
    }
  }
}

function activeHistory(
  random: Random,
  promotable: boolean,
  cloned: boolean,
  first: boolean,
): HistoryKind {
  if (random.chance(0.1)) return random.pick(["failed", "failed", "startFailed", "stopFailed"]);
  if (random.chance(0.05)) {
    return random.pick(["starting", "stopping", "monitoring", "degraded", "timedOut"]);
  }
  if (random.chance(0.02)) return random.pick(["failedOften", "found"]);
  if (!cloned && random.chance(0.04)) {
    return random.pick(["leaving", "leaving", "arrived", "departureFailed"]);
  }
  if (!promotable) return "started";
  if (random.chance(0.08)) {
    return random.pick([
      "promoteFailed",
      "demoteFailed",
      "promotedFailed",
      "promoting",
      "demoted",
      "foundPromoted",
    ]);
  }
  return first && random.chance(0.8) ? "promoted" : "started";
}

function idleHistory(random: Random): HistoryKind {
  if (random.chance(0.1)) return "stoppedAfterAll";
  if (random.chance(0.94)) return "stopped";
  return random.pick([
    "started",
    "startFailed",
    "notInstalled",
    "notConfigured",
    "looking",
    "found",
  ]);
}

function nodeState(
  random: Random,
  nodes: readonly string[],
  uname: string,
  id: number,
  instances: readonly CibInstance[],
  historyKinds: HistoryKinds,
): XmlTree {
  const state = random.chance(0.84) ? "online" : random.pick(STATES);
  const elsewhere = nodes.find((name) => name !== uname) ?? uname;
  const seen = new Set<string>();
  const histories = instances.flatMap((instance) => {
    const historyKind = historyKinds.get(instance.name);
    if (historyKind === undefined || seen.has(instance.name)) return [];
    seen.add(instance.name);
    return [randomOperationHistory(random, instance, historyKind, uname, elsewhere)];
  });
  if (random.chance(0.03)) {
    histories.push(randomOperationHistory(random, ORPHAN, orphanHistory(random), uname, elsewhere));
  }
  const scored = instances.filter(({ promotable }) => promotable && random.chance(0.6));
  const transient = nvpairs("instance_attributes", `status-${id}`, {
    shutdown: state === "shutdown" ? CIB_EXECUTION_DATE - 5 : undefined,
    terminate: random.chance(0.01) ? "true" : undefined,
    standby: random.chance(0.02) ? "on" : undefined,
    ...Object.fromEntries(
      [...historyKinds].flatMap(([name, historyKind]) =>
        randomFailCounts(random, name, historyKind)
      ),
    ),
    ...Object.fromEntries(
      scored.map(({ name }) => [`master-${name}`, random.pick([1, 5, 10, 100, -1, "INFINITY"])]),
    ),
  });
  return xmlElement(
    "node_state",
    { id, uname, ...membership(state) },
    xmlElement(
      "lrm",
      { id },
      xmlElement("lrm_resources", {}, state === "offline" ? [] : histories),
    ),
    transient.length === 0 ? [] : [xmlElement("transient_attributes", { id }, transient)],
  );
}

const STATES = [
  "offline",
  "offline",
  "unclean",
  "pending",
  "shutdown",
  "shutdown",
  "halfDown",
  "joining",
] as const;

function membership(state: (typeof STATES)[number] | "online") {
  switch (state) {
    case "online":
    case "shutdown":
      return { in_ccm: "true", crmd: "online", join: "member", expected: "member" };
    case "offline":
      return { in_ccm: "false", crmd: "offline", join: "down", expected: "down" };
    case "unclean":
      return { in_ccm: "false", crmd: "offline", join: "down", expected: "member" };
    case "pending":
      return { in_ccm: "true", crmd: "online", join: "pending", expected: "down" };
    case "halfDown":
      return { in_ccm: "true", crmd: "offline", join: "down", expected: "member" };
    case "joining":
      return { in_ccm: "true", crmd: "offline", join: "down", expected: "down" };
  }
}
