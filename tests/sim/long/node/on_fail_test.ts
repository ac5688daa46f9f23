/** Crosses every `on_fail` value with every action, and judges the hosts by the manual's text. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { isOnFailValidForAction } from "../../../../src/config/mod.ts";
import {
  type ActionWithConfigurableTimeout,
  asResourceId,
  asUnitName,
  type NodeName,
  type OnFail,
} from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { exitOutcome, SimulatedHost } from "../../cluster/host.ts";
import { n1, n2, ServiceRig } from "../../../unit/engine/node/service_rig.ts";

const db = asResourceId("db");
const DUMMY = 'agent = "ocf:heartbeat:Dummy"';
const FENCING = [
  '[fencing]\naction = "off"',
  '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]',
];

interface Case {
  /** The node on which the action runs after `cause`. Initially, n1 has the service. */
  readonly on: NodeName;
  readonly cause?: (rig: ServiceRig, shape: ClusterShape) => void;
  readonly promotable?: true;
  readonly lines?: readonly string[];
}

const move = (unit: string) => (rig: ServiceRig) =>
  assertEquals(rig.sendRequest(n1, { kind: "move", unit: asUnitName(unit), to: n2 }), null);

function changeParameter(rig: ServiceRig, shape: ClusterShape): void {
  const reload = { action: "reload-agent", parameters: new Set(["size"]) } as const;
  const agents = new Map([["ocf:heartbeat:Dummy", { timeouts: {}, reload, secrets: [] }]]);
  const resource = {
    ...shape.resource,
    db: [...shape.resource!["db"]!, 'params = { size = "2" }'],
  };
  const deliver = rig.deliver.bind(rig);
  rig.deliver = (name, daemon, input) =>
    deliver(name, daemon, "agents" in input ? { ...input, agents } : input);
  for (const name of rig.names) rig.reload(name, clusterConfig({ ...shape, resource }));
}

const CASES: Readonly<Record<ActionWithConfigurableTimeout, readonly Case[]>> = {
  start: [{ on: n2, cause: move("db") }],
  stop: [{ on: n1, cause: move("db") }],
  monitor: [{ on: n1 }, { on: n1, promotable: true }],
  promote: [{ on: n2, cause: move("data"), promotable: true }],
  demote: [{ on: n1, cause: move("data"), promotable: true }],
  notify: [{ on: n1, cause: move("data"), promotable: true }],
  reload: [{ on: n1, cause: changeParameter }],
  migrate_to: [{ on: n1, cause: move("db"), lines: ["allow_migrate = true"] }],
  migrate_from: [{ on: n2, cause: move("db"), lines: ["allow_migrate = true"] }],
};

/** A cluster in which one action has failed. `other` is an unrelated resource on the same node. */
class Failure {
  readonly rig: ServiceRig;
  /** The actions on db that followed the failure on its node. */
  readonly later: string[] = [];
  hasFailed = false;
  isRepaired = false;

  constructor(
    readonly action: ActionWithConfigurableTimeout,
    policy: OnFail,
    readonly at: Case,
    fencing = FENCING,
  ) {
    const { on, promotable, lines = [] } = at;
    const monitor = `, interval = "1s"${promotable ? ', role = "promoted"' : ""}`;
    const keys = `name = "${action}", on_fail = "${policy}"${action === "monitor" ? monitor : ""}`;
    const clone = `[[clone]]\nname = "data"\nof = "db"\npromotable = true\nnotify = ${
      action === "notify"
    }`;
    const shape = {
      nodes: 2,
      alone: ["db"],
      groups: [`rest: other prefer ${on}`],
      resource: {
        db: [DUMMY, `operation = [{ ${keys} }]`, promotable ? "" : 'prefer = ["n1"]', ...lines],
      },
      more: [...fencing, promotable ? clone : ""],
    };
    const rig = this.rig = new ServiceRig(shape);
    for (const name of promotable ? rig.names : []) {
      rig.host(name).scoreAfter = (one) =>
        one.action === "start" && one.resource.id === db ? "10" : null;
    }
    rig.boot();
    if (this.serving[0] === n2) {
      rig.sendRequest(n1, { kind: "move", unit: asUnitName("data"), to: n1 });
      rig.run(1000);
    }
    assertEquals(this.serving, [n1]);
    rig.agent = (node, operation) => {
      if (node !== on || operation.resource.id !== db || this.isRepaired) return null;
      const isQuery = operation.action === "monitor" || operation.action === "probe";
      if (this.hasFailed && !isQuery) this.later.push(operation.action);
      // A monitor fails until hb acts. Another action fails once.
      if (
        action === "monitor"
          ? !isQuery || this.later.length > 0
          : this.hasFailed || operation.action !== action
      ) return null;
      this.hasFailed = true;
      // Administrators ignore an agent that does its work but returns an error.
      if (policy === "ignore") {
        SimulatedHost.prototype.perform.call(rig.host(on), operation, rig.now);
      }
      return exitOutcome(1);
    };
    at.cause?.(rig, shape);
    rig.run(3000);
    assert(this.hasFailed, "the action has run");
  }

  get serving(): readonly NodeName[] {
    const role = this.at.promotable ? "promoted" : "running";
    return this.rig.names.filter((name) => this.rig.host(name)[role].has(db));
  }

  restartDaemon(): void {
    this.rig.kill(this.at.on);
    this.rig.start(this.at.on);
    this.rig.run(4000);
  }
}

