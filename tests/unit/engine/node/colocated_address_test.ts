/** Tests that an address follows stateless services alike, whichever constraint ties it to them. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { MINUTE, n1, n2, n3, ServiceRig } from "./service_rig.ts";

const SLOW = 20_000;
const FAILBACK = ["stop vip2 n1", "start vip2 n2"];

const tie = (resource: string, other: string): string =>
  `[[colocation]]\nresource = "${resource}"\nwith = "${other}"`;

const TIES: Readonly<Record<string, readonly string[]>> = {
  "both services": [tie("vip2", "nginx"), tie("vip2", "php")],
  "only the proxy": [tie("vip2", "nginx")],
};

const address = (host: number, drain = "10m"): readonly string[] => [
  'agent = "hb:vip"',
  `params = { address = "10.0.0.${host}/24", drain = "${drain}" }`,
];
const SERVICE = ['agent = "ocf:heartbeat:Dummy"', "stateless = true", 'monitor = "1s"'];

/** The group `web` prefers n1, and `vip2` prefers n2. */
class Sites extends ServiceRig {
  constructor(more: readonly string[], vip2 = address(102), nodes = 2) {
    super({
      nodes,
      cluster: ["auto_failback = true"],
      groups: ["web: vip1 nginx php prefer n1"],
      alone: ["vip2"],
      resource: {
        vip1: address(101),
        vip2: [...vip2, 'prefer = ["n2"]'],
        nginx: [...SERVICE, 'check = { http = "http://127.0.0.1/", interval = "500ms" }'],
        php: SERVICE,
      },
      more: ['[defaults.timeouts]\nstart = "110s"', ...more],
    });
  }

  slowStart(node: NodeName, id: string): this {
    this.host(node).duration = ({ resource, action }) =>
      resource.id === id && action === "start" ? SLOW : 10;
    return this;
  }

  standby(node: NodeName, on: boolean): void {
    assertEquals(this.sendRequest(n1, { kind: "standby", node, on }), null);
  }

  crashService(where: NodeName, id: string): void {
    let isDown = true;
    this.agent = (node, { resource, action }) => {
      if (node !== where || resource.id !== id) return null;
      isDown &&= action === "monitor";
      return isDown ? { kind: "exited", status: 7, output: "", notes: [] } : null;
    };
  }

  secondAddressDuring(millis: number): readonly string[] {
    return this.during(millis).filter((action) => action.includes("vip2"));
  }
}

for (const [name, ties] of Object.entries(TIES)) {
  for (const slow of ["nginx", "php"]) {
    Deno.test(`an address that is tied to ${name} fails back after ${slow} has started`, () => {
      const rig = new Sites(ties).boot();
      rig.standby(n2, true);
      rig.during(3000);
      rig.slowStart(n2, slow).standby(n2, false);
      assertEquals(rig.secondAddressDuring(SLOW / 2), []);
      assertMatch(rig.nagios(), /^CLUSTER WARN.*vip2.* is still starting on n2/);
      assertEquals(rig.secondAddressDuring(SLOW), FAILBACK);
      assertMatch(rig.nagios(), /^CLUSTER OK/);
    });
  }

  Deno.test(`the drain of an address that is tied to ${name} keeps all services`, () => {
    const rig = new Sites(ties).boot();
    const announce = (value: string | null): unknown =>
      rig.sendRequest(n2, {
        kind: "attribute",
        node: n2,
        scope: "reboot",
        name: "drain-vip2",
        value,
      });
    rig.host(n2).duration = ({ resource }) => resource.id === "vip2" ? 1000 : 10;
    rig.standby(n2, true);
    const early = rig.during(500);
    announce("3 closed 10.0.0.2");
    assertEquals([...early, ...rig.during(SLOW)], ["stop vip2 n2", "start vip2 n1"]);
    announce(null);
    assertEquals(rig.during(1000), ["stop php n2", "stop nginx n2"]);
  });

  Deno.test(`an address that is tied to ${name} starts although no check passes`, () => {
    const rig = new Sites(ties);
    rig.check = () => ({ verdict: "failed", cause: "status", detail: "status 503" });
    rig.boot().during(2 * MINUTE);
    assertEquals(rig.nodesRunning("vip2").length, 1);
  });

  Deno.test(`an address that is tied to ${name} leaves a crashed proxy until it is back`, () => {
    const rig = new Sites(ties).boot().slowStart(n2, "nginx");
    rig.crashService(n2, "nginx");
    assertEquals(rig.secondAddressDuring(SLOW / 2), ["stop vip2 n2", "start vip2 n1"]);
  });
}

