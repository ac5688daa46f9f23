/** Tests which node hb chooses and retries, for groups, clones and replicas. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asUnitName, type NodeName } from "../../../../src/model/mod.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { submitRequest } from "../../cli/simulated_cluster.ts";
import { MINUTE, n1, n2, n3, ServiceRig } from "./service_rig.ts";

const DUMMY = 'agent = "ocf:heartbeat:Dummy"';
const resource = {
  vip: ['agent = "hb:vip"', 'params = { address = "192.0.2.9/24", interface = "eth1" }'],
  app: [DUMMY, 'check = { http = "http://127.0.0.1/", interval = "1s" }'],
};
const WEB = { nodes: 2, groups: ["web: vip app prefer n1"], resource };

const set = (rig: ServiceRig, node: NodeName, name: string, value: string | null) =>
  rig.sendRequest(node, { kind: "attribute", node, scope: "reboot", name, value });

/** Lets the listed operations fail, such as `start app n1`. */
function failing(rig: ServiceRig, ...operations: string[]) {
  rig.agent = (node, { action, resource }) =>
    operations.includes(`${action} ${resource.id} ${node}`)
      ? { kind: "exited", status: 1, output: "", notes: [] }
      : null;
  return rig;
}

const FAULTS = {
  "a failed check": (rig: ServiceRig, nodes: NodeName[]) => {
    rig.check = (node) =>
      nodes.includes(node) ? { verdict: "failed", cause: "status", detail: "502" } : null;
  },
  "a lost carrier": (rig: ServiceRig, nodes: NodeName[]) =>
    nodes.forEach((node) => set(rig, node, "cable-vip", "out")),
  "a lost default route": (rig: ServiceRig, nodes: NodeName[]) =>
    nodes.forEach((node) => set(rig, node, "route-vip", "out")),
};
const PREFERENCES = {
  "prefer": {},
  "an infinite location": {
    more: ['[[location]]\nresource = "web"\nnode = "n1"\nscore = "INFINITY"'],
  },
  "infinite stickiness": {
    cluster: ["auto_failback = true"],
    defaults: ['stickiness = "INFINITY"'],
  },
};

for (const [fault, inject] of Object.entries(FAULTS)) {
  for (const [preference, shape] of Object.entries(PREFERENCES)) {
    Deno.test(`${fault} moves a group despite ${preference}, and stops nothing if all nodes have it`, () => {
      const rig = new ServiceRig({ ...WEB, ...shape }).boot();
      inject(rig, [n1]);
      rig.during(10_000);
      assertEquals(rig.runsOn(n2), ["vip", "app"]);
      inject(rig, [n1, n2]);
      rig.during(15_000);
      assertEquals([rig.during(10_000), rig.nodesRunning("app").length], [[], 1]);
    });
  }

  Deno.test(`${fault} moves the primary to the best replica, but never to an excluded one`, () => {
    for (const [scores, expected] of [[[100, 1, 10], n3], [[100, -1000, -1], n1]] as const) {
      const rig = replicated(scores).boot();
      inject(rig, [n1]);
      const promotions = roleChanges(rig.during(20_000));
      assertEquals(promotions, expected === n1 ? [] : ["demote db n1", "promote db n3"]);
      assertEquals(rig.nodesRunning("app"), [expected]);
    }
  });
}

/** A group on a primary. Each agent sets its node's score when it starts. */
function replicated(scores: readonly (number | null)[], shape: Partial<ClusterShape> = {}) {
  const rig = new ServiceRig({
    nodes: scores.length,
    groups: ["web: vip app"],
    alone: ["db"],
    resource,
    ...shape,
    more: [
      '[[clone]]\nname = "data"\nof = "db"\npromotable = true',
      '[[colocation]]\nresource = "web"\nwith = "data:promoted"',
      '[[order]]\nfirst = "data:promote"\nthen = "web:start"',
      ...shape.more ?? [],
    ],
  });
  rig.names.forEach((name, at) => {
    rig.host(name).scoreAfter = ({ action, resource }) =>
      action === "start" && resource.id === "db" ? scores[at]?.toString() ?? null : null;
  });
  return rig;
}

const roleChanges = (actions: readonly string[]) => actions.filter((one) => /mote /.test(one));
const MOVE = { kind: "move", unit: asUnitName("data"), to: n2 } as const;

Deno.test("a past check failure only breaks a tie between promotion scores", () => {
  for (const [score, expected] of [[1, n1], [100, n3]] as const) {
    const rig = replicated([100, 10, 1]).boot();
    FAULTS["a failed check"](rig, [n1]);
    rig.during(10_000);
    FAULTS["a failed check"](rig, []);
    set(rig, n2, "master-db", "1000");
    set(rig, n3, "master-db", String(score));
    rig.during(5000);
    rig.crash(n2);
    assertEquals(roleChanges(rig.during(20_000)), [`promote db ${expected}`]);
  }
});

