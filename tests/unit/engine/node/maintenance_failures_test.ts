/** Failures that hb finds during maintenance, in a cluster with `migration_threshold = 1`. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { exitOutcome } from "../../../sim/cluster/host.ts";
import { Rig, WEB } from "./rig.ts";

const [n1, n2] = nodes(2) as [NodeName, NodeName];

const CLUSTERS = {
  "a group": { shape: WEB, id: "nginx" },
  "a primary": {
    id: "db",
    shape: {
      alone: ["db", "vip"],
      defaults: WEB.defaults!,
      more: [
        '[[clone]]\nname = "dbs"\nof = "db"\npromotable = true',
        '[[colocation]]\nresource = "vip"\nwith = "dbs"\nwith_role = "promoted"',
        '[[order]]\nfirst = "dbs:promote"\nthen = "vip:start"',
      ],
    },
  },
};

function score(rig: Rig, node: NodeName) {
  const value = node === n1 ? "10" : "5";
  rig.sendRequest(node, { kind: "attribute", node, name: "master-db", value, scope: "reboot" });
}

function restart(rig: Rig, name: NodeName) {
  rig.kill(name);
  rig.start(name);
  rig.run(8000);
}

function maintain(rig: Rig, on: boolean, node: NodeName | null, via = n2) {
  assertEquals(rig.sendRequest(via, { kind: "maintenance", on, node }), null);
  rig.run(8000);
}

/** Makes an action fail, and returns the repair. */
function sabotage(rig: Rig, name: NodeName, what: string, status: number) {
  const host = rig.host(name);
  const perform = host.perform.bind(host);
  host.perform = (operation, ...more) =>
    `${operation.action} ${operation.resource.id}` === what
      ? exitOutcome(status)
      : perform(operation, ...more);
  return () => void (host.perform = perform);
}

const snapshotOf = (rig: Rig) => rig.daemons.get(n2)!.node.snapshot(rig.now);

const failCount = (rig: Rig) =>
  snapshotOf(rig).units.flatMap(({ resources }) => resources).flatMap(({ on }) => on)
    .reduce((sum, { failcount }) => sum + failcount, 0);

const interruptions = (rig: Rig) =>
  rig.steps.flatMap(({ name, effects }) =>
    effects.flatMap((effect) =>
      effect.kind === "runAgent" && ["stop", "demote"].includes(effect.operation.action)
        ? `${effect.operation.action} ${effect.operation.resource.id} on ${name}`
        : []
    )
  );

for (const [title, { shape, id }] of Object.entries(CLUSTERS)) {
  const broken = (scope: NodeName | null, status: number, where = n1) => {
    const rig = Rig.settled({ nodes: 2, ...shape });
    for (const name of rig.names) score(rig, name);
    rig.run(3000);
    assert(rig.runsOn(n1).includes("vip"));
    rig.steps.length = 0;
    maintain(rig, true, scope);
    const repair = sabotage(rig, where, `probe ${id}`, status);
    restart(rig, where);
    assert(failCount(rig) > 0, "the status shows the failure");
    return { rig, repair };
  };

  Deno.test(`${title} that was repaired during maintenance stays on its node`, () => {
    for (const scope of [null, n1]) {
      // A generic error, missing software, and a configuration error.
      for (const status of [1, 5, 6]) {
        // Restarts change the DC, and test the saved state.
        for (const restarted of [[], [n1], [n2]]) {
          for (const via of [n1, n2]) {
            const { rig, repair } = broken(scope, status);
            repair();
            for (const name of restarted) restart(rig, name);
            maintain(rig, false, scope, via);
            const label = JSON.stringify({ scope, status, restarted, via });
            assertEquals([interruptions(rig), failCount(rig)], [[], 0], label);
          }
        }
      }
    }
  });

  Deno.test(`${title} that is still broken after maintenance fails over`, () => {
    for (const scope of [null, n1]) {
      const { rig } = broken(scope, 1);
      maintain(rig, false, scope);
      assertEquals(rig.runsOn(n2).toSorted(), [id, "vip"]);
      assert(!rig.runsOn(n1).includes("vip"));
    }
  });

  Deno.test(`${title} ignores a standby that was repaired during maintenance`, () => {
    for (const status of [1, 5, 6]) {
      const { rig, repair } = broken(null, status, n2);
      repair();
      maintain(rig, false, null);
      assertEquals([interruptions(rig), failCount(rig)], [[], 0]);
    }
  });
}

