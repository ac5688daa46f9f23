/** Tests that hb cuts no client of a service that is only busy, and still recovers a frozen one. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch } from "@std/assert";
import { asResourceId, type HealthCheckResult } from "../../../../src/model/mod.ts";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

const FROZEN = { verdict: "failed", cause: "timeout", detail: "no response" } as const;
const BUSY = { ...FROZEN, sign: "busy" } as const;
const SLOW = { ...FROZEN, sign: "slow" } as const;
const WAITING = { ...SLOW, isWaiting: true } as const;
const ERROR: HealthCheckResult = { verdict: "failed", cause: "status", detail: "HTTP status 500" };
const [AWAY, BACK] = [["stop vip n1", "start vip n2"], ["stop vip n2", "start vip n1"]];
const restartOn = (node: string) => [`stop nginx ${node}`, `start nginx ${node}`];

function site(drain: string, stateless = true, nodes = 2, keys = "") {
  const rig = new ServiceRig({
    nodes,
    groups: ["web: vip nginx prefer n1"],
    resource: {
      vip: ['agent = "hb:vip"', `params = { address = "10.0.0.100/24", drain = "${drain}" }`],
      nginx: [
        'agent = "ocf:heartbeat:Dummy"',
        `stateless = ${stateless}`,
        `check = { http = "http://127.0.0.1/", interval = "500ms", timeout = "750ms"${keys} }`,
      ],
    },
  }).boot();
  const marks: (string | undefined)[] = [];
  rig.agent = (_, { resource, action, meta }) => {
    if (resource.id === "vip" && action === "stop") marks.push(meta["drain"]);
    return null;
  };
  return Object.assign(rig, { marks });
}

Deno.test("a busy proxy warns immediately, hands new clients over with a drain, and keeps running", () => {
  const rig = site("60s");
  rig.check = (node) => node === n1 ? BUSY : null;
  assertEquals(rig.during(2000), AWAY);
  assertMatch(rig.nagios(), /^CLUSTER WARN: Health check failed: .* overloaded.*check\.fall/);
  assertEquals([rig.during(6 * MINUTE), rig.marks], [[], ["unplanned"]]);
});

Deno.test("a busy service stays if a move would cut its clients, until it freezes", () => {
  for (const rig of [site("off"), site("off", false)]) {
    rig.check = (node) => node === n1 ? BUSY : null;
    assertEquals(rig.during(6 * MINUTE), []);
    rig.host(n1).frozenServices.add(asResourceId("nginx"));
    assertMatch(rig.during(12_000).join(), /stop nginx n1/);
    assertEquals(rig.nodesRunning("vip"), [n2]);
  }
});

Deno.test("a single instance rides out a pause of 9 s with an alarm, but not a longer one", () => {
  const rig = site("off", false);
  rig.check = () => FROZEN;
  assertEquals(rig.during(1200), []);
  assertMatch(rig.nagios(), /^CLUSTER CRIT/);
  assertEquals(rig.during(8000), []);
  rig.check = () => null;
  assertEquals(rig.during(2000), []);
  assertMatch(rig.nagios(), /^CLUSTER OK/);
  rig.check = (node) => node === n1 ? FROZEN : null;
  assertEquals(rig.during(11_500), ["stop nginx n1", ...AWAY, "start nginx n2"]);
});

Deno.test("a fault that follows the address moves it less and less often", () => {
  for (const fault of [BUSY, ERROR]) {
    const rig = site("60s");
    rig.check = (node) => rig.runsOn(node).includes("vip") ? fault : null;
    assertEquals(rig.during(55_000), AWAY);
    assertMatch(rig.nagios(), /The fault has followed the virtual IP/);
    assertEquals([1, 2, 3, 4].map(() => rig.during(MINUTE)), [BACK, AWAY, [], BACK]);
  }
});

Deno.test("a stall of all nodes restarts only the standby, even if that recovers first", () => {
  for (const fault of [SLOW, FROZEN]) {
    const rig = site("60s");
    rig.check = () => fault;
    assertEquals(rig.during(3 * MINUTE), restartOn(n2));
    rig.check = (node) => node === n1 ? fault : null;
    assertEquals(rig.during(3000), []);
  }
});

Deno.test("the last proxy is not restarted for a backend that stalls for 40 s", () => {
  const rig = site("60s");
  rig.crash(n2);
  rig.during(20_000);
  rig.check = () => SLOW;
  assertEquals(rig.during(40_000), []);
});

Deno.test("a server that answers no request loses the address, and restarts after two minutes", () => {
  for (const fault of [SLOW, { ...SLOW, servesClients: true } as const]) {
    const rig = site("60s");
    rig.check = (node) => node === n1 ? fault : null;
    assertEquals([2000, 115_000, 8000].map((time) => rig.during(time)), [AWAY, [], restartOn(n1)]);
  }
});

Deno.test("a proxy that reports its backend's timeouts loses only the address", () => {
  const rig = site("60s");
  rig.check = (node) => node === n1 ? { ...SLOW, mayRespond: true } : null;
  assertEquals(rig.during(4 * MINUTE), AWAY);
});

Deno.test("a WebSocket delays the recovery of a single instance to two minutes", () => {
  const rig = site("off", false);
  let attempts = 0;
  rig.check = (node) =>
    node !== n1 ? null : ++attempts % 40 === 0 ? { ...SLOW, servesClients: true } : SLOW;
  assertEquals(rig.during(115_000), []);
  assertEquals(rig.during(10_000), ["stop nginx n1", ...AWAY, "start nginx n2"]);
});

Deno.test("if a quarter of the requests hang, hb warns and drains, but cuts nothing", () => {
  for (const [rig, actions] of [[site("60s"), AWAY], [site("off", false), []]] as const) {
    let attempts = 0;
    rig.check = (node) => node === n1 && ++attempts % 4 === 0 ? FROZEN : null;
    assertEquals([rig.during(MINUTE), rig.during(10 * MINUTE)], [actions, []]);
    assertMatch(rig.nagios(), /^CLUSTER (WARN|CRIT).*some of the requests.*check\.fall/);
  }
});

Deno.test("an occasional slow request raises no alarm", () => {
  const rig = site("60s");
  let attempts = 0;
  rig.check = (node) => node === n1 && ++attempts % 30 === 0 ? FROZEN : null;
  assertEquals(rig.during(3 * MINUTE), []);
  assertMatch(rig.nagios(), /^CLUSTER OK/);
});

Deno.test("after a rush, a real failure moves the address immediately, but another wave does not", () => {
  for (const [fault, actions] of [[ERROR, BACK], [BUSY, []]] as const) {
    const rig = site("60s");
    rig.check = (node) => rig.runsOn(node).includes("vip") ? BUSY : null;
    assertEquals(rig.during(18_000), AWAY);
    rig.check = () => null;
    rig.during(10_000);
    rig.check = (node) => node === n2 ? fault : null;
    assertEquals(rig.during(3000), actions);
  }
});

Deno.test("after errors that followed the address have ended, a first rush moves it", () => {
  const rig = site("60s");
  rig.check = (node) => rig.runsOn(node).includes("vip") ? ERROR : null;
  assertEquals(rig.during(18_000), AWAY);
  rig.check = () => null;
  rig.during(10_000);
  rig.check = (node) => node === n2 ? BUSY : null;
  assertEquals(rig.during(3000), BACK);
});

Deno.test("a rush soon after a failover for errors is a new fault, and moves the address", () => {
  const rig = site("60s");
  rig.check = (node) => node === n1 ? ERROR : null;
  assertEquals(rig.during(3000), AWAY);
  rig.check = () => null;
  rig.during(15_000);
  rig.check = (node) => node === n2 ? BUSY : null;
  assertEquals(rig.during(3000), BACK);
});

for (const [symptom, full] of Object.entries({ BUSY, SLOW, WAITING })) {
  Deno.test(`a standby's earlier errors hold the address on a ${symptom} node only briefly`, () => {
    const cases = [
      [ERROR, 14_000, 8000, AWAY],
      [ERROR, 20_000, 5000, []],
      [ERROR, 4000, 8000, []],
      [FROZEN, 14_000, 8000, []],
    ] as const;
    for (const [fault, last, lasts, actions] of cases) {
      const rig = site("60s");
      for (const pause of [MINUTE, MINUTE, MINUTE, MINUTE, last]) {
        rig.check = (node) => node === n2 ? fault : null;
        rig.during(4000);
        rig.check = () => null;
        rig.during(pause);
      }
      rig.check = (node) => node === n1 ? full : null;
      assertEquals(rig.during(lasts), actions, `${fault.detail}, ${last} ms before ${lasts} ms`);
    }
  });
}

Deno.test("single timeouts after a standby's errors do not hold the address on a full node", () => {
  const rig = site("60s");
  for (const pause of [MINUTE, MINUTE, MINUTE, MINUTE, MINUTE, 17_000]) {
    rig.check = (node) => node === n2 ? ERROR : null;
    rig.during(4000);
    rig.check = () => null;
    rig.during(pause);
  }
  for (let miss = 0; miss < 5; miss++) {
    let attempts = 0;
    rig.check = (node) => node === n2 && attempts++ === 0 ? FROZEN : null;
    rig.during(20_000);
  }
  rig.check = () => FROZEN;
  rig.during(1200);
  rig.check = () => null;
  assertEquals(rig.during(2000), []);
  rig.check = (node) => node === n1 ? BUSY : null;
  assertEquals(rig.during(8000), AWAY);
});

Deno.test("a rush that fills the new node slowly has followed the address", () => {
  const rig = site("60s");
  rig.check = (node) => node === n1 ? BUSY : null;
  assertEquals(rig.during(3000), AWAY);
  rig.check = () => null;
  rig.during(15_000);
  rig.check = (node) => node === n2 ? BUSY : null;
  assertEquals(rig.during(3000), []);
});

Deno.test("with fall, a stalled queue moves a frozen server, but not a full one", () => {
  for (const [fault, actions] of [[FROZEN, AWAY], [BUSY, []]] as const) {
    const rig = site("off", true, 2, ", fall = 2");
    rig.check = (node) => node === n1 ? { ...fault, isQueueStalled: true } : null;
    assertEquals(rig.during(5000), actions);
  }
});

Deno.test("hb restart takes the instances in turn, the active one last and with drains", () => {
  for (const name of ["web", "nginx"]) {
    const rig = site("60s", true, 3);
    assertEquals(rig.sendRequest(n2, { kind: "restart", name }), null);
    assertEquals(rig.during(20_000).filter((action) => action.includes("nginx")), [
      ...["n2", "n3", "n1"].flatMap(restartOn),
    ]);
    assertEquals([rig.marks, rig.nodesRunning("vip")], [["true", "true"], [n1]]);
    assertEquals(rig.status().snapshot.wishes.turns, undefined);
  }
});

Deno.test("each turn of hb restart names the administrator, so that it raises no alert", () => {
  const rig = site("60s");
  rig.sendRequest(n2, { kind: "restart", name: "nginx" }, "ann");
  rig.during(20_000);
  const users = rig.reports(n1).flatMap((event) => event.kind === "setting" ? [event.user] : []);
  assertEquals(new Set(users), new Set(["ann"]));
});

Deno.test("hb restart spares the active instance if the standby does not recover", () => {
  const rig = site("60s");
  rig.sendRequest(n1, { kind: "restart", name: "nginx" });
  rig.check = (node) => node === n2 ? ERROR : null;
  assertEquals(rig.during(MINUTE), restartOn(n2));
  assertEquals(rig.status().snapshot.wishes.turns, undefined);
});
