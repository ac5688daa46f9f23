/**
 * Adds shutdown locks, restart types, node health and containers to a random CIB. They use a
 * separate random stream, so the rest of each seed's CIB is unaffected.
 */
import { Random } from "../../../src/base/mod.ts";
import { CIB_EXECUTION_DATE, withProbability } from "./random_cib.ts";
import { nvpairs, walkXmlTree, type XmlTree } from "./tree.ts";

export function withRandomExtraSettings(cib: XmlTree, seed: number): XmlTree {
  const random = new Random(seed + 1_000_000_007);
  if (random.chance(0.5)) return cib;
  const locks = random.chance(0.4);
  const restarts = random.chance(0.4);
  const health = random.chance(0.3);
  const inside = random.chance(0.2) ? containersIn(random, cib) : new Map<string, string>();
  const change = (element: XmlTree): XmlTree => {
    const children = element.children.map(change);
    const { name, attributes } = element;
    const changed = { ...element, children };
    switch (name) {
      case "crm_config":
        return {
          ...changed,
          children: [
            ...children,
            ...(locks ? lockOptions(random) : []),
            ...(health ? healthOptions(random) : []),
          ],
        };
      case "primitive":
      case "group":
      case "clone": {
        const meta = nvpairs("meta_attributes", `${attributes["id"]}-more`, {
          "restart-type": restarts
            ? withProbability(random, 0.5, () => random.pick(["restart", "restart", "ignore"]))
            : undefined,
          container: inside.get(attributes["id"] ?? ""),
        });
        return { ...changed, children: [...meta, ...children] };
      }
      case "op":
        return inside.size === 0 || random.chance(0.5)
          ? changed
          : { ...changed, attributes: { ...attributes, "on-fail": "restart-container" } };
      case "node": {
        const set = nvpairs("instance_attributes", `${attributes["id"]}-health`, {
          "#health-cpu": withProbability(
            random,
            0.4,
            () => random.pick(["red", "yellow", "green", "-5", "7"]),
          ),
        });
        return health ? { ...changed, children: [...children, ...set] } : changed;
      }
      case "lrm_resource": {
        if (!locks || random.chance(0.7)) return changed;
        const since = String(CIB_EXECUTION_DATE - random.pick([5, 60, 7200]));
        return { ...changed, attributes: { ...attributes, "shutdown-lock": since } };
      }
      default:
        return changed;
    }
  };
  return change(cib);
}

/**
 * Randomly picks values for the `container` meta attribute of some top-level primitives. Returns a
 * map from each such primitive's id to its container's id. The container is a primitive that
 * appears earlier in the CIB.
 */
function containersIn(random: Random, cib: XmlTree): Map<string, string> {
  const resources = [...walkXmlTree(cib)].find(({ name }) => name === "resources")?.children ?? [];
  const ids = resources.flatMap(({ name, attributes: { id = "" } }) =>
    name === "primitive" ? id : []
  );
  return new Map(
    ids.flatMap((id, at) =>
      at === 0 || random.chance(0.4) ? [] : [[id, random.pick(ids.slice(0, at))] as const]
    ),
  );
}

const lockOptions = (random: Random): readonly XmlTree[] =>
  nvpairs("cluster_property_set", "lock", {
    "shutdown-lock": "true",
    "shutdown-lock-limit": withProbability(random, 0.5, () => random.pick(["30s", "1h"])),
  });

const healthOptions = (random: Random): readonly XmlTree[] =>
  nvpairs("cluster_property_set", "health", {
    "node-health-strategy": random.pick(["only-green", "migrate-on-red", "progressive", "custom"]),
    "node-health-base": withProbability(random, 0.4, () => random.pick([10, -10])),
    "node-health-green": withProbability(random, 0.3, () => random.pick([10, "INFINITY"])),
    "node-health-yellow": withProbability(random, 0.4, () => random.pick([-10, 5])),
    "node-health-red": withProbability(random, 0.3, () => random.pick([-100, 0])),
  });
