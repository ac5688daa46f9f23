/** Tests the outages on which hb does not act, but of which it must warn. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch } from "@std/assert";
import { Random } from "../../../../src/base/mod.ts";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { maintain, restart } from "./maintenance_rig.ts";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

const site = (): ServiceRig =>
  new ServiceRig({
    nodes: 2,
    groups: ["web: vip nginx prefer n1"],
    resource: {
      nginx: [
        'agent = "ocf:heartbeat:Dummy"',
        "stateless = true",
        'check = { http = "http://127.0.0.1/", interval = "500ms" }',
      ],
    },
  }).boot();

Deno.test("frequent errors on all nodes warn and move nothing, and rare errors do neither", () => {
  for (
    const [share, status] of [
      [0.3, /^CLUSTER WARN: Health check fails often/],
      [0.02, /^CLUSTER OK/],
    ] as const
  ) {
    const [rig, random] = [site(), new Random(1)];
    rig.check = () =>
      random.between(0, 99) < 100 * share
        ? { verdict: "failed", cause: "status", detail: "HTTP status 500" }
        : null;
    assertEquals(rig.during(MINUTE), []);
    assertMatch(rig.nagios(), status);
    rig.check = () => null;
    assertEquals(rig.during(15_000), []);
    assertMatch(rig.nagios(), /^CLUSTER OK/);
  }
});

function reboot(rig: ServiceRig, node: NodeName): void {
  rig.sendInput(node, { kind: "leave" });
  rig.run(3000);
  rig.crash(node);
  rig.start(node);
  rig.run(8000);
}

const ONLY_SUSPENDED = /^CLUSTER WARN: Failover suspended[^;]* \|/;

Deno.test("an address that a reboot has removed during maintenance warns until it runs", () => {
  const rig = site();
  maintain(rig, true, null);
  reboot(rig, n1);
  for (const disturb of [restart, reboot]) {
    for (const node of rig.names) {
      assertMatch(rig.nagios(node), /^CLUSTER WARN: Stopped by a reboot/);
    }
    disturb(rig, n1);
  }
  rig.host(n2).running.add(asResourceId("vip"));
  rig.sendRequest(n2, { kind: "cleanup", resource: asResourceId("web"), node: null });
  rig.run(3000);
  assertMatch(rig.nagios(), ONLY_SUSPENDED);
});

Deno.test("manual work and a standby's reboot during maintenance raise no further warning", () => {
  const rig = site();
  maintain(rig, true, null);
  reboot(rig, n2);
  assertMatch(rig.nagios(), ONLY_SUSPENDED);
  rig.host(n1).running.clear();
  restart(rig, n1);
  assertMatch(rig.nagios(), ONLY_SUSPENDED);
});
