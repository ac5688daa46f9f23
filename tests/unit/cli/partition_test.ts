/** Commands during a network partition, on a simulated cluster. */
import { assertEquals, assertMatch } from "@std/assert";
import type { NodeName } from "../../../src/model/mod.ts";
import { nodes } from "../../support/cluster_config.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { activeOn, engineOf, hb, isolateNode } from "./simulated_cluster.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];

const COMMANDS = [
  "stop web",
  "start web",
  "restart web",
  "move web n1",
  "move web n2",
  "takeover",
  "standby n2",
  "online n2",
  "unmanage web",
  "manage web",
  "maintenance on",
  "cleanup",
  "ban web n1",
  "clear web",
  "attribute n2 rack 1",
  "attribute -t n2 rack 1",
  "tool crm_attribute -n note -v 1",
  "tool crm_resource -r web --meta -p target-role -v Stopped",
];

function heal(rig: Rig): void {
  rig.network.heal();
  rig.run(3000);
}

Deno.test("an isolated node refuses cluster-wide commands, even before it has detected the network partition", async () => {
  for (const line of COMMANDS) {
    const rig = Rig.settled({ nodes: 3, ...WEB });
    isolateNode(rig, N1);
    assertMatch(await hb(rig, N1, line), /^\[1\].*n1 has no quorum; nothing was changed/, line);
    assertMatch(await hb(rig, N1, line), /^\[1\].*(no quorum|unreachable)/, line);
    heal(rig);
    assertEquals(rig.reports(N2).filter(({ kind }) => kind === "setting"), [], line);
  }
});

Deno.test("an isolated node accepts commands that affect only itself, and warns that the state of its peers is unknown", async () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  isolateNode(rig, N1);
  // It still runs the service, and no peer confirms a successor.
  assertMatch(await hb(rig, N1, "standby"), /^\[1\].*nothing was changed.*or add --force/);
  rig.run(1000);
  for (const line of ["standby", "online", "cleanup --node n1", "tool crm_standby -v on"]) {
    assertMatch(await hb(rig, N1, line), /^\[0\].*the state of the other nodes is unknown/, line);
  }
  assertEquals(rig.runsOn(N1), []);
});

Deno.test("a command reports an unknown result if its node is isolated before the peers acknowledge the change", async () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  rig.afterStep = () => {
    if (engineOf(rig, N3).snapshot(rig.now).wishes.targetRoles["web"] === undefined) return;
    isolateNode(rig, N3);
    rig.afterStep = () => {};
  };
  assertMatch(await hb(rig, N3, "stop web"), /^\[1\].*the result is unknown/);
});

Deno.test("hb stop does not report success while an unfenced node may run the resource", async () => {
  const more = ['[[fence]]\nname = "operator"\nagent = "manual"'];
  const rig = Rig.settled({ nodes: 3, ...WEB, more });
  rig.kill(N1);
  for (const node of [N3, N2]) {
    assertMatch(await hb(rig, node, "stop web --timeout 5s"), /^\[1\].*state on n1 is unknown/);
  }
});

Deno.test("if two partitioned nodes accept conflicting commands, the later command wins after the network partition ends", async () => {
  for (
    const [earlier, later] of [
      ["stop web", "start web"],
      ["ban web n1", "clear web"],
      ["unmanage web --no-wait", "manage web"],
    ] as const
  ) {
    const rig = Rig.settled({ nodes: 2, ...WEB });
    isolateNode(rig, N2);
    assertMatch(await hb(rig, N2, earlier), /^\[0\].*(n1 is unknown|requested)/);
    rig.run(3000);
    assertMatch(await hb(rig, N1, later), /^\[0\]/);
    heal(rig);
    const { wishes, bans } = engineOf(rig, N2).snapshot(rig.now);
    assertEquals([wishes.targetRoles, wishes.managed, bans], [{}, {}, undefined]);
    assertEquals(activeOn(rig, "nginx").length, 1);
  }
});

Deno.test("with no_quorum = ignore, a node in a minority partition accepts hb stop", async () => {
  const rig = Rig.settled({ nodes: 3, ...WEB, cluster: ['no_quorum = "ignore"'] });
  isolateNode(rig, N1);
  assertMatch(await hb(rig, N1, "stop web"), /^\[0\].*n2 and n3 is unknown/);
});
