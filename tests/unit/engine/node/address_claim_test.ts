import { assert, assertEquals } from "@std/assert";
import { asNodeName, asResourceId, instantAfter } from "../../../../src/model/mod.ts";
import { Rig, WEB } from "./rig.ts";

const [n1, n2, n3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];
const VIP = asResourceId("vip");

const mayClaim = (rig: Rig, node = n1, delay = 0): boolean =>
  rig.daemons.get(node)!.node.mayClaimAddress(
    VIP,
    instantAfter(rig.host(node).clock.at(rig.now), delay),
  );

Deno.test("only the active node may re-add a virtual IP or send gratuitous ARP, even after its daemon restarts", () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  assertEquals([mayClaim(rig), mayClaim(rig, n2)], [true, false]);
  rig.kill(n1);
  rig.start(n1);
  assertEquals(mayClaim(rig), false);
  assert(rig.until(() => mayClaim(rig), 1000) !== null);
});

Deno.test("once a node has begun to stop a virtual IP, it may not re-add the address or send gratuitous ARP for it", () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  rig.sendInput(n1, {
    kind: "request",
    id: 0,
    request: { kind: "standby", node: n1, on: true },
    wall: 0,
  });
  const isStopping = () =>
    rig.effects(n1, "runAgent").some(({ operation }) =>
      operation.action === "stop" && operation.resource.id === VIP
    );
  assert(rig.until(isStopping, 1000) !== null);
  assertEquals(rig.until(() => mayClaim(rig), 1000), null);
});

Deno.test("a node without quorum may not re-add a virtual IP or send gratuitous ARP for it", () => {
  const rig = Rig.settled({ ...WEB, nodes: 3 });
  for (const peer of [n2, n3]) rig.network.cut(n1, peer);
  assert(rig.until(() => !mayClaim(rig), 10_000) !== null);
  assertEquals([n1, n2, n3].map((node) => rig.runsOn(node).includes(VIP)), [true, false, false]);
});

Deno.test("immediately after a long pause, a daemon may not re-add a virtual IP or send gratuitous ARP", () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  assertEquals(mayClaim(rig, n1, rig.config.deadtime), false);
  rig.crash(n2);
  rig.run(3 * rig.config.deadtime);
  assertEquals([mayClaim(rig), mayClaim(rig, n1, rig.config.initdead)], [true, false]);
});

Deno.test("if a virtual IP is unmanaged or in maintenance, the node may not re-add it or send gratuitous ARP for it", () => {
  for (
    const request of [
      { kind: "manage", name: "web", on: false },
      { kind: "maintenance", node: n1, on: true },
      { kind: "maintenance", node: null, on: true },
    ] as const
  ) {
    const rig = Rig.settled({ ...WEB, nodes: 2 });
    for (const on of [request.on, !request.on]) {
      rig.sendInput(n1, { kind: "request", id: 0, request: { ...request, on }, wall: 0 });
      rig.run(500);
      assertEquals(mayClaim(rig), on !== request.on);
    }
  }
});
