/** Tests that a group follows the instances of its stateless member. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch } from "@std/assert";
import { asResourceId, asUnitName, type NodeName } from "../../../../src/model/mod.ts";
import {
  checkNodeCanTakeOver,
  checkNodeRunsUnit,
  findUnitViewByName,
} from "../../../../src/views/status/http/health_endpoints.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";

const SLOW = 5000;
const MOVE = ["stop vip n1", "start vip n2"];

const shape = (stateless = true): ClusterShape => ({
  nodes: 2,
  groups: ["web: vip nginx prefer n1"],
  resource: {
    nginx: ['agent = "ocf:heartbeat:Dummy"', `stateless = ${stateless}`, 'monitor = "1s"'],
  },
});

/** Slows down the start and stop of nginx. The rig records an action when it ends. */
function slowOn(node: NodeName, rig: ServiceRig): ServiceRig {
  rig.host(node).duration = ({ resource, action }) =>
    resource.id === "nginx" && (action === "start" || action === "stop") ? SLOW : 10;
  return rig;
}

function crash(rig: ServiceRig, where: NodeName, canStart = true): void {
  let isDown = true;
  rig.agent = (node, { resource, action }) => {
    if (node !== where || resource.id !== "nginx" || action === "stop") return null;
    if (action === "start" && canStart) isDown = false;
    return isDown
      ? { kind: "exited", status: action === "start" ? 1 : 7, output: "", notes: [] }
      : null;
  };
}

Deno.test("the virtual IP does not wait for another node's instance to start", () => {
  const rig = slowOn(n2, new ServiceRig(shape())).boot();
  assertEquals(rig.actions, ["start nginx n1", "start vip n1"]);
});

Deno.test("the first start waits for the preferred node, even if that node is slow", () => {
  const rig = new ServiceRig(shape());
  rig.host(n1).duration = ({ resource }) => resource.id === "nginx" ? 1000 : 10;
  rig.readiness.enable();
  rig.readiness.duration = SLOW;
  assertEquals(rig.boot().actions, ["start nginx n2", "start nginx n1", "start vip n1"]);
});

Deno.test("the virtual IP leaves before the instance stops, and fails back only after it has started", () => {
  const rig = slowOn(n1, new ServiceRig({ ...shape(), cluster: ["auto_failback = true"] }).boot());
  rig.sendRequest(n1, { kind: "standby", node: n1, on: true });
  assertEquals(rig.during(500), MOVE);
  assertEquals(rig.during(SLOW), ["stop nginx n1"]);
  rig.sendRequest(n1, { kind: "standby", node: n1, on: false });
  assertEquals(rig.during(2 * SLOW), ["start nginx n1", "stop vip n2", "start vip n1"]);
});

Deno.test("the virtual IP leaves a crashed instance without waiting for its restart", () => {
  const rig = slowOn(n1, new ServiceRig(shape()).boot());
  crash(rig, n1);
  assertEquals(rig.during(1500), MOVE);
  assertEquals(rig.during(3 * SLOW), ["stop nginx n1", "start nginx n1"]);
});

Deno.test("a broken standby instance is a warning that a cleanup of the group clears", () => {
  const rig = new ServiceRig(shape()).boot();
  crash(rig, n2, false);
  assertEquals(rig.during(20_000).filter((action) => !action.endsWith("nginx n2")), []);
  assertMatch(rig.nagios(), /^CLUSTER WARN: Failover not possible: web would be down/);
  const refusal = rig.sendRequest(n1, { kind: "move", unit: asUnitName("web"), to: n2 });
  assertMatch(refusal ?? "", /nginx cannot run on n2/);
  rig.agent = () => null;
  rig.sendRequest(n1, { kind: "cleanup", resource: asResourceId("web"), node: null });
  assertEquals(rig.during(500), ["start nginx n2"]);
});

Deno.test("a node is active only with both the virtual IP and an instance", () => {
  const rig = new ServiceRig(shape()).boot();
  const passing = (check: typeof checkNodeRunsUnit, name: string) =>
    rig.names.filter((node) => {
      const status = rig.status(node);
      return check(status, findUnitViewByName(status.snapshot, name) ?? null).every(({ problem }) =>
        problem === null
      );
    });
  for (const name of ["web", ""]) {
    assertEquals(passing(checkNodeRunsUnit, name), [n1]);
    assertEquals(passing(checkNodeCanTakeOver, name), [n2]);
  }
  rig.sendRequest(n1, { kind: "standby", node: n2, on: true });
  crash(slowOn(n1, rig), n1);
  assertEquals(rig.during(2000), ["stop nginx n2"]);
  assertEquals(passing(checkNodeRunsUnit, "web"), []);
});

Deno.test("adding and removing the key never stops the active instance", () => {
  const rig = new ServiceRig(shape(false)).boot();
  for (const node of rig.names) rig.reload(node, clusterConfig(shape()));
  assertEquals(rig.during(3000), ["start nginx n2"]);
  rig.sendRequest(n1, { kind: "move", unit: asUnitName("web"), to: n2 });
  assertEquals(rig.during(3000), MOVE);
  for (const node of rig.names) rig.reload(node, clusterConfig(shape(false)));
  assertEquals(rig.during(3000), ["stop nginx n1"]);
  assertMatch(rig.nagios(), /^CLUSTER OK/);
});

Deno.test("an instance does not wait for a start that is under way on another node", () => {
  const rig = slowOn(n2, new ServiceRig(shape()));
  rig.host(n1).duration = ({ action }) => action === "probe" ? 500 : 10;
  assertEquals(rig.boot().actions, ["start nginx n1", "start vip n1"]);
});

Deno.test("a crashed instance restarts while the other node's instance is still starting", () => {
  const rig = slowOn(n2, new ServiceRig(shape())).boot();
  crash(rig, n1);
  assertEquals(rig.during(1500), ["stop nginx n1", "start nginx n1"]);
});
