/**
 * Generates the fault schedule of a simulation run: closely spaced faults from a random subset of
 * the fault categories.
 */
import {
  type FailureScenarioKind as PromisedFault,
  guaranteesOfWaiting,
} from "../../../src/config/mod.ts";
import type { Random } from "../../../src/base/mod.ts";
import { type ClusterConfig, type Millis, type NodeName, unitsOf } from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../src/engine/node/mod.ts";
import { SITE_ATTRIBUTE_VALUES } from "./mixture.ts";
import type { Fault, NetworkPath, ScheduledFault } from "../faults/fault.ts";
import { FENCE_BEHAVIOURS } from "../cluster/fence_devices.ts";

/** The fault categories. Each run enables a random subset (swarm testing). */
const FAULT_CATEGORIES = [
  "crashes",
  "cuts",
  "stalls",
  "kills",
  "agents",
  "stops",
  "wishes",
] as const;
type FaultCategory = typeof FAULT_CATEGORIES[number];

/** The probability that a run enables each category. */
const CATEGORY_PROBABILITY: Readonly<Record<FaultCategory, number>> = {
  crashes: 0.7,
  cuts: 0.6,
  stalls: 0.35,
  kills: 0.4,
  agents: 0.5,
  stops: 0.2,
  wishes: 0.5,
};

/**
 * For each fault category, the failure scenarios that it can produce. Most simulation runs inject a
 * category only if the configuration guarantees no split brain in all of these scenarios.
 */
const REQUIRED_GUARANTEES: Readonly<Record<FaultCategory, readonly PromisedFault[]>> = {
  crashes: ["crash"],
  cuts: ["cut", "powerUp"],
  stalls: ["hang", "vmPause"],
  kills: [],
  agents: [],
  stops: ["stopFails", "slowStop"],
  wishes: [],
};

export function generateFaultSchedule(
  random: Random,
  config: ClusterConfig,
  limit: number,
): readonly ScheduledFault[] {
  const guaranteed = new Set(
    guaranteesOfWaiting(config).filter(({ atMostOne }) => atMostOne).map(({ fault }) => fault),
  );
  const careful = random.chance(0.7);
  const isFair = (fault: PromisedFault) => !careful || guaranteed.has(fault);
  const categories = FAULT_CATEGORIES.filter((category) =>
    random.chance(CATEGORY_PROBABILITY[category]) && REQUIRED_GUARANTEES[category].every(isFair)
  );
  const draw = new FaultGenerator(random, config, isFair);
  const spacing = config.deadtime * random.pick([0.3, 1, 1, 3]);
  const scheduled: ScheduledFault[] = [];
  let at = config.deadtime * 2;
  for (let count = random.between(3, limit); count > 0; count -= 1) {
    at += Math.round(spacing * random.next() * 2);
    const trouble = random.chance(0.25) || categories.length === 0 ? null : random.pick(categories);
    const fault = draw.faultOf(trouble);
    if (fault !== null) scheduled.push({ at, fault });
  }
  // Sometimes add a standby or maintenance request with a time limit. Its random values are drawn
  // last, so that they do not change the other faults that a seed generates.
  if (!random.chance(0.1)) return scheduled;
  const [asked, node] = [random.pick(config.nodes).name, random.pick(config.nodes).name];
  const lasts = Math.round(spacing * random.between(1, 5));
  const kind = random.pick(["standby", "maintenance"] as const);
  const limited: ScheduledFault = {
    at: random.between(config.deadtime * 2, at),
    fault: { kind: "ask", node: asked, request: { kind, node, on: true, lasts } },
  };
  return [...scheduled, limited].toSorted((one, other) => one.at - other.at);
}

class FaultGenerator {
  constructor(
    private readonly random: Random,
    private readonly config: ClusterConfig,
    private readonly isFair: (fault: PromisedFault) => boolean,
  ) {}

