/** Changes to a running resource: reloads and live migration. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  agentTraitsFromMetadata,
  canReloadDefinition,
  parseAgentMetadataXml,
  resourceInstancesOf,
} from "../../../../src/engine/executor/mod.ts";
import { asNodeName, asResourceId, asUnitName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { resource } from "./agents.ts";
import { dummyResource, ERROR, ExecutorRig, NOT_RUNNING, OK } from "./executor_rig.ts";

const VM = dummyResource("vm");
const changed = (params: Record<string, string>) => dummyResource("vm", { params });

Deno.test("a node reports a changed resource as reloadable only if its agent can reload every changed parameter", () => {
  const rig = ExecutorRig.busy(VM).configure(changed({ reloadable: "1" }));
  assertEquals(rig.of("vm").definition, '["vm",{}]');
  assertEquals(rig.of("vm").reloadsTo, '["vm",{"reloadable":"1"}]');
  rig.configure(changed({ reloadable: "1", other: "2" }));
  assertEquals(rig.of("vm").reloadsTo, null);
});

Deno.test("a resource's reload action applies changed parameters without a restart", () => {
  const rig = ExecutorRig.busy(VM).configure(changed({ reloadable: "1" }));
  rig.order("vm", "reload");
  const [operation] = rig.running.values();
  assertEquals(
    [operation?.reloadAs, operation?.resource.params],
    ["reload-agent", {
      reloadable: "1",
    }],
  );
  rig.end(OK);
  assertEquals(rig.of("vm").definition, '["vm",{"reloadable":"1"}]');
  assertEquals(rig.of("vm").state, "started");
  rig.order("vm", "reload").end(ERROR);
  assertEquals([rig.state("vm"), rig.of("vm").failcount], ["failed", 0]);
});

Deno.test("an agent's reloadable parameters are those marked `reloadable` for reload-agent, or those not marked `unique` for reload", () => {
  const agent = (action: string) => {
    const parsed = parseAgentMetadataXml(`<resource-agent name="x"><parameters>
      <parameter name="a" unique="1" reloadable="1"/><parameter name="b" unique="0"/>
      <parameter name="c" unique-group="g"/></parameters>
      <actions><action name="${action}" timeout="20"/></actions></resource-agent>`);
    if (!parsed.ok) throw new Error(parsed.problem);
    const { reload } = agentTraitsFromMetadata(parsed.value);
    return reload && [reload.action, ...reload.parameters];
  };
  assertEquals(agent("reload-agent"), ["reload-agent", "a"]);
  assertEquals(agent("reload"), ["reload", "b"]);
  assertEquals(agent("start"), null);
});

Deno.test("if a resource's agent changes, hb cannot apply the change with a reload action", () => {
  const agents = new Map([
    ["lsb:x", {
      timeouts: {},
      reload: { action: "reload" as const, parameters: new Set<string>() },
    }],
  ]);
  assertEquals(canReloadDefinition(resource("lsb:x"), resource("lsb:x"), agents), true);
  assertEquals(canReloadDefinition(resource("lsb:y"), resource("lsb:x"), agents), false);
});

Deno.test("during a live migration, the source node reports the migration until its stop, and the target node until migrate_from succeeds", () => {
  const source = ExecutorRig.busy(VM);
  const meta = { migrate_source: "n1", migrate_target: "n2" };
  source.order("vm", "migrate_to", undefined, 1, meta).end(OK).tick(99_999);
  assertEquals(source.of("vm").migration, { kind: "to", node: asNodeName("n2") });
  assertEquals([source.state("vm"), ...source.begun], ["stopped", "migrate_to vm"]);
  assertEquals(source.of("vm").startedFor, null);
  assertEquals(source.order("vm", "stop").end(OK).of("vm").migration, null);

  const target = ExecutorRig.idle(VM).order("vm", "migrate_from", undefined, 1, meta);
  assertEquals(target.of("vm").migration, { kind: "from", node: asNodeName("n1") });
  target.end(OK).tick(10_000);
  assertEquals([target.state("vm"), target.of("vm").migration], ["started", null]);
  assertEquals(target.begun, ["migrate_from vm", "monitor vm"]);
});

Deno.test("if migrate_from fails, the target node marks the resource as failed but does not increase its fail count", () => {
  const meta = { migrate_source: "n1", migrate_target: "n2" };
  const rig = ExecutorRig.idle(VM).order("vm", "migrate_from", undefined, 1, meta).end(NOT_RUNNING);
  assertEquals([rig.state("vm"), rig.of("vm").failcount], ["failed", 0]);
  assertEquals(rig.of("vm").migration, { kind: "from", node: asNodeName("n1") });
  assertEquals(rig.order("vm", "stop").end(OK).of("vm").migration, null);
});

Deno.test("a monitor does not run while it is disabled or before its start delay has passed", () => {
  const monitors = [
    { interval: 1000, depth: 0, role: null, enabled: false },
    { interval: 2000, depth: 10, role: null, startDelay: 5000 },
  ];
  const rig = ExecutorRig.busy(dummyResource("vm", { monitors })).tick(6999);
  assertEquals(rig.begun, []);
  assertEquals(rig.tick(7000).begun, ["monitor10 vm"]);
});

Deno.test("instances of a unique clone get numbered ids, and those of an anonymous clone share one id", () => {
  const config = clusterConfig({ nodes: 3, groups: ["g: a b"], alone: ["c"] });
  const clone = (of: string, globallyUnique: boolean) => ({
    name: asUnitName(`${of}-clone`),
    of: asResourceId(of),
    prefer: [],
    meta: { globallyUnique, cloneNodeMax: 2, cloneMax: globallyUnique ? 2 : 9 },
  });
  const ids = (clones: ReturnType<typeof clone>[]) =>
    resourceInstancesOf({ ...config, clones }).map(([{ id }, traits]) =>
      `${id} ${traits?.nodeMax ?? "-"}`
    );
  assertEquals(ids([clone("g", true)]), ["a:0 2", "a:1 2", "b:0 2", "b:1 2", "c -"]);
  assertEquals(ids([clone("c", false)]), ["a -", "b -", "c 1"]);
});
