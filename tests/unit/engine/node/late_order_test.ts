/**
 * Tests start and stop requests from the DC that reach a node long after the DC has declared that
 * node dead.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { NodeName, UnitName } from "../../../../src/model/mod.ts";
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