  /**
   * Returns a random fault of this category. A null category selects the faults that cannot cause a
   * split brain. These affect a device, a host or a service.
   */
  faultOf(category: FaultCategory | null): Fault | null {
    switch (category) {
      case null:
        return this.#externalFault();
      case "crashes":
        return { kind: "crash", node: this.#node, for: this.#span(4) };
      case "cuts":
        return { kind: "cut", ways: this.#partitionPaths(), for: this.#span(4) };
      case "stalls":
        return this.#stall();
      case "kills":
        return this.#kill();
      case "agents":
        return this.#agent(["start", "monitor", "promote"]);
      case "stops":
        return this.#agent(["stop", "stop", "demote"]);
      case "wishes":
        return { kind: "ask", node: this.#node, request: this.#request() };
    }
  }

  get #node(): NodeName {
    return this.random.pick(this.config.nodes).name;
  }

  /** Returns a random duration, often close to deadtime. */
  #span(limit: number): Millis {
    const { random, config: { deadtime } } = this;
    return Math.round(deadtime * (0.3 + random.next()) * random.pick([0.2, 1, 2, limit]));
  }

  #externalFault(): Fault | null {
    const { random, config } = this;
    const { arbiter, fencing: { devices }, pings } = config;
    const device = devices.length === 0 ? null : random.pick(devices).name;
    const roll = random.next();
    if (device !== null && roll < 0.4) {
      return random.chance(0.7)
        ? { kind: "device", device, behaviour: random.pick(FENCE_BEHAVIOURS), for: this.#span(8) }
        : { kind: "deviceCut", device, node: this.#node, for: this.#span(8) };
    }
    if (arbiter !== null && roll < 0.7) return this.#arbiter();
    if (pings.length > 0 && roll < 0.8) {
      const nodes = config.nodes.map(({ name }) => name).filter(() => random.chance(0.6));
      return { kind: "pingLost", ping: random.pick(pings).name, nodes, for: this.#span(12) };
    }
    if (device !== null && roll < 0.85) return { kind: "confirm", node: this.#node };
    if (roll < 0.88) return { kind: "disk", node: this.#node, for: this.#span(8) };
    if (roll < 0.9) return { kind: "jump", node: this.#node, by: this.#span(8) };
    if (roll < 0.95) return { kind: "leave", node: this.#node, for: this.#span(4) };
    return { kind: "die", node: this.#node, nth: random.between(0, 20) };
  }

  #arbiter(): Fault {
    const { random } = this;
    if (random.chance(0.1)) return { kind: "arbiterForgets" };
    return random.chance(0.5)
      ? { kind: "arbiterDown", for: this.#span(8) }
      : { kind: "arbiterCut", node: this.#node, for: this.#span(8) };
  }

  #stall(): Fault {
    const { random } = this;
    const [node, length] = [this.#node, this.#span(4)];
    if (random.chance(0.5)) return { kind: "stop", node, for: length };
    return { kind: "freeze", node, clock: random.pick(["stands", "goes on"]), for: length };
  }

  /** Kills a daemon. It usually restarts promptly, as under systemd. */
  #kill(): Fault {
    const { random, config: { deadtime } } = this;
    const short = Math.round(random.next() * deadtime / 4);
    const long = this.isFair("hang") && random.chance(0.2);
    return { kind: "kill", node: this.#node, for: long ? this.#span(4) : short };
  }

  #agent(actions: readonly ("start" | "monitor" | "promote" | "stop" | "demote")[]): Fault {
    const { random, config } = this;
    return {
      kind: "mishap",
      node: this.#node,
      action: random.pick(actions),
      resource: random.pick(config.resources).id,
      how: random.pick(["fails", "fails", "hangs", "hangs", "lies"]),
      for: this.#span(8),
    };
  }

  #partitionPaths(): readonly NetworkPath[] {
    const { random } = this;
    const names = this.config.nodes.map(({ name }) => name);
    const mayBeOneWay = this.isFair("oneWayCut");
    if (mayBeOneWay && random.chance(0.15)) {
      return pathsBetween(names, names).filter(() => random.chance(0.35));
    }
    const side = random.chance(0.3) ? [random.pick(names)] : names.filter(() => random.chance(0.5));
    const others = names.filter((name) => !side.includes(name));
    const oneWay = mayBeOneWay && random.chance(0.3);
    return [...pathsBetween(side, others), ...oneWay ? [] : pathsBetween(others, side)];
  }

  #request(): AdminOrAgentRequest {
    const { random, config } = this;
    const node = this.#node;
    const { name } = random.pick(unitsOf(config));
    const on = random.chance(0.4);
    return random.pick<AdminOrAgentRequest>([
      { kind: "standby", node, on },
      { kind: "standby", node, on: false },
      { kind: "move", unit: name, to: node },
      { kind: "move", unit: name, to: null },
      { kind: "cleanup", resource: null, node: null },
      {
        kind: "attribute",
        node,
        name: "site",
        value: random.pick(SITE_ATTRIBUTE_VALUES),
        scope: "forever",
      },
      { kind: "target", name, role: on ? "started" : "stopped" },
      { kind: "restart", name },
      { kind: "manage", name, on: !on },
      { kind: "maintenance", node: null, on },
      { kind: "maintenance", node, on },
      { kind: "fence", node, action: "reboot" },
    ]);
  }
}

const pathsBetween = (
  here: readonly NodeName[],
  there: readonly NodeName[],
): readonly NetworkPath[] =>
  here.flatMap((from) => there.filter((to) => to !== from).map((to) => ({ from, to })));
