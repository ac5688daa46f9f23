/** Tests which stops may drain, and that the stateless service outlasts the drain. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch } from "@std/assert";
import { asUnitName, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

const shape = (service = "stateless = true", more = ""): ClusterShape => ({
  nodes: 2,
  groups: ["web: vip nginx prefer n1"],
  resource: {
    vip: ['agent = "hb:vip"', `params = { address = "10.0.0.100/24", drain = "10m"${more} }`],
    nginx: ['agent = "ocf:heartbeat:Dummy"', service, 'monitor = "1s"'],
  },
});

/** Announces a drain when a marked stop begins, as the daemon does. */
class DrainRig extends ServiceRig {
  readonly drains: NodeName[] = [];
  isBroken = false;

  constructor(cluster = shape()) {
    super(cluster);
    this.agent = (node, { resource, action, meta }) => {
      if ("drain" in meta) this.drains.push(node);
      return this.isBroken && node === n1 && resource.id === "nginx" && action === "monitor"
        ? { kind: "exited", status: 7, output: "", notes: [] }
        : null;
    };
    this.boot();
    this.host(n1).duration = ({ resource, action }) =>
      resource.id === "vip" && action === "stop" ? 300 : 10;
  }

  announce(value: string | null): void {
    this.sendRequest(n1, {
      kind: "attribute",
      node: n1,
      scope: "reboot",
      name: "drain-vip",
      value,
    });
  }

  /** Runs a planned stop of the virtual IP on n1, which still has connections afterwards. */
  drain(): readonly string[] {
    const early = this.during(150);
    this.announce("3 closed 10.0.0.1");
    return [...early, ...this.during(MINUTE)];
  }
}

const MOVE = ["stop vip n1", "start vip n2"];

Deno.test("a standby stops the service only after the drain", () => {
  const rig = new DrainRig();
  rig.sendRequest(n1, { kind: "standby", node: n1, on: true });
  assertEquals([rig.drain(), rig.drains], [MOVE, [n1]]);
  rig.announce(null);
  assertEquals(rig.during(1000), ["stop nginx n1"]);
});

const beside = (service: string, score = '"INFINITY"'): ClusterShape => ({
  ...shape(service),
  groups: ["web: vip prefer n1", "proxy: other nginx prefer n2"],
  more: ["[[colocation]]", 'resource = "web"', 'with = "nginx"', `score = ${score}`],
});

Deno.test("an address that is colocated with another group's service drains too", () => {
  const rig = new DrainRig(beside("stateless = true"));
  rig.sendRequest(n1, { kind: "standby", node: n1, on: true });
  assertEquals([rig.drain(), rig.drains], [MOVE, [n1]]);
  rig.announce(null);
  assertEquals(rig.during(1000), ["stop nginx n1"]);
});

Deno.test("a shutdown waits for a drain that outlasts the limit of a stalled shutdown", () => {
  const rig = new DrainRig();
  rig.sendInput(n1, { kind: "leave" });
  assertEquals([rig.drain(), rig.drains], [MOVE, [n1]]);
  rig.announce(null);
  assertEquals(rig.during(1000), ["stop nginx n1"]);
});

Deno.test("the virtual IP fails over to a node that is draining, without a restart of its service", () => {
  const rig = new DrainRig();
  rig.sendRequest(n1, { kind: "standby", node: n1, on: true });
  rig.drain();
  rig.sendRequest(n1, { kind: "standby", node: n1, on: false });
  rig.crash(n2);
  assertEquals(rig.during(MINUTE), ["start vip n1"]);
});

Deno.test("a service that fails during a drain is recovered immediately", () => {
  const rig = new DrainRig();
  rig.sendRequest(n1, { kind: "standby", node: n1, on: true });
  rig.drain();
  rig.isBroken = true;
  assertEquals(rig.during(2000), ["stop nginx n1"]);
});

Deno.test("neither a failure nor a stop without a move drains", () => {
  const failed = new DrainRig();
  failed.isBroken = true;
  assertMatch(failed.during(2000).join(), /start vip n2/);
  const stopped = new DrainRig();
  stopped.sendRequest(n1, { kind: "target", name: asUnitName("web"), role: "stopped" });
  assertMatch(stopped.during(2000).join(), /stop vip n1.*stop nginx n1/);
  assertEquals([failed.drains, stopped.drains], [[], []]);
});

Deno.test("drain is refused beside a service with state, and with routes", () => {
  const errorOf = (bad: ClusterShape): string => {
    try {
      clusterConfig(bad);
      return "accepted";
    } catch (error) {
      return String(error);
    }
  };
  assertMatch(errorOf(shape("")), /Cannot drain vip: nginx, in the same group, is not stateless/);
  assertMatch(errorOf({ ...shape(), groups: ["web: vip"] }), /needs a service with stateless/);
  assertMatch(errorOf(beside("")), /needs a service with stateless/);
  assertMatch(errorOf(beside("stateless = true", "10")), /needs a service with stateless/);
  assertMatch(errorOf(shape(undefined, ", source = true")), /remove drain, or routes and source/);
  const colocated = (resource: string, other: string, score: string): ClusterShape => ({
    ...shape(),
    more: [
      ...["[[resource]]", 'name = "db"', 'agent = "ocf:pacemaker:Stateful"'],
      ...["[[clone]]", 'name = "data"', 'of = "db"', "promotable = true"],
      ...["[[resource]]", 'name = "fs"', 'agent = "ocf:heartbeat:Dummy"'],
      ...["[[resource]]", 'name = "ping"', 'agent = "ocf:heartbeat:Dummy"'],
      ...["[[clone]]", 'name = "pings"', 'of = "ping"'],
      ...["[[colocation]]", `resource = "${resource}"`, `with = "${other}"`, `score = ${score}`],
      ...other === "data" ? ['with_role = "promoted"'] : [],
    ],
  });
  assertMatch(errorOf(colocated("web", "data", '"INFINITY"')), /data, .*colocat.*not stateless/);
  assertMatch(errorOf(colocated("web", "fs", '"INFINITY"')), /fs, .*colocat.*not stateless/);
  assertMatch(errorOf(colocated("fs", "web", '"INFINITY"')), /fs, .*colocat.*not stateless/);
  assertEquals(errorOf(colocated("web", "fs", '"-INFINITY"')), "accepted");
  assertEquals(errorOf(colocated("web", "fs", "10")), "accepted");
  assertEquals(errorOf(colocated("web", "pings", '"INFINITY"')), "accepted");
});
