/**
 * Tests start and stop requests from the DC that reach a node long after the DC has declared that
 * node dead.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { NodeName, UnitName } from "../../../../src/model/mod.ts";
import { ActionDispatch } from "../../../../src/engine/node/messaging/action_dispatch.ts";
import { TEST_LINK } from "../../../sim/cluster/cluster.ts";
import { MessageSniffer } from "../../../sim/cluster/message_sniffer.ts";
import { Rig, WEB } from "./rig.ts";

/**
 * Returns the datagrams with action requests, such as start or stop, that the DC `from` has sent to
 * the node `to`.
 */
function ordersTo(rig: Rig, from: NodeName, to: NodeName): readonly Uint8Array[] {
  const stranger = new MessageSniffer();
  return rig.effects(from, "send").filter((sent) =>
    stranger.read(sent.datagram)?.message?.kind === "instruct" && sent.to === to
  ).map(({ datagram }) => datagram);
}

Deno.test("if a start action from the DC arrives after the node was declared dead and rejoined, the node ignores the action", () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const coordinator = rig.names.find((name) => rig.daemons.get(name)?.node.lastPlan)!;
  const target = rig.names.find((name) => name !== coordinator && rig.runsOn(name).length === 0)!;
  const activeNode = () => rig.names.find((name) => rig.runsOn(name).length === 2);
  rig.sendRequest(coordinator, { kind: "move", unit: "web" as UnitName, to: target });
  rig.pause(target);
  assert(rig.until(() => ordersTo(rig, coordinator, target).length > 0, 1000) !== null, "no order");
  const [late] = ordersTo(rig, coordinator, target);
  assert(rig.until(() => activeNode() !== undefined, 5000) !== null, "no node takes over");
  // Drop the datagrams that queued up while the node was paused. They include the DC's start
  // command, which the test delivers only after the node has rejoined.
  rig.daemons.get(target)?.waiting.splice(0);
  rig.resume(target);
  rig.run(2000);
  assertEquals(rig.daemons.get(target)?.node.snapshot(rig.now).phase, "joined");
  rig.steps.length = 0;
  rig.sendInput(target, { kind: "datagram", link: TEST_LINK, bytes: late! });
  rig.run(1000);
  const begun = rig.effects(target, "runAgent").map(({ operation }) => operation.action);
  assertEquals(begun.filter((action) => action === "start"), []);
});

Deno.test("a node rejects a fresh order that was sent before a gap in its lease", () => {
  const [epoch, executed] = [{ counter: 1, node: "dc", generation: 1 }, [] as unknown[]];
  const dc = { kind: "alive", keepaliveSeq: 1 };
  let hasLease = true;
  const dispatch = new ActionDispatch({
    leadership: { coordinator: "dc", accepted: epoch },
    membership: { peer: () => dc },
    lifecycle: {
      hasLeaseOrNeedsNone: () => hasLease,
      mayRun: () => hasLease,
      leftByShutdown: () => () => false,
    },
    reports: { latestOf: () => ({}) },
    change: { active: {} },
    executor: { order: (resource: string) => executed.push(resource) },
    safeguards: { unfencer: { report: { state: "done" } } },
  } as never);
  const [config, now] = [{}, 0] as [never, never];
  for (hasLease of [true, false, true]) {
    dispatch.settle(config, now);
    dc.keepaliveSeq += 10;
  }
  for (const [seq, resource] of [[5, "before"], [25, "after"]]) {
    const order = { kind: "instruct", epoch, orders: [{ resource, action: "start" }] };
    dispatch.obey({ from: "dc", seq } as never, order as never, config, now);
  }
  assertEquals(executed, ["after"]);
});