Deno.test("an address stays when a service crashes that no colocation ties it to", () => {
  const rig = new Sites([tie("vip2", "nginx")]).boot().slowStart(n2, "php");
  rig.crashService(n2, "php");
  assertEquals(rig.secondAddressDuring(2 * SLOW), []);
});

Deno.test("the crash of a colocated stateless service moves no resource with state", () => {
  const rig = new Sites([tie("vip2", "nginx")], ['agent = "ocf:heartbeat:Dummy"']).boot();
  rig.slowStart(n2, "nginx").crashService(n2, "nginx");
  assertEquals(rig.during(2 * SLOW), ["stop nginx n2", "start nginx n2"]);
});

Deno.test("an address does not wait for a service that a location keeps off its node", () => {
  const ban = '[[location]]\nresource = "php"\nnode = "n2"\nscore = "-INFINITY"';
  const rig = new Sites([tie("vip2", "nginx"), ban]).boot();
  rig.standby(n2, true);
  rig.during(3000);
  assertNotMatch(rig.nagios(), /still starting/);
  rig.standby(n2, false);
  assertEquals(rig.secondAddressDuring(3000), FAILBACK);
});

Deno.test("a colocation set delays the failback too", () => {
  const set = '[[colocation]]\nsets = [{ resources = ["nginx", "vip2"] }]';
  const rig = new Sites([set], address(102, "off")).boot();
  rig.standby(n2, true);
  rig.during(3000);
  rig.slowStart(n2, "php").standby(n2, false);
  assertEquals(rig.secondAddressDuring(SLOW / 2), []);
  assertEquals(rig.secondAddressDuring(SLOW), FAILBACK);
});

Deno.test("hb move waits for the services behind the address", async () => {
  const rig = new Sites([tie("vip2", "nginx")]).boot();
  rig.standby(n2, true);
  rig.during(3000);
  rig.slowStart(n2, "php").standby(n2, false);
  rig.during(2000);
  assertMatch(await hb(rig, n1, "move vip2 n2"), /^\[0\] vip2 now runs on n2/);
  assertEquals(rig.actions.slice(-3), ["start php n2", ...FAILBACK]);
});

Deno.test("a restart of each daemon in turn, as in an upgrade, moves no address", () => {
  const rig = new Sites([tie("vip2", "nginx")]).boot();
  rig.during(5000);
  for (const node of rig.names) {
    rig.kill(node);
    rig.start(node);
    assertEquals(rig.during(SLOW), [], node);
  }
  assertEquals([rig.nodesRunning("vip1"), rig.nodesRunning("vip2")], [[n1], [n2]]);
});

for (const event of ["standby", "power loss"]) {
  Deno.test(`after a ${event}, an address passes over its preferred node that is starting`, () => {
    const rig = new Sites([tie("vip2", "nginx")], address(102), 3).boot();
    rig.standby(n2, true);
    rig.during(3000);
    rig.slowStart(n2, "nginx").standby(n2, false);
    rig.during(1000);
    const [from, to] = rig.runsOn(n1).includes("vip2") ? [n1, n3] : [n3, n1];
    if (event === "standby") rig.standby(from, true);
    else rig.crash(from);
    const starts = rig.secondAddressDuring(SLOW / 2).filter((one) => one.startsWith("start"));
    assertEquals(starts, [`start vip2 ${to}`]);
  });
}