const MANUAL: Readonly<Record<OnFail, readonly [string, (failure: Failure) => void]>> = {
  restart: ["stops the resource and starts it again", ({ later, serving }) => {
    assertEquals([later.includes("stop"), serving.length], [true, 1]);
  }],
  ignore: ["treats the operation as successful", ({ action, later, serving }) => {
    assertEquals(serving, action === "monitor" || action === "reload" ? [n1] : [n2]);
    assertEquals(later.includes("stop"), action === "migrate_to");
  }],
  block: ["takes no further action on the resource", ({ rig, at, later, serving }) => {
    assertEquals(later, []);
    assert(serving.length <= 1);
    if (!at.promotable) assertEquals(serving.filter((node) => node !== at.on), []);
    assertMatch(rig.nagios(), /CRIT.*hb cleanup db/);
  }],
  stop: ["stops it and keeps it stopped", ({ rig, at }) => {
    assertEquals(
      rig.nodesRunning("db"),
      rig.names.filter((node) => at.promotable && node !== at.on),
    );
    assertEquals(rig.runsOn(at.on), ["other"]);
    assertMatch(rig.nagios(), /on_fail keeps it stopped.*hb cleanup db/);
  }],
  standby: ["moves all resources off the node", ({ rig, at, serving }) => {
    assertEquals([rig.runsOn(at.on), serving.length, rig.nodesRunning("other").length], [[], 1, 1]);
    assertMatch(rig.nagios(), /on_fail keeps that node in standby.*hb cleanup db/);
  }],
  fence: ["fences the node", ({ rig, at, serving }) => {
    assertEquals([rig.host(at.on).boots, serving.length], [1, 1]);
  }],
  demote: ["demotes the instance without stopping it", ({ later, serving }) => {
    assertEquals([later[0], later.includes("stop"), serving.length], ["demote", false, 1]);
  }],
};

for (const action of Object.keys(CASES) as ActionWithConfigurableTimeout[]) {
  for (const at of CASES[action]) {
    for (const policy of Object.keys(MANUAL) as OnFail[]) {
      if (!isOnFailValidForAction(action, at.promotable ? "promoted" : null, policy)) continue;
      // A failed notification has no effect, and a failed stop allows no restart.
      const isDefaultStop = action === "stop" && policy === "restart";
      const effect = action === "notify" ? "ignore" : isDefaultStop ? "fence" : policy;
      const [sentence, verify] = MANUAL[effect];
      const what = `${action}${at.promotable ? " of a replica" : ""}`;
      Deno.test(`on_fail = "${policy}" for ${what} ${sentence}, also after a daemon restart`, () => {
        const failure = new Failure(action, policy, at);
        const { rig } = failure;
        if (effect === "fence") rig.run(10_000);
        verify(failure);
        if (effect === "fence") rig.restorePower(at.on);
        failure.restartDaemon();
        verify(failure);
        assertEquals(rig.host(at.on).boots, effect === "fence" ? 1 : 0);
        if (!["block", "stop", "standby"].includes(effect)) return;
        failure.isRepaired = true;
        rig.sendRequest(n1, { kind: "cleanup", resource: db, node: null });
        rig.run(2000);
        assertEquals(failure.serving.length, 1);
        // The restarted replica needs 10 s to become current.
        if (at.promotable) rig.run(10_000);
        assertMatch(rig.nagios(), /^CLUSTER OK/);
      });
    }
  }
}

Deno.test('without fencing, on_fail = "fence" keeps the resource stopped', () => {
  MANUAL.stop[1](new Failure("monitor", "fence", { on: n1 }, []));
});

Deno.test('on_fail = "block" holds if the probe after a daemon restart finds the service dead', () => {
  const failure = new Failure("monitor", "block", { on: n1 });
  failure.isRepaired = true;
  failure.rig.host(n1).running.delete(db);
  failure.restartDaemon();
  assertEquals(failure.serving, []);
});

Deno.test('on_fail = "stop" ends when the failure expires', () => {
  const failure = new Failure("monitor", "stop", { on: n1, lines: ['failure_timeout = "5s"'] });
  assertEquals(failure.serving, []);
  failure.rig.run(5000);
  assertEquals(failure.serving, [n1]);
});

Deno.test("a node that returns with a failure does not hold the copy that has replaced its own", () => {
  const { rig } = new Failure("monitor", "stop", { on: n1 }, []);
  rig.kill(n1);
  rig.run(10_000);
  assertEquals(rig.nodesRunning("db"), [n2]);
  rig.host(n1).running.clear();
  rig.start(n1);
  assertEquals(rig.during(4000), []);
  rig.sendRequest(n1, { kind: "standby", node: n2, on: true });
  rig.run(2000);
  assertEquals(rig.nodesRunning("db"), [n1]);
});

Deno.test("a new on_fail does not apply to a failure from which the resource has recovered", () => {
  const { rig } = new Failure("monitor", "restart", { on: n1 }, []);
  const operation = 'operation = [{ name = "monitor", interval = "1s", on_fail = "stop" }]';
  const shape = { nodes: 2, alone: ["db"], resource: { db: [DUMMY, operation] } };
  for (const name of rig.names) rig.reload(name, clusterConfig(shape));
  assertEquals(rig.during(3000), ["stop other n1"]);
});

Deno.test("no dependent starts without a resource that on_fail holds", () => {
  for (const policy of ["block", "stop"]) {
    const operation = `operation = [{ name = "start", on_fail = "${policy}" }]`;
    const groups = ["all: fs db app prefer n1"];
    const rig = new ServiceRig({ nodes: 2, groups, resource: { db: [DUMMY, operation] } });
    rig.agent = (_, { action, resource }) =>
      action === "start" && resource.id === db ? exitOutcome(1) : null;
    assertEquals(rig.boot().nodesRunning("app"), [], policy);
    rig.kill(n1);
    rig.start(n1);
    assertEquals(rig.during(3000), [], policy);
  }
});
