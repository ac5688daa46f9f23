/**
 * Generates small random CIBs from a seed, with every kind of resource, constraint, option and
 * history.
 */
import { Random } from "../../../src/base/mod.ts";
import { withRandomExtraSettings } from "./random_additions.ts";
import { randomConstraints } from "./random_constraints.ts";
import { randomStatus } from "./random_history.ts";
import { randomResources } from "./random_resources.ts";
import { nvpairs, xmlElement, type XmlTree } from "./tree.ts";

export const PROBABILITY = { rare: 0.06, seldom: 0.15, often: 0.4 } as const;

/** The execution date of every random CIB, in seconds since 1970. */
export const CIB_EXECUTION_DATE = 1_600_000_000;

export const randomCib = (seed: number): XmlTree => withRandomExtraSettings(basicCib(seed), seed);

function basicCib(seed: number): XmlTree {
  const random = new Random(seed);
  const large = random.chance(PROBABILITY.rare);
  const nodes = Array.from(
    { length: large ? random.between(4, 8) : random.between(2, 4) },
    (_, at) => `node${at + 1}`,
  );
  const fencing = random.chance(PROBABILITY.often);
  const utilization = random.chance(PROBABILITY.seldom);
  const resources = randomResources(random, { fencing, utilization, large });
  return xmlElement(
    "cib",
    {
      "validate-with": "pacemaker-3.9",
      crm_feature_set: "3.16.1",
      epoch: 1,
      num_updates: 1,
      admin_epoch: 0,
      "have-quorum": random.chance(0.12) ? 0 : 1,
      "dc-uuid": 1,
      "execution-date": CIB_EXECUTION_DATE,
    },
    xmlElement(
      "configuration",
      {},
      xmlElement("crm_config", {}, options(random, fencing, utilization)),
      xmlElement(
        "nodes",
        {},
        nodes.map((name, at) => randomNode(random, name, at + 1, utilization)),
      ),
      xmlElement("resources", {}, resources),
      xmlElement("constraints", {}, randomConstraints(random, resources, nodes, large)),
      xmlElement(
        "rsc_defaults",
        {},
        nvpairs("meta_attributes", "rsc-options", {
          "resource-stickiness": withProbability(
            random,
            PROBABILITY.seldom,
            () => random.pick([1, 100, 1000]),
          ),
          "migration-threshold": withProbability(
            random,
            PROBABILITY.rare,
            () => random.pick([1, 3]),
          ),
          "target-role": withProbability(random, 0.02, () => "Stopped"),
          "failure-timeout": withProbability(random, 0.03, () => "1h"),
        }),
      ),
      xmlElement(
        "op_defaults",
        {},
        nvpairs("meta_attributes", "op-options", {
          "on-fail": withProbability(random, 0.02, () => random.pick(["block", "stop", "standby"])),
        }),
      ),
    ),
    xmlElement(
      "status",
      {},
      randomStatus(random, resources.filter(({ name }) => name !== "template"), nodes),
    ),
  );
}

/** Returns the result of `make` with probability `odds`, and otherwise undefined. */
export const withProbability = <Value>(
  random: Random,
  odds: number,
  make: () => Value,
): Value | undefined => random.chance(odds) ? make() : undefined;

/**
 * Returns the items in a random order that depends only on the seed. `sort` with a random
 * comparator would not be reproducible.
 */
export function shuffled<Item>(random: Random, items: readonly Item[]): readonly Item[] {
  const left = [...items];
  return items.map(() => left.splice(random.between(0, left.length - 1), 1)[0] as Item);
}

function options(random: Random, fencing: boolean, utilization: boolean): readonly XmlTree[] {
  const rarely = (value: string) => withProbability(random, PROBABILITY.rare, () => value);
  return nvpairs("cluster_property_set", "options", {
    "stonith-enabled": String(fencing),
    "no-quorum-policy": withProbability(
      random,
      PROBABILITY.seldom,
      () => random.pick(["ignore", "freeze", "demote", "stop", "suicide"]),
    ),
    "symmetric-cluster": rarely("false"),
    "stop-all-resources": withProbability(random, 0.02, () => "true"),
    "maintenance-mode": withProbability(random, 0.02, () => "true"),
    "enable-startup-probes": rarely("false"),
    "start-failure-is-fatal": rarely("false"),
    "startup-fencing": rarely("false"),
    "concurrent-fencing": rarely("true"),
    "stop-orphan-resources": rarely("false"),
    "node-health-strategy": withProbability(
      random,
      PROBABILITY.rare,
      () => random.pick(["only-green", "migrate-on-red", "progressive"]),
    ),
    "node-health-base": withProbability(random, 0.03, () => random.pick([10, -10])),
    "node-health-yellow": withProbability(random, 0.03, () => "-10"),
    "stonith-action": rarely("off"),
    "priority-fencing-delay": withProbability(random, 0.03, () => "10s"),
    "stop-orphan-actions": withProbability(random, 0.03, () => "false"),
    "remove-after-stop": withProbability(random, 0.02, () => "true"),
    "placement-strategy": utilization
      ? random.pick(["utilization", "minimal", "balanced"])
      : undefined,
  });
}

const randomNode = (random: Random, uname: string, id: number, utilization: boolean): XmlTree =>
  xmlElement(
    "node",
    { id, uname },
    nvpairs("instance_attributes", `node-${id}`, {
      standby: withProbability(random, PROBABILITY.rare, () => "on"),
      maintenance: withProbability(random, 0.03, () => "true"),
      weight: withProbability(
        random,
        PROBABILITY.seldom,
        () => random.pick([5, 10, 200, "-INFINITY"]),
      ),
      rack: withProbability(random, PROBABILITY.often, () => random.pick(["a", "b"])),
      "#health-disk": withProbability(
        random,
        PROBABILITY.rare,
        () => random.pick(["red", "yellow", "green"]),
      ),
    }),
    utilization
      ? nvpairs("utilization", `node-${id}-utilization`, { cpu: random.between(1, 6) })
      : [],
  );
