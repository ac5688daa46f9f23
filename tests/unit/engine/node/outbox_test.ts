/**
 * Tests the outbox, which sends a node's messages. The tests cover oversized messages, requests for
 * missing reports, and the number of messages sent.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { Executor } from "../../../../src/engine/executor/mod.ts";
import type { Membership } from "../../../../src/engine/membership/mod.ts";
import {
  asInstant,
  asNodeName,
  asResourceId,
  asUnitName,
  EMPTY_FENCING_REPORT,
  instantAfter,
} from "../../../../src/model/mod.ts";
import type {
  AddressedMessage,
  DecodedPeerMessage,
  DispatchedAction,
  MessageCodec,
} from "../../../../src/engine/wire/mod.ts";
import { Outbox } from "../../../../src/engine/node/messaging/outbox.ts";
import type { PublishedNodeState } from "../../../../src/engine/node/messaging/own_state.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { STOPPED } from "../scheduler/schedule_scenario.ts";
import { Rig, WEB } from "./rig.ts";

const N1 = asNodeName("n1");
const N2 = asNodeName("n2");
const NOW = asInstant(0);
const LONG = {
  action: "monitor",
  interval: 0,
  role: null,
  status: 1,
  meaning: "failed",
  reason: "x".repeat(900),
  wall: 0,
  took: 0,
} as const;

/**
 * Returns an outbox whose messages are limited to `maxLength` characters, and the messages that it
 * sends.
 */
function limitedOutbox(maxLength: number, delay = 0) {
  const sent: DecodedPeerMessage[] = [];
  const write = ({ message }: AddressedMessage) => {
    if (JSON.stringify(message).length > maxLength) return null;
    sent.push(message);
    return [new Uint8Array()];
  };
  const resources = { [asResourceId("vip")]: { ...STOPPED, history: [LONG], lastFailure: LONG } };
  const executor = { version: 1, changesSince: () => ({ resources, gone: [] }) };
  const made = new Outbox(
    { write, lastSeq: 1, lostFrom: () => [], receivedFrom: () => ({}) } as unknown as MessageCodec,
    {
      noteSent: () => {},
      peer: () => ({ kind: "unseen", dead: false }),
      isReceivedDirectlyBy: () => true,
      links: { delay: () => delay },
      names: [N2],
    } as unknown as Membership,
    executor as unknown as Executor,
    { now: NOW },
  );
  return { sent, made };
}

const OWN_STATE = {
  self: N1,
  generation: 1,
  configDigest: "d",
  cutOffFor: null,
  settings: {},
  blocked: [],
  pending: [],
  reported: {
    attributes: {},
    written: {},
    fencing: EMPTY_FENCING_REPORT,
    fenced: {},
    watchdog: null,
    pings: {},
  },
} as unknown as PublishedNodeState;

const ordersOf = (message: DecodedPeerMessage): readonly number[] =>
  message.kind === "instruct" ? message.orders.map(({ serial }) => serial) : [];

Deno.test("if the DC's actions for a node do not fit in one message, it sends several messages in sequence", () => {
  const { sent, made } = limitedOutbox(500);
  const order = (serial: number): DispatchedAction => ({
    serial,
    resource: asResourceId("vip"),
    action: "start",
    meta: {},
  });
  const orders = Array.from({ length: 10 }, (_, serial) => order(serial));
  const epoch = { counter: 1, node: N1, generation: 1 };
  made.sendOrders({ kind: "instruct", epoch, orders }, N2, NOW);
  assertEquals(sent.flatMap(ordersOf), orders.map(({ serial }) => serial));
  assertEquals(sent.length > 1, true);
});

Deno.test("if a report exceeds the message size limit, the node omits the operation history from the report", () => {
  const enough = limitedOutbox(5000);
  enough.made.sendFullReport(OWN_STATE, null, NOW);
  assertEquals(enough.sent.length, 1);
  assertEquals(enough.made.tooLong(N1, NOW), []);
  const short = limitedOutbox(1500);
  short.made.sendFullReport(OWN_STATE, null, NOW);
  const [message] = short.sent;
  const vip = message?.kind === "report"
    ? message.report.resources[asResourceId("vip")]
    : undefined;
  assertEquals([vip?.history, vip?.lastFailure, vip?.state], [[], null, "stopped"]);
  const none = limitedOutbox(10);
  assertEquals(none.made.sendFullReport(OWN_STATE, null, NOW), []);
  assertEquals(none.made.tooLong(N1, NOW), [{
    kind: "excess",
    what: "report",
    by: N1,
    why: "the report for 1 resources exceeds the message size limit",
  }]);
});

Deno.test("if twenty nodes start simultaneously, a node sends fewer than 80 messages in the first 300 ms", () => {
  const rig = new Rig(clusterConfig({ nodes: 20 }));
  for (const name of rig.names) rig.start(name);
  rig.run(300);
  assert(rig.messagesSentBy(N1).length < 80, `${rig.messagesSentBy(N1).length} messages`);
});

Deno.test("a node requests a peer's missing report only after waiting long enough for a report in transit to arrive", () => {
  const { sent, made } = limitedOutbox(500, 600);
  const asked = (at: number): number => {
    made.noteMissingReport(N2, 200, asInstant(at));
    return sent.length;
  };
  assertEquals([asked(0), asked(200), asked(599), asked(600), asked(800)], [0, 0, 0, 1, 1]);
  assertEquals([asked(1200), asked(1300)], [2, 2]);
  made.noteReport(N2);
  assertEquals([asked(1900), asked(2400), asked(2500)], [2, 2, 3], "another one");
});

Deno.test("a node reports an operation as pending only if the operation is slow", () => {
  const reportedPendingStops = (slowest: number): number => {
    const temper = { slowestStart: slowest, slowestStop: slowest, startFails: 0 };
    const rig = new Rig(clusterConfig({ nodes: 2, ...WEB }), 1, temper);
    for (const name of rig.names) rig.start(name);
    // Time the move so that it starts between two heartbeats. Also keep n1's disk busy, so that n1
    // finishes saving the move request while it is stopping the first resource.
    rig.run(3100);
    rig.host(N1).disk.busyUntil = instantAfter(rig.now, 1.5);
    assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
    rig.steps.length = 0;
    const dc = rig.daemons.get(N1)!.node.snapshot(rig.now).coordinator;
    assertEquals(rig.sendRequest(N1, { kind: "move", unit: asUnitName("web"), to: N2 }), null);
    // If n1 is the DC, it has already sent a report that shows the first stop as pending. This
    // report must not be counted, so clear the recorded messages.
    if (dc === N1) rig.steps.length = 0;
    rig.run(1000);
    assertEquals(rig.runsOn(N2), ["vip", "nginx"]);
    return rig.messagesSentBy(N1).filter((message) =>
      message.kind === "report" &&
      Object.values(message.report.resources).some(({ busy }) => busy === "stop")
    ).length;
  };
  assertEquals(reportedPendingStops(3), 0);
  assert(reportedPendingStops(50) > 0);
});
