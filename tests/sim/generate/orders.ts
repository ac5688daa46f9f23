/**
 * Generates simulations that test the order in which resources stop. The nodes repeatedly lose
 * quorum. A simulated stop fails if a dependent resource is still running.
 */
import { Random } from "../../../src/base/mod.ts";
import { parseConfigLines } from "./config.ts";
import { generateFocusedRun } from "./focused.ts";
import { clusterTable, LINK_TOML } from "./shape.ts";
import { slowestStopFor } from "./stop_time.ts";
import type { RunSpec } from "./run_spec.ts";

type Kind = "resource" | "group" | "clone" | "promotable";

interface Layer {
  readonly name: string;
  readonly kind: Kind;
  readonly members: readonly string[];
}

/**
 * Generates a run whose resources form a stack, in which each layer depends on all layers below it.
 * Only adjacent layers have an order constraint.
 */
export function generateStopOrderRun(seed: number): RunSpec {
  const spec = generateFocusedRun(seed, "cuts");
  const { nodes, keepalive, deadtime } = spec.config;
  const random = new Random(seed).fork();
  const layers = Array.from({ length: random.between(2, 4) }, (_, at) => drawLayer(random, at));
  const config = parseConfigLines([
    ...clusterTable({ nodes: 3, units: layers.length, keepalive, deadtime, failback: false }),
    `no_quorum = "${random.pick(["stop", "stop", "demote"])}"`,
    ...nodes.map(({ name }) => `[[node]]\nname = "${name}"`),
    LINK_TOML,
    ...layers.flatMap(tablesOf),
    ...layers.slice(1).flatMap((upper, at) => drawConstraints(random, layers[at]!, upper)),
  ]);
  const stack = layers.flatMap(({ members }) => members);
  const dependents = Object.fromEntries(stack.map((id, at) => [id, stack.slice(at + 1)]));
  const slowestStop = slowestStopFor(config, spec.agentProfile.slowestStop);
  const agentProfile = { ...spec.agentProfile, slowestStop, scores: [5, 10], dependents };
  return { ...spec, load: "orders", config, agentProfile };
}

function drawLayer(random: Random, at: number): Layer {
  const cloned = at === 0 ? ["clone", "promotable"] as const : [];
  const kind = random.pick<Kind>(["resource", "group", ...cloned]);
  const members = kind === "group" ? [`r${at}`, `s${at}`] : [`r${at}`];
  return { name: kind === "resource" ? `r${at}` : `u${at}`, kind, members };
}

function tablesOf({ name, kind, members }: Layer): readonly string[] {
  const resources = members.map((id) => `[[resource]]\nname = "${id}"\nagent = "ocf:sim:${id}"`);
  if (kind === "resource") return resources;
  const parent = kind === "group"
    ? `[[group]]\nname = "${name}"\nmembers = ${JSON.stringify(members)}`
    : `[[clone]]\nname = "${name}"\nof = "${members[0]}"\npromotable = ${kind === "promotable"}`;
  return [parent, ...resources];
}

function drawConstraints(random: Random, lower: Layer, upper: Layer): readonly string[] {
  const [action, role] = lower.kind === "promotable" ? ["promote", ":promoted"] : ["start", ""];
  return [
    `[[colocation]]\nresource = "${upper.name}"\nwith = "${lower.name}${role}"`,
    "[[order]]",
    random.chance(0.5)
      ? `first = "${lower.name}:${action}"\nthen = "${upper.name}:start"`
      : `sets = [{ resources = ["${lower.name}"], action = "${action}" }, ["${upper.name}"]]`,
  ];
}