function failStartInMaintenance(defaults: string[]) {
  const rig = Rig.settled({ nodes: 2, ...WEB, defaults: [...WEB.defaults!, ...defaults] });
  const host = rig.host(n1);
  const repair = sabotage(rig, n1, "start nginx", 1);
  host.duration = ({ action }) => action === "start" ? 3000 : 10;
  rig.sendRequest(n2, { kind: "restart", name: "nginx" });
  rig.run(1000);
  maintain(rig, true, null);
  assert(failCount(rig) > 0);
  rig.run(30_000);
  rig.steps.length = 0;
  return { rig, repair };
}

for (const defaults of [[], ['failure_timeout = "20s"']]) {
  const title = `a start that fails after maintenance began${defaults[0] ? ", and expires," : ""}`;

  Deno.test(`${title} does not move the repaired service`, () => {
    const { rig, repair } = failStartInMaintenance(defaults);
    assertEquals(failCount(rig) === 0, defaults.length > 0);
    repair();
    rig.host(n1).running.add(asResourceId("nginx"));
    maintain(rig, false, null);
    assertEquals([interruptions(rig), failCount(rig)], [[], 0]);
  });

  Deno.test(`${title} fails over after one more attempt without a repair`, () => {
    const { rig } = failStartInMaintenance(defaults);
    maintain(rig, false, null);
    assertEquals(interruptions(rig), ["stop nginx on n1", "stop vip on n1"]);
    assertEquals([rig.runsOn(n1), rig.runsOn(n2).toSorted()], [[], ["nginx", "vip"]]);
  });
}

Deno.test("a demotion that fails and expires during maintenance leaves one primary", () => {
  const defaults = [...WEB.defaults!, 'failure_timeout = "20s"'];
  const rig = Rig.settled({ nodes: 2, ...CLUSTERS["a primary"].shape, defaults });
  for (const name of rig.names) score(rig, name);
  rig.run(3000);
  sabotage(rig, n1, "demote db", 1);
  rig.host(n1).duration = ({ action }) => action === "demote" ? 3000 : 10;
  rig.sendRequest(n2, { kind: "standby", node: n1, on: true });
  rig.run(1000);
  maintain(rig, true, null);
  assert(failCount(rig) > 0);
  rig.run(30_000);
  assertEquals(failCount(rig), 0);
  rig.sendRequest(n2, { kind: "maintenance", on: false, node: null });
  const primaries = () => rig.names.filter((name) => rig.host(name).promoted.size > 0);
  assertEquals(primaries(), [n1]);
  for (let elapsed = 0; elapsed < 10_000; elapsed += 10) {
    rig.run(10);
    assert(primaries().length <= 1);
  }
  assertEquals(primaries(), [n2]);
});

Deno.test("a preferred node that is still broken after maintenance attracts nothing", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB, cluster: ["auto_failback = true"] });
  rig.sendRequest(n2, { kind: "standby", node: n1, on: true });
  rig.run(3000);
  maintain(rig, true, null);
  sabotage(rig, n1, "probe nginx", 5);
  restart(rig, n1);
  rig.sendRequest(n2, { kind: "standby", node: n1, on: false });
  rig.run(60_000);
  rig.steps.length = 0;
  maintain(rig, false, null);
  assertEquals([interruptions(rig), rig.runsOn(n1)], [[], []]);
});