Deno.test("a move to a replica with a negative score is refused, even with force", () => {
  const rig = replicated([100, -1000]).boot();
  assertMatch(submitRequest(rig, n1, { ...MOVE, force: true }) ?? "", /promotion score -1000/);
  assertEquals(rig.during(5000), []);
});

Deno.test("a move to a replica without a score changes nothing, now or when it gets a score", () => {
  const rig = replicated([100, null]).boot();
  rig.sendRequest(n1, MOVE);
  assertEquals(rig.during(5000), []);
  set(rig, n2, "master-db", "100");
  assertEquals(rig.during(5000), []);
  rig.sendRequest(n1, MOVE);
  assertEquals(roleChanges(rig.during(5000)), ["demote db n1", "promote db n2"]);
});

Deno.test("a location for the promoted role replaces a missing score, but not a negative one", () => {
  const more = ['[[location]]\nresource = "data"\nrole = "promoted"\nnode = "n2"\nscore = 5000'];
  assertEquals(replicated([null, null], { more }).boot().nodesRunning("app"), [n2]);
  assertEquals(replicated([100, -1000], { more }).boot().nodesRunning("app"), [n1]);
});

Deno.test("a failed replica is retried beside the primary, which it neither disturbs nor replaces", () => {
  const rig = failing(replicated([10, 100], { cluster: ["auto_failback = true"] }), "start db n2")
    .boot();
  assertEquals(new Set(rig.during(20_000)), new Set(["start db n2", "stop db n2"]));
  assertEquals(failing(rig).during(30_000), ["start db n2"]);
  rig.crash(n1);
  assertEquals(roleChanges(rig.during(10_000)), ["promote db n2"]);
});

Deno.test("a failed replica is not promoted in place of a lost primary", () => {
  const rig = failing(replicated([10, 100]), "start db n1").boot();
  rig.during(15_000);
  failing(rig).crash(n2);
  assertEquals(roleChanges(rig.during(MINUTE)), []);
});

Deno.test("a failed primary is retried if no replica can replace it", () => {
  const rig = replicated([100, -1000], { defaults: ["migration_threshold = 1"] }).boot();
  rig.host(n1).running.clear();
  rig.during(30_000);
  assertEquals(rig.nodesRunning("app"), [n1]);
});

Deno.test("a group whose service breaks retries a node on which only its address once failed", () => {
  const rig = failing(new ServiceRig(WEB), "start vip n1").boot();
  assertEquals(failing(rig, "start app n2").during(10_000), []);
  rig.host(n2).running.delete("app" as never);
  rig.during(20_000);
  assertEquals(rig.runsOn(n1), ["vip", "app"]);
});

Deno.test("a move to a retried node continues although the stop ends the failing check", () => {
  const rig = failing(new ServiceRig(WEB), "start vip n1").boot();
  failing(rig).during(6 * MINUTE);
  FAULTS["a failed check"](rig, [n2]);
  assertEquals(rig.during(20_000), ["stop app n2", "stop vip n2", "start vip n1", "start app n1"]);
});

const onStorage = (name: string) => [
  '[[clone]]\nname = "all"\nof = "storage"',
  `[[colocation]]\nresource = "${name}"\nwith = "all"`,
  `[[order]]\nfirst = "all"\nthen = "${name}"`,
];

Deno.test("a failed clone instance is retried without moving its dependents, which can then use it", () => {
  const shape = {
    ...WEB,
    alone: ["storage"],
    cluster: ["auto_failback = true"],
    more: onStorage("web"),
  };
  const rig = failing(new ServiceRig(shape), "start storage n1").boot();
  assertEquals(new Set(rig.during(20_000)), new Set(["start storage n1", "stop storage n1"]));
  assertEquals(failing(rig, "start app n2").during(30_000), ["start storage n1"]);
  rig.host(n2).running.delete("app" as never);
  rig.during(20_000);
  assertEquals(rig.nodesRunning("app"), [n1]);
});

Deno.test("the retry of a clone instance restarts no instance of a dependent clone", () => {
  for (const interleave of [false, true]) {
    const more = [
      ...onStorage("apps"),
      `[[clone]]\nname = "apps"\nof = "app"\ninterleave = ${interleave}`,
    ];
    const shape = { nodes: 2, alone: ["storage", "app"], more };
    const actions = failing(new ServiceRig(shape), "start storage n1").boot().during(20_000);
    assert(!actions.includes("stop app n2"), actions.join());
    assertEquals(actions.includes("start storage n1"), interleave);
  }
});
