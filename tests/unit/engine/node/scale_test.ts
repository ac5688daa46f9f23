/**
 * Tests that the engine's work, such as the number of plans and file writes, stays small with many
 * virtual IPs.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { Executor } from "../../../../src/engine/executor/mod.ts";
import { ConfigDigests } from "../../../../src/config/mod.ts";
import {
  asInstant,
  asNodeName,
  asResourceId,
  carrierLossAttributeName,
  MAX_TRANSIENT_ATTRIBUTES,
  type NodeName,
} from "../../../../src/model/mod.ts";
import type { EngineInput } from "../../../../src/engine/node/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { dummyResource, ExecutorRig } from "../executor/executor_rig.ts";
import { type SimulatedDaemon, TEST_LINK } from "../../../sim/cluster/cluster.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2] = [asNodeName("n1"), asNodeName("n2")];

/**
 * A simulated cluster that collects agent results for 100 ms, and then delivers them to the engine
 * together.
 */
class BatchingRig extends Rig {
  readonly #results = new Map<SimulatedDaemon, EngineInput[]>();

  override deliver(name: NodeName, daemon: SimulatedDaemon, input: EngineInput): void {
    if (input.kind !== "agentFinished") return super.deliver(name, daemon, input);
    const inputs = this.#results.get(daemon) ?? [];
    this.#results.set(daemon, inputs);
    if (inputs.push(input) > 1) return;
    this.onHost(
      name,
      100,
      () => super.deliver(name, daemon, { kind: "batch", inputs: inputs.splice(0) }),
    );
  }
}

Deno.test("if a carrier loss moves many virtual IPs, the failover needs at most 6 plans and 8 state file writes", () => {
  const alone = Array.from({ length: MAX_TRANSIENT_ATTRIBUTES + 20 }, (_, at) => `v${at}`);
  const resource = Object.fromEntries(alone.map((id, at) => [id, [
    'agent = "hb:vip"',
    `params = { address = "10.1.${at >> 7}.${1 + at % 128}/32", interface = "eth1" }`,
  ]]));
  const rig = new BatchingRig(clusterConfig({ nodes: 2, alone, resource }));
  for (const name of rig.names) rig.start(name);
  rig.run(2000);
  assertEquals(rig.runsOn(N1).length, alone.length / 2);
  rig.steps.length = 0;
  const attribute = { kind: "attribute", node: N1, value: "out", scope: "reboot" } as const;
  const inputs = alone.map((id): EngineInput => ({
    kind: "request",
    id: 0,
    wall: rig.now,
    request: { ...attribute, name: carrierLossAttributeName(asResourceId(id)) },
  }));
  rig.sendInput(N1, { kind: "batch", inputs });
  const plans = new Set<unknown>();
  for (let time = 0; time < 1000; time += 1) {
    rig.run(1);
    for (const { node: { lastPlan } } of rig.daemons.values()) if (lastPlan) plans.add(lastPlan);
  }
  assertEquals([rig.runsOn(N1).length, rig.runsOn(N2).length], [0, alone.length]);
  assert(plans.size > 1 && plans.size <= 6, `${plans.size} plans`);
  const writes = rig.names.flatMap((name) => rig.effects(name, "persist")).length;
  assert(writes <= 8, `${writes} writes of the state file`);
  assertEquals(rig.sendRequest(N1, { ...attribute, name: "other" }), null);
});

/** Returns how often `run` makes the engine iterate over its resources (`Executor.tick`). */
function countVisits(run: () => void): number {
  const { tick } = Executor.prototype;
  let visits = 0;
  Executor.prototype.tick = function (now) {
    visits += 1;
    tick.call(this, now);
  };
  try {
    run();
  } finally {
    Executor.prototype.tick = tick;
  }
  return visits;
}

Deno.test("a discarded datagram does not make the engine iterate over its resources", () => {
  const rig = new Rig(clusterConfig({ nodes: 3, ...WEB }));
  for (const name of [N1, N2]) rig.start(name);
  rig.run(1100);
  const datagrams = [N1, N2].flatMap((name) => rig.effects(name, "send"));
  const replay = () => {
    for (const { datagram: bytes } of datagrams) {
      rig.sendInput(N1, { kind: "datagram", link: TEST_LINK, bytes });
    }
  };
  // The first replay makes the engine log an event, which is extra work. Measure only the second
  // replay.
  replay();
  const visits = countVisits(replay);
  assert(datagrams.length > 10);
  assertEquals(visits, 0);
});

Deno.test("an incremental report omits an unchanged resource even if that resource has not been probed yet", () => {
  const { executor } = new ExecutorRig([dummyResource("a")]);
  assertEquals(Object.keys(executor.changesSince(0, asInstant(0)).resources), ["a"]);
  assertEquals(executor.changesSince(executor.version, asInstant(0)).resources, {});
});

Deno.test("relaying a message fragment does not make the engine iterate over its resources", () => {
  const rig = new Rig(clusterConfig({ nodes: 3, ...WEB }));
  const N3 = asNodeName("n3");
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  rig.network.cut(N2, N3);
  rig.run(3000);
  const from = rig.effects(N2, "send").length;
  for (let at = 0; at < 20; at += 1) {
    const [name, value] = [`a${at}`, "x".repeat(200)];
    rig.sendRequest(N2, { kind: "attribute", node: N2, name, value, scope: "forever" });
  }
  const datagrams = rig.effects(N2, "send").slice(from).filter(({ messageKind }) =>
    messageKind === "report"
  );
  // Pick a datagram that is not the report's last fragment. All fragments except the last have the
  // maximum length.
  const full = Math.max(...datagrams.map(({ datagram }) => datagram.length));
  const first = datagrams.find(({ datagram }) => datagram.length === full);
  const before = rig.effects(N1, "send").length;
  const visits = countVisits(() =>
    rig.sendInput(N1, { kind: "datagram", link: TEST_LINK, bytes: first!.datagram })
  );
  assertEquals(rig.effects(N1, "send").slice(before).map(({ to }) => to), [N3]);
  assertEquals(visits, 0);
});

Deno.test("gaining quorum does not recompute the configuration's digests", () => {
  const rig = new Rig(clusterConfig({ nodes: 2, ...WEB }));
  const { ofResource } = ConfigDigests.prototype;
  const used = new Set<ConfigDigests>();
  ConfigDigests.prototype.ofResource = function (resource) {
    used.add(this);
    return ofResource.call(this, resource);
  };
  try {
    for (const name of rig.names) rig.start(name);
    rig.run(3000);
  } finally {
    ConfigDigests.prototype.ofResource = ofResource;
  }
  assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
  assertEquals(used.size, rig.names.length);
});
