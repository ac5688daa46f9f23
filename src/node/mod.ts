/**
 * The engine: one node of the cluster, behind one door.
 *
 *     Input, now ─► inbox ─► membership ─► leadership ─► coordination ─► instructions ─► executor
 *                                                                 Effect[] ◄─ outbox ◄──────┘
 *
 * `Node` (`node.ts`) hands each input to its parts (`node_parts.ts`) in turn. It has no clock and no timer
 * and never waits. So a program around it brings the inputs and carries out the effects:
 *
 *     const node = new Node(init); // `init.generation` is on the disk already.
 *     let input: Input = { kind: "wake" };
 *     while (true) {
 *       for (const effect of node.step(input, clock.now())) {
 *         if (effect.kind === "exit") return effect.code;
 *         world.carryOut(effect); // In this order. An answer, such as `agentFinished`, is an input later.
 *       }
 *       // A datagram, an answer or a request; null: none has come by the deadline.
 *       const next = await world.nextInput({ until: node.deadline() });
 *       input = next ?? { kind: "wake" };
 *     }
 *
 * That is `io/daemon/driver.ts`, which also notices when the process itself was stopped. The simulator
 * (`tests/sim/cluster.ts`) is another such program, with drawn clocks, networks, disks and agents.
 *
 * Invariants:
 * - The same inputs at the same times give the same effects. `init.random` is the only source of chance.
 * - After each step `deadline()` is later than the time of the step.
 * - The generation is on the disk before the node is made. Epochs contain it, so they need no write.
 */
export * from "./effect.ts";
export type { Event } from "../model/mod.ts";
export { takeHostNews } from "./host_news.ts";
export * from "./input.ts";
export { Deadlines } from "./deadlines.ts";
export { JunkLog } from "./limited_events.ts";
export { LocalStop } from "./local_stop.ts";
export { Node } from "./node.ts";
export { type KeptConfig, type NodeInit, resumeConfig } from "./node_init.ts";
export { OwnLinks } from "./own_links.ts";
export * from "./saved_state.ts";
export * from "./snapshot.ts";
export { viewUnits } from "./view_unit.ts";
