/** Tests which nodes the cluster status lists as active for a resource, group or clone. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  asNodeName,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  type ResourceId,
  type ResourceReport,
  unitsOf,
} from "../../../../src/model/mod.ts";
import { buildUnitViews } from "../../../../src/engine/node/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { STOPPED } from "../scheduler/schedule_scenario.ts";

const STARTED: ResourceReport = { ...STOPPED, state: "started" };

/**
 * Returns the active nodes of the group `web`, separated by spaces.
 * @param here the resources on each node. Each value overrides fields in the report of a started
 * resource.
 */
function activeNodesFor(
  clone: readonly string[],
  here: Readonly<Record<string, Readonly<Record<string, Partial<ResourceReport>>>>>,
) {
  const config = clusterConfig({ nodes: 3, groups: ["web: vip nginx"], more: clone });
  const reports = Object.entries(here).map(([node, resources]) =>
    [
      asNodeName(node),
      Object.fromEntries(
        Object.entries(resources).map(([id, changes]) => [id, { ...STARTED, ...changes }]),
      ) as Readonly<Record<ResourceId, ResourceReport>>,
    ] as const
  );
  const [unit] = buildUnitViews({
    nodes: [],
    config,
    units: unitsOf(config),
    overrides: NO_RUNTIME_RESOURCE_OVERRIDES,
    resources: new Map(reports),
    left: new Map(),
    blocked: [],
    placements: [],
  });
  assertEquals(unit?.holder, unit?.holders[0] ?? null);
  return unit?.holders.join(" ");
}

Deno.test("the status lists the addresses of each kind of virtual IP, and of no other resource", () => {
  const resource = {
    own: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24 fd00::9/64" }'],
    ocf: ['agent = "ocf:heartbeat:IPaddr2"', 'params = { ip = "10.0.0.8" }'],
    six: ['agent = "ocf:heartbeat:IPv6addr"', 'params = { ipv6addr = "fd00::7" }'],
    other: ['agent = "ocf:heartbeat:portblock"', 'params = { ip = "10.0.0.8" }'],
  };
  const config = clusterConfig({ nodes: 2, alone: Object.keys(resource), resource });
  const units = buildUnitViews({
    nodes: [],
    config,
    units: unitsOf(config),
    overrides: NO_RUNTIME_RESOURCE_OVERRIDES,
    resources: new Map(),
    left: new Map(),
    blocked: [],
    placements: [],
  });
  assertEquals(
    Object.fromEntries(units.map(({ name, resources }) => [name, resources[0]?.addresses])),
    { own: ["10.0.0.9", "fd00::9"], ocf: ["10.0.0.8"], six: ["fd00::7"], other: undefined },
  );
});

const cloned = (...lines: readonly string[]) => ['[[clone]]\nname = "webs"\nof = "web"', ...lines];

Deno.test("a node counts as a group's active node only if it runs every member and is stopping none of them", () => {
  assertEquals(activeNodesFor([], { n1: { vip: {} }, n2: { vip: {}, nginx: {} } }), "n2");
  assertEquals(activeNodesFor([], { n2: { vip: {}, nginx: { busy: "stop" } } }), "");
});

Deno.test("a node is active for a cloned group only if it runs all members of the same clone instance", () => {
  const both = { vip: {}, nginx: {} };
  assertEquals(activeNodesFor(cloned(), { n1: both, n3: both }), "n1 n3");
  const numbered = { n1: { "vip:0": {}, "nginx:1": {} }, n2: { "vip:2": {}, "nginx:2": {} } };
  assertEquals(activeNodesFor(cloned("unique = true"), numbered), "n2");
});

Deno.test("a node is active for a promotable clone if it is promoted and not being demoted", () => {
  const clone = cloned("promotable = true");
  const promoted = { promoted: true };
  const all = {
    n1: { vip: {}, nginx: {} },
    n2: { vip: promoted, nginx: promoted },
    n3: { vip: promoted, nginx: { promoted: true, busy: "demote" } },
  } as const;
  assertEquals(activeNodesFor(clone, all), "n2");
});
