/**
 * Two hosts with the same node name: a cloned host, a snapshot rollback, or a virtual machine that
 * was copied with its memory.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { Random } from "../../../../src/base/mod.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import { Node } from "../../../../src/engine/node/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { HostClock } from "../../../sim/cluster/clock.ts";
import { CURRENT_RELEASE, randomForGeneration, TEST_KEYS } from "../../../sim/cluster/cluster.ts";
import { STRICT_GUARD } from "../../../sim/cluster/daemon.ts";
import { SimulatedHost } from "../../../sim/cluster/host.ts";
import { LossyRig } from "./lossy_rig.ts";

const AGENT_TIMING = { slowestStart: 50, slowestStop: 50, startFails: 0 };

const started = () => LossyRig.started(clusterConfig({ nodes: 3, groups: ["web: vip"] }), 4000);

const createNode = (rig: LossyRig, name: NodeName, generation: number, boot: string) =>
  new Node({
    text: "",
    config: rig.config,
    number: 0,
    next: null,
    self: name,
    generation,
    keys: TEST_KEYS,
    release: CURRENT_RELEASE,
    saved: null,
    lease: null,
    boot,
    agents: new Map(),
    guard: STRICT_GUARD,
    processors: 2,
    random: randomForGeneration(name, generation),
    now: rig.host(name).clock.at(1000 as never),
    wall: 1000,
  });

const daemonOf = (node: Node) => ({
  node,
  paused: false,
  waiting: [],
  cancelled: new Set<number>(),
  agents: new Map(),
  wakeAt: -1 as never,
});

/**
 * Adds a second host that impersonates the node `name`. It sends under that name and receives a
 * copy of the node's datagrams.
 */
function join(rig: LossyRig, name: NodeName, node: Node, running: Iterable<never>): NodeName {
  const clone = `${name}-clone` as NodeName;
  const host = new SimulatedHost(new Random(9), AGENT_TIMING, new HostClock());
  for (const id of running) host.running.add(id);
  rig.hosts.set(clone, host);
  const daemon = daemonOf(node) as never;
  const give = rig.deliver.bind(rig);
  rig.deliver = (to, receiver, input) => {
    give(to, receiver, input);
    if (to === name && input.kind === "datagram") give(clone, daemon, input);
  };
  rig.daemons.set(clone, daemon);
  rig.deliver(clone, daemon, { kind: "wake" });
  return clone;
}

Deno.test("if a cloned host uses the active node's name, hb warns about the duplicate name and starts no resources on that host", () => {
  const rig = started();
  const coordinator = rig.leader;
  const activeNode = rig.names.find((name) => name !== coordinator)!;
  rig.place("web", activeNode);
  const found = rig.splitBrainsDuring(() => {
    join(rig, activeNode, createNode(rig, activeNode, 1000, "boot of the clone"), []);
    rig.run(20_000);
  });
  assertEquals([found, rig.activeNodesOf("vip")], [[], [activeNode]]);
  const warnings = rig.log.filter(({ what }) =>
    typeof what !== "string" && what.kind === "sameName"
  );
  assert(warnings.length >= 2, `${warnings.length} warnings`);
});

Deno.test("a host that reboots within deadtime rejoins without a split brain", () => {
  const rig = started();
  const [activeNode] = rig.activeNodesOf("vip") as [NodeName];
  const found = rig.splitBrainsDuring(() => {
    rig.crash(activeNode);
    rig.run(300);
    rig.start(activeNode);
    rig.run(10_000);
  });
  assertEquals([found, rig.activeNodesOf("vip").length], [[], 1]);
  const other = rig.names.find((name) => name !== activeNode)!;
  const seen = rig.daemons.get(other)?.node.snapshot(rig.now).nodes
    .find(({ name }) => name === activeNode);
  assertEquals(seen?.standing, "online");
});

Deno.test("a virtual machine detects a snapshot rollback, stops its resources and rejoins", () => {
  const rig = started();
  const [activeNode] = rig.activeNodesOf("vip") as [NodeName];
  const copy = createNode(rig, activeNode, 1, rig.host(activeNode).boot);
  const at = rig.now;
  for (const { name, input, now } of rig.steps) if (name === activeNode) copy.step(input, now);
  const running = [...rig.host(activeNode).running];
  rig.run(60_000);
  rig.crash(activeNode);
  rig.run(5000);
  for (const id of running) rig.host(activeNode).running.add(id);
  rig.host(activeNode).clock.pauseFor(rig.now - at);
  const daemon = daemonOf(copy) as never;
  rig.daemons.set(activeNode, daemon);
  rig.deliver(activeNode, daemon, { kind: "wake" });
  const alone = rig.until(() => rig.activeNodesOf("vip").length === 1, 2000);
  assert(alone !== null && alone < 500, `split brain lasted ${alone} ms`);
  rig.run(20_000);
  const { phase, coordinator } = rig.daemons.get(activeNode)!.node.snapshot(rig.now);
  assertEquals([phase, coordinator !== null, rig.activeNodesOf("vip").length], ["joined", true, 1]);
});

Deno.test("if the active node's virtual machine is copied with its memory, only one of the two machines keeps the resource", () => {
  const rig = started();
  const [activeNode] = rig.activeNodesOf("vip") as [NodeName];
  const copy = createNode(rig, activeNode, 1, rig.host(activeNode).boot);
  for (const { name, input, now } of rig.steps) if (name === activeNode) copy.step(input, now);
  join(rig, activeNode, copy, [...rig.host(activeNode).running] as never[]);
  const alone = rig.until(() => rig.activeNodesOf("vip").length < 2, 20_000);
  // Allow 10 s to detect the duplicate node. Detection is slower than on real hosts, because the
  // two simulated copies send identical messages at first.
  assert(alone !== null && alone < 10_000, `split brain lasted ${alone} ms`);
  assertEquals(rig.splitBrainsDuring(() => rig.run(20_000)), []);
  assertEquals(rig.activeNodesOf("vip").length, 1);
});

Deno.test("while a cloned host is present, nodes send only full heartbeats, which it can read", () => {
  const rig = started();
  const [n1, n2] = rig.names as [NodeName, NodeName];
  const abbreviates = (): boolean => {
    rig.steps.length = 0;
    rig.run(1000);
    return rig.effects(n2, "send").some(({ messageKind }) => messageKind === "beat");
  };
  assert(abbreviates());
  join(rig, n1, createNode(rig, n1, 1000, "boot of the clone"), []);
  rig.run(1000);
  assert(!abbreviates());
});
