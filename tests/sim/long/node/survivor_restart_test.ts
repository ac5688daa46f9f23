/** Tests daemon restarts on the only remaining node of a two-node cluster. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { LossyRig } from "../../../unit/engine/node/lossy_rig.ts";

const [N1, N2] = [asNodeName("n1"), asNodeName("n2")];
const FENCE = '[[fence]]\nname = "pdu"\nagent = "fence_test"\nmonitor = "off"';

const SETUPS: Readonly<Record<string, Partial<ClusterShape>>> = {
  "no safeguards": {},
  "wait_for_all": { cluster: ["wait_for_all = true"] },
  "no_quorum = fence": { cluster: ['no_quorum = "fence"'] },
  "a ping node": { more: ['[[ping]]\naddress = "10.0.0.1"'] },
  "an arbiter": { more: ['[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]'] },
  "a fence device": { more: [FENCE] },
  "manual fencing": { more: ['[[fence]]\nname = "admin"\nagent = "manual"'] },
};

/**
 * Returns a two-node cluster in which n1 runs the group. n2 was shut down or has lost power, and
 * does not return.
 */
function survivor(
  setup: Partial<ClusterShape>,
  end: "shutdown" | "power loss" = "shutdown",
): LossyRig {
  const config = clusterConfig({ nodes: 2, groups: ["web: vip nginx prefer n1"], ...setup });
  const rig = LossyRig.started(config, 5000);
  if (end === "shutdown") rig.sendInput(N2, { kind: "leave" });
  else rig.crash(N2);
  rig.host(N2).isLost = true;
  rig.run(30_000);
  assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
  rig.steps.length = 0;
  return rig;
}

function restart(rig: LossyRig, downtime: number): void {
  rig.kill(N1);
  rig.run(downtime);
  rig.start(N1);
}

function assertUndisturbed(rig: LossyRig): void {
  const actions = rig.effects(N1, "runAgent").map(({ operation }) => operation.action);
  assertEquals(actions.filter((action) => action === "stop" || action === "start"), []);
  assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
}

for (const [name, setup] of Object.entries(SETUPS)) {
  for (const end of ["shutdown", "power loss"] as const) {
    Deno.test(`after the peer's ${end}, the surviving node keeps its resources through repeated daemon restarts (with ${name})`, () => {
      const rig = survivor(setup, end);
      // The first pause is short, so that the second restart happens before `initdead` (the startup
      // wait for the peer) has passed.
      for (const pause of [3000, 20_000, 20_000]) {
        restart(rig, 500);
        rig.run(pause);
      }
      assertUndisturbed(rig);
    });
  }
}

const pair = (setup: Partial<ClusterShape>): LossyRig =>
  LossyRig.started(
    clusterConfig({ nodes: 2, groups: ["web: vip nginx prefer n1"], ...setup }),
    5000,
  );

for (const name of ["no safeguards", "a ping node"]) {
  Deno.test(`if a daemon restarts shortly after its peer crashes, its resources keep running (with ${name})`, () => {
    for (const delay of [0, 500, 1000]) {
      const rig = pair(SETUPS[name]!);
      rig.steps.length = 0;
      rig.crash(N2);
      rig.host(N2).isLost = true;
      rig.run(delay);
      restart(rig, 200);
      rig.run(20_000);
      assertUndisturbed(rig);
    }
  });
}

for (const name of ["no safeguards", "wait_for_all", "a ping node", "manual fencing"]) {
  Deno.test(`if a daemon restarts just as its crashed peer is declared dead, its resources keep running (with ${name})`, () => {
    for (const delays of [[900], [1400], [1700], [1950], [500, 1000], [1700, 3000]]) {
      const rig = pair(SETUPS[name]!);
      rig.steps.length = 0;
      rig.crashPermanently(N2);
      for (const delay of delays) {
        rig.run(delay);
        restart(rig, 500);
      }
      rig.run(8000);
      assertUndisturbed(rig);
    }
  });
}

Deno.test("if a restarted active node can receive heartbeats but not send them, its peer takes over without a split brain", () => {
  const rig = pair({});
  const doubles = rig.splitBrainsDuring(() => {
    rig.network.cut(N1, N2);
    const repair = rig.network.cut(N2, N1);
    rig.run(1200);
    repair();
    restart(rig, 200);
    rig.run(10_000);
  });
  assertEquals([doubles, rig.activeNodesOf("vip")], [[], [N2]]);
});

Deno.test("if the active node's heartbeats stop reaching its peer and its daemon then restarts, the peer takes over without a split brain", () => {
  for (const isIsolated of [false, true]) {
    for (const delay of [0, 500, 1000, 1300]) {
      const rig = pair(SETUPS[isIsolated ? "a ping node" : "no safeguards"]!);
      const doubles = rig.splitBrainsDuring(() => {
        rig.network.cut(N1, N2);
        if (isIsolated) {
          rig.network.cut(N2, N1);
          rig.external.unreachablePings.add(`${rig.config.pings[0]!.name}<${N1}`);
        }
        rig.run(delay);
        restart(rig, 200);
        rig.run(10_000);
      });
      assertEquals([doubles, rig.activeNodesOf("vip")], [[], [N2]], `${isIsolated} ${delay}`);
    }
  }
});

Deno.test("if a node's only peer is down, the node keeps its resources even when its restarted daemon stalls for longer than a lease", () => {
  const rig = survivor({});
  restart(rig, 500);
  rig.run(500);
  rig.pause(N1);
  rig.run(2500);
  rig.resume(N1);
  rig.run(20_000);
  assertUndisturbed(rig);
});

for (const after of [0, 300, 3000, 4900]) {
  Deno.test(`the active node keeps its resources if its peer boots ${after} ms after the active node's daemon has restarted`, () => {
    const rig = survivor({});
    restart(rig, 500);
    rig.run(after);
    rig.host(N2).isLost = false;
    rig.start(N2);
    rig.run(20_000);
    assertUndisturbed(rig);
    assertEquals(rig.runsOn(N2), []);
  });
}

Deno.test("if a restarted active node cannot send heartbeats to its rebooted peer, the peer takes over without a split brain", () => {
  const rig = survivor({}, "power loss");
  const doubles = rig.splitBrainsDuring(() => {
    restart(rig, 500);
    rig.host(N2).isLost = false;
    rig.start(N2);
    rig.run(1000);
    rig.network.cut(N1, N2);
    restart(rig, 500);
    rig.run(20_000);
  });
  assertEquals([doubles, rig.activeNodesOf("vip")], [[], [N2]]);
});

Deno.test("in a three-node cluster, a restarted daemon cannot use a lease that it saved as the survivor of a two-node cluster", () => {
  const { lease } = survivor({}).host(N1).runtime;
  const rig = new LossyRig(clusterConfig({ nodes: 3, groups: ["web: vip"] }));
  rig.host(N1).runtime.lease = lease;
  for (const { id } of rig.config.resources) rig.host(N1).running.add(id);
  rig.start(N1);
  assert(rig.until(() => rig.runsOn(N1).length === 0, 1600) !== null);
});
