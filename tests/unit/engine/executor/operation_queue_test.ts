/** Tests the limit on concurrently running agents, and the order in which queued operations run. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  createOneOffOperation,
  type ResourceAgentOperation,
} from "../../../../src/engine/executor/mod.ts";
import { OperationQueue } from "../../../../src/engine/executor/operation_queue.ts";
import { type AgentAction, asInstant, NEVER } from "../../../../src/model/mod.ts";
import { resource } from "./agents.ts";

const DUMMY = resource("ocf:heartbeat:Dummy");

const work = (id: number, action: AgentAction, of = DUMMY): ResourceAgentOperation => ({
  ...createOneOffOperation(of, action, 20_000),
  id,
});

const begin = (workload: OperationQueue, limit: number, now = 0): readonly number[] =>
  workload.begin(limit, asInstant(now)).map(({ id }) => id);

function submitted(...operations: readonly ResourceAgentOperation[]): OperationQueue {
  const workload = new OperationQueue();
  for (const operation of operations) workload.submit(operation);
  return workload;
}

Deno.test("starts and stops run before probes and monitors, and each queue is first in, first out", () => {
  const workload = submitted(
    work(1, "probe"),
    work(2, "monitor"),
    work(3, "start"),
    work(4, "stop"),
  );
  assertEquals(begin(workload, 3), [3, 4, 1]);
  assertEquals(begin(workload, 3), []);
  workload.end(4);
  assertEquals(begin(workload, 3), [2]);
});

Deno.test("operations of a built-in agent bypass the concurrency limit", () => {
  const vip = resource("hb:vip");
  const workload = submitted(work(1, "start"), work(2, "start"), work(3, "start", vip));
  assertEquals(begin(workload, 1), [3, 1]);
});

Deno.test("an agent that has run for two seconds no longer counts toward the concurrency limit", () => {
  const workload = submitted(work(1, "start"), work(2, "monitor"));
  assertEquals(begin(workload, 1), [1]);
  assertEquals(workload.deadline, 2000);
  assertEquals(begin(workload, 1, 1999), []);
  assertEquals(begin(workload, 1, 2000), [2]);
  assertEquals(workload.deadline, NEVER);
});

Deno.test("a queued operation can be withdrawn, but a running one cannot", () => {
  const workload = submitted(work(1, "start"), work(2, "start"));
  assertEquals(begin(workload, 1), [1]);
  assertEquals([workload.withdraw(1), workload.withdraw(2)], [false, true]);
  workload.end(1);
  assertEquals(begin(workload, 1), []);
});

Deno.test("the operation queue runs no operation with a concurrency limit of 0, and every operation with an infinite limit", () => {
  const workload = submitted(work(1, "start"), work(2, "probe"), work(3, "monitor"));
  assertEquals(begin(workload, 0), []);
  assertEquals(begin(workload, Infinity), [1, 2, 3]);
});
