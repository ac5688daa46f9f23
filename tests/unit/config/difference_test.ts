import "../../support/pure.ts";
import { assert, assertEquals, equal } from "@std/assert";
import fc from "fast-check";
import {
  changedQuorumTomlKeys,
  type ConfigDifference,
  diffConfigs,
} from "../../../src/config/mod.ts";
import { type ClusterConfig, QUORUM_CONFIG_KEYS } from "../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape, nodes } from "../../support/cluster_config.ts";
import { fuzzRuns } from "../../support/fuzz.ts";
import { arbitraryConfig } from "./arbitrary_config.ts";

const BASE: ClusterShape = { nodes: 3, groups: ["web: vip nginx"] };

const change = (more: Partial<ClusterShape>, base: ClusterShape = BASE): ConfigDifference =>
  diffConfigs(clusterConfig(base), clusterConfig({ ...base, ...more }));

const ETCD = (more: string) =>
  `[arbiter]\nkind = "etcd"\nendpoints = ["http://10.9.0.1:2379"]\n${more}`;

Deno.test("if votes, witnesses, links, the quorum policy or the arbiter change, diffConfigs requires all nodes to apply the change together", () => {
  const both = change(
    {
      node: { n1: ["votes = 3"], n3: ["witness = true"] },
      interfaces: ["eth0", "eth1"],
      cluster: ["wait_for_all = true", 'no_quorum = "freeze"'],
      more: [ETCD("")],
    },
    { ...BASE, needsProof: true },
  );
  assertEquals(both.together, [
    "votes of n1 1 -> 3",
    "n3 becomes a witness",
    "link bcast:eth1 is added",
    "[arbiter] is added",
    "wait_for_all false -> true",
    'no_quorum "stop" -> "freeze"',
  ]);
  assertEquals([both.problem, both.atOnce, [...both.redefined]], [null, [], []]);
});

Deno.test("diffConfigs lists added and removed nodes, and reports a changed node order", () => {
  assertEquals(change({ nodes: 4 }).added, nodes(4).slice(3));
  assertEquals(change({ nodes: 2 }).removed, nodes(3).slice(2));
  const config = clusterConfig(BASE);
  const turned = { ...config, nodes: config.nodes.toReversed() };
  assertEquals(diffConfigs(config, turned).together, ["node order"]);
  assertEquals(change({ nodes: 4 }).together, []);
});

Deno.test("if options, groups, attributes, monitors or the arbiter's timeout change, diffConfigs lets each node apply the change independently", () => {
  const { together, atOnce } = change(
    {
      groups: ["web: vip", "db: nginx"],
      cluster: ["batch_limit = 3"],
      node: { n2: ['attributes = { rack = "a" }'] },
      resource: { vip: ['agent = "ocf:heartbeat:Dummy"', 'monitor = "7s"'] },
      more: [ETCD('timeout = "300ms"')],
    },
    { ...BASE, more: [ETCD("")] },
  );
  assertEquals(together, []);
  assertEquals(atOnce, [
    "batch_limit",
    "group web: members",
    "group db is added",
    "[arbiter]: timeout",
    "node n2: attributes",
    "resource vip: monitors",
  ]);
});

Deno.test("diffConfigs reports a resource as redefined if its agent or parameter values change, but ignores the parameters' order", () => {
  const params = (text: string): Partial<ClusterShape> => ({
    resource: { vip: ['agent = "ocf:heartbeat:Dummy"', `params = { ${text} }`] },
  });
  const base = { ...BASE, ...params('a = "1", b = "2"') };
  assertEquals([...change(params('b = "2", a = "1"'), base).redefined], []);
  assertEquals([...change(params('a = "1"'), base).redefined], ["vip"]);
  const agent = { resource: { vip: ['agent = "lsb:vip"', 'params = { a = "1", b = "2" }'] } };
  assertEquals(change(agent, base).redefined.size, 1);
});

