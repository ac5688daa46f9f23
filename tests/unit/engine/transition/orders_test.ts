import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asNodeName, asResourceId, type Epoch } from "../../../../src/model/mod.ts";
import type { PlannedAction, TransitionPlan } from "../../../../src/engine/scheduler/mod.ts";
import { InFlightActions } from "../../../../src/engine/transition/mod.ts";
import { STOPPED } from "../scheduler/schedule_scenario.ts";

const N1 = asNodeName("n1");
const N2 = asNodeName("n2");
const EPOCH: Epoch = { counter: 3, node: N1, generation: 1 };

/** Builds a plan from descriptions such as `start vip on n1 after stop vip on n2`. */
function plan(...texts: readonly string[]): TransitionPlan {
  const actions = texts.map((text): PlannedAction => {
    const [id = "", after] = text.split(" after ");
    const [kind, resource = "", , node = ""] = id.split(" ");
    return {
      id,
      kind: kind as PlannedAction["kind"],
      resource: asResourceId(resource),
      node: asNodeName(node),
      after: after === undefined ? [] : [after],
      waits: false,
      meta: {},
      because: { kind: "plan" },
    };
  });
  return { actions, fences: [], blocked: [], placements: [] };
}

const begun = (orders: InFlightActions, ...texts: readonly string[]) =>
  orders.dispatch(plan(...texts)).map(({ id }) => id);

/**
 * Builds a node's report for the resource vip. It identifies the last action that the node received
 * from the DC, and whether that action has finished.
 */
const report = (serial: number, finished: boolean, counter = 3) => ({
  [asResourceId("vip")]: {
    ...STOPPED,
    instruction: { epoch: { ...EPOCH, counter }, serial, finished },
  },
});

const unacknowledgedSerials = (orders: InFlightActions, node = N1) =>
  orders.unacknowledged(node).map(({ serial }) => serial);

Deno.test("the DC sends an action only after the actions that it depends on have finished", () => {
  const orders = new InFlightActions(EPOCH);
  assertEquals(begun(orders, "stop vip on n2", "start vip on n1 after stop vip on n2"), [
    "stop vip on n2",
  ]);
  assertEquals(orders.unacknowledged(N2), [{
    serial: 1,
    resource: asResourceId("vip"),
    action: "stop",
    meta: {},
  }]);
  assertEquals(orders.unacknowledged(N1), []);
});

Deno.test("the DC sends a node no second action for a resource until the first action has finished, even if the plan changes", () => {
  const orders = new InFlightActions(EPOCH);
  begun(orders, "start vip on n1");
  assertEquals(begun(orders, "start vip on n1"), []);
  assertEquals(begun(orders, "stop vip on n1"), []);
  assertEquals(begun(orders, "stop vip on n2", "start db on n1"), [
    "stop vip on n2",
    "start db on n1",
  ]);
  assertEquals([...orders.underWay(N1).keys()], ["vip", "db"]);
});

Deno.test("the DC tracks an action as unacknowledged, then running, then finished, according to the node's reports", () => {
  const orders = new InFlightActions(EPOCH);
  begun(orders, "start vip on n1");
  orders.confirm(N1, {});
  orders.confirm(N1, { [asResourceId("vip")]: STOPPED });
  assertEquals(unacknowledgedSerials(orders), [1]);
  orders.confirm(N1, report(1, false));
  assertEquals([unacknowledgedSerials(orders), [...orders.underWay(N1).keys()]], [[], ["vip"]]);
  orders.confirm(N1, report(1, true));
  assertEquals([...orders.underWay(N1).keys()], []);
  begun(orders, "stop vip on n1");
  assertEquals(unacknowledgedSerials(orders), [2], "the next has a serial of its own");
});

Deno.test("the DC does not accept a result from a different action, epoch or node as an action's acknowledgement", () => {
  const orders = new InFlightActions(EPOCH);
  begun(orders, "start vip on n1");
  orders.confirm(N1, report(1, true));
  begun(orders, "stop vip on n1");
  orders.confirm(N1, report(1, true));
  orders.confirm(N1, report(2, true, 2));
  orders.confirm(N2, report(2, true));
  assertEquals(unacknowledgedSerials(orders), [2]);
});

Deno.test("if a node reports a newer action for a resource, the DC stops waiting for the older action", () => {
  const [later, newer] = [new InFlightActions(EPOCH), new InFlightActions(EPOCH)];
  begun(later, "start vip on n1");
  later.confirm(N1, report(9, false));
  assertEquals([...later.underWay(N1)], []);
  begun(newer, "start vip on n1");
  newer.confirm(N1, report(1, false, 4));
  assertEquals([...newer.underWay(N1)], []);
});

Deno.test("if the DC discards one node's pending actions, it keeps the pending actions of the other nodes", () => {
  const orders = new InFlightActions(EPOCH);
  begun(orders, "start vip on n1", "start db on n2");
  orders.drop(N1);
  assertEquals([unacknowledgedSerials(orders), unacknowledgedSerials(orders, N2)], [[], [2]]);
});
