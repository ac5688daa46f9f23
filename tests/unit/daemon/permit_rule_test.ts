/** The permits that follow from the real engine's facts. */
import { assert, assertEquals } from "@std/assert";
import { type Permit, permitFor } from "../../../src/daemon/agent/start_guard/permit_rule.ts";
import { asResourceId, type LiveState, type NodeName } from "../../../src/model/mod.ts";
import { maintain, n1, n2, sabotage } from "../engine/node/maintenance_rig.ts";
import { Rig, WEB } from "../engine/node/rig.ts";

const resource = asResourceId("nginx");

const permitOn = (rig: Rig, node: NodeName): Permit =>
  permitFor(rig.daemons.get(node)!.node.localControl((id) => id === resource, rig.now));

const permits = (rig: Rig): readonly Permit[] => [permitOn(rig, n1), permitOn(rig, n2)];

function observe(rig: Rig, node: NodeName, live: LiveState): void {
  rig.sendInput(node, { kind: "liveState", resource, live });
  rig.run(1000);
}

const pair = (): Rig => Rig.settled({ nodes: 2, ...WEB });

Deno.test("there is no permit during a stop, or after it has failed", () => {
  const rig = pair();
  assertEquals(permits(rig), ["granted", "revoked"]);
  sabotage(rig, n1, "stop nginx", 1);
  rig.host(n1).duration = ({ action }) => action === "stop" ? 3000 : 10;
  rig.sendRequest(n2, { kind: "restart", name: "nginx" });
  rig.run(1000);
  assertEquals(permits(rig), ["stopping", "revoked"]);
  rig.run(5000);
  assertEquals(permits(rig), ["stopping", "revoked"]);
});

Deno.test("a standby in maintenance gets no permit, even while its peer restarts the resource", () => {
  const rig = pair();
  maintain(rig, true, n2);
  observe(rig, n2, "stopped");
  rig.sendRequest(n1, { kind: "restart", name: "nginx" });
  assertEquals(rig.until(() => permitOn(rig, n2) !== "revoked", 5000), null);
});

for (const scope of [null, n1]) {
  Deno.test(`the permit follows a manual move in maintenance of ${scope ?? "the cluster"}`, () => {
    const rig = pair();
    maintain(rig, true, scope);
    assertEquals(permits(rig), ["granted", "revoked"]);
    observe(rig, n1, "unknown");
    assertEquals(permits(rig), ["granted", "revoked"]);
    observe(rig, n1, "stopped");
    assertEquals(permits(rig), ["granted", "granted"]);
    assertEquals(rig.runsOn(n2), [], "hb must not start what the administrator has stopped");
    observe(rig, n2, "running");
    assertEquals(permits(rig), ["revoked", "granted"]);
  });
}

Deno.test("a stray in maintenance gains no permit, and takes none away", () => {
  const rig = pair();
  maintain(rig, true, null);
  observe(rig, n1, "running");
  observe(rig, n2, "running");
  assertEquals(permits(rig), ["unchanged", "unchanged"]);
});

Deno.test("the permit for a manual start ends when the peer becomes unreachable", () => {
  const rig = pair();
  maintain(rig, true, null);
  observe(rig, n1, "stopped");
  rig.crash(n1);
  assert(rig.until(() => permitOn(rig, n2) === "revoked", 10_000) !== null);
  assertEquals(rig.until(() => permitOn(rig, n2) === "granted", 60_000), null);
});

Deno.test("the real state of one maintenance does not count in the next", () => {
  const rig = pair();
  maintain(rig, true, null);
  observe(rig, n1, "stopped");
  maintain(rig, false, null);
  observe(rig, n1, "stopped");
  maintain(rig, true, null);
  assertEquals(permits(rig), ["granted", "revoked"]);
});

Deno.test("a manual start needs the group's disk to be on no other node", () => {
  const service = { phase: "stopped", live: "stopped", elsewhere: "stopped" } as const;
  const beside = (disk: Partial<Parameters<typeof permitFor>[0][number]>) =>
    permitFor([service], [{ ...service, ...disk }]);
  assertEquals(beside({}), "granted");
  assertEquals(beside({ elsewhere: "running" }), "revoked");
  assertEquals(beside({ elsewhere: "unknown" }), "revoked");
  assertEquals(beside({ elsewhere: null }), "revoked");
  assertEquals(beside({ elsewhere: null, phase: "active" }), "granted");
});