Deno.test("if fencing is removed, diffConfigs reports weaker guarantees for hangs, VM pauses, and failed or slow stops", () => {
  const fenced = { ...BASE, more: ['[[fence]]\nname = "ipmi"\nagent = "fence_ipmilan"'] };
  const lost = change({ more: [] }, fenced).weaker.map(({ after }) => after.fault);
  assertEquals(lost, ["hang", "vmPause", "stopFails", "slowStop"]);
  const gained = change({ more: fenced.more }).weaker;
  assert(gained.every(({ before, after }) => before.provided === null && after.provided !== null));
  assertEquals(change({ cluster: ["auto_failback = true"] }).weaker, []);
});

Deno.test("if fencing is added to a two-node cluster, diffConfigs reports a weaker guarantee only for a node crash", () => {
  const more = ['[[fence]]\nname = "ipmi"\nagent = "fence_ipmilan"'];
  const { weaker } = change({ more }, { ...BASE, nodes: 2 });
  assertEquals(weaker.map(({ after }) => after.fault), ["crash"]);
});

Deno.test("adding a third node to a two-node cluster weakens no guarantee", () => {
  assertEquals(change({ nodes: 3 }, { ...BASE, nodes: 2 }).weaker, []);
});

Deno.test("diffConfigs requires all nodes to apply a change together if, and only if, it affects the quorum configuration", async () => {
  const isSilent = ({ problem, added, removed, together }: ConfigDifference) =>
    problem === null && [...added, ...removed, ...together].length === 0;
  await fc.assert(
    fc.property(arbitraryConfig, arbitraryConfig, (one, other) => {
      for (const key of Object.keys(one) as (keyof ClusterConfig)[]) {
        const mixed: ClusterConfig = { ...one, [key]: other[key] };
        const difference = diffConfigs(one, mixed);
        const { atOnce, redefined } = difference;
        assertEquals(isSilent(difference), changedQuorumTomlKeys(one, mixed).length === 0, key);
        const isShared = QUORUM_CONFIG_KEYS.some((term) => term === key);
        if (isShared && key !== "nodes" && key !== "arbiter") assertEquals(atOnce, []);
        if (key !== "resources") assertEquals(redefined.size, 0);
      }
      const none = diffConfigs(one, one);
      assertEquals([none.atOnce, [...none.redefined], none.weaker], [[], [], []]);
    }),
    fuzzRuns(100),
  );
});

Deno.test("diffConfigs shows the old value of a newly set key as unset", () => {
  const base = { ...BASE, cluster: ["auto_failback = true"] };
  const { atOnce } = change({ cluster: [...base.cluster, 'failback_delay = "30s"'] }, base);
  assertEquals(atOnce, ["failback_delay unset -> 30s"]);
});

Deno.test("diffConfigs names a constraint that is added or changed", () => {
  const location = (score: number): Partial<ClusterShape> => ({
    more: [`[[location]]\nname = "near"\nresource = "web"\nnode = "n1"\nscore = ${score}`],
  });
  assertEquals(change(location(5)).atOnce, ["location near is added"]);
  assertEquals(change(location(6), { ...BASE, ...location(5) }).atOnce, ["location near: score"]);
});

/**
 * Yields copies of `value` that each differ from it in one place. Either one part is replaced by
 * the same part of `other`, or one list is reversed.
 */
function* variantsOf(value: unknown, other: unknown): Iterable<unknown> {
  if (other !== undefined && !equal(value, other)) yield other;
  if (typeof value !== "object" || value === null) return;
  if (Array.isArray(value) && !equal(value, value.toReversed())) {
    yield value.toReversed();
  }
  for (const [key, item] of Object.entries(value)) {
    // Skip `kind` and `class`: they discriminate a union type, so changing only them would give an
    // invalid object.
    if (key === "kind" || key === "class") continue;
    for (const variant of variantsOf(item, Object(other)[key])) {
      yield Array.isArray(value) ? value.with(Number(key), variant) : { ...value, [key]: variant };
    }
  }
}

Deno.test("diffConfigs reports at least one change for any two different configurations", async () => {
  await fc.assert(
    fc.property(arbitraryConfig, arbitraryConfig, (one, other) => {
      for (const variant of variantsOf(one, other)) {
        const { problem, added, removed, together, atOnce } = diffConfigs(
          one,
          variant as ClusterConfig,
        );
        const lines = [problem ?? [], added, removed, together, atOnce].flat();
        if (lines.length === 0) assertEquals(variant, one);
      }
    }),
    fuzzRuns(5),
  );
});
