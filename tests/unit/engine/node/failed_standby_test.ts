/** Tests that `hb standby` and `hb online` fail if a patch script must not continue. */
import "../../../support/pure.ts";
import { assertEquals, assertLess, assertMatch } from "@std/assert";
import { type HealthCheckResult, type NodeName } from "../../../../src/model/mod.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { exited } from "../executor/executor_rig.ts";
import { n1, n2, n3, ServiceRig } from "./service_rig.ts";

const ERROR: HealthCheckResult = { verdict: "failed", cause: "status", detail: "HTTP status 502" };
const NGINX = [
  'agent = "ocf:heartbeat:nginx"',
  'check = { http = "http://127.0.0.1/", interval = "500ms" }',
];
const STATELESS = { resource: { nginx: [...NGINX, "stateless = true"] } };
const CLONE = '[[clone]]\nname = "replicas"\nof = "db"\npromotable = true';

function site(shape: Partial<ClusterShape> = {}): ServiceRig {
  const web = { nodes: 2, groups: ["web: vip nginx prefer n1"], resource: { nginx: NGINX } };
  const rig = new ServiceRig({ ...web, ...shape });
  for (const name of rig.names) {
    rig.host(name).scoreAfter = ({ action, resource }) =>
      action === "start" && resource.id === "db" ? (name === n1 ? "10" : "5") : null;
  }
  rig.readiness.enable();
  return rig.boot();
}

function breakOn(rig: ServiceRig, nodes: readonly NodeName[], broken = "start nginx"): ServiceRig {
  rig.agent = (node, { action, resource }) =>
    nodes.includes(node) && `${action} ${resource.id}` === broken ? exited(1, "no port") : null;
  return rig;
}

function crash(rig: ServiceRig, node: NodeName): ServiceRig {
  rig.crash(node);
  rig.during(10_000);
  return rig;
}

const isInStandby = (rig: ServiceRig, node: NodeName): boolean =>
  rig.status().snapshot.nodes.some(({ name, standby }) => name === node && standby);

Deno.test("hb standby refuses to stop the last copy while the peer is only offline", async () => {
  for (const shape of [{}, STATELESS]) {
    const rig = crash(site(shape), n2);
    assertMatch(
      await hb(rig, n1, "standby"),
      /^\[1\].*n2 is not online\. Nothing was changed.*--force/,
    );
    assertEquals(rig.during(5000), []);
  }
});

Deno.test("--force, Pacemaker's tools and an agent still stop the last copy", async () => {
  const agent = {
    environment: (name: string) => name === "OCF_RESOURCE_INSTANCE" ? "r" : undefined,
  };
  const tools = ["pcs node standby n1", "crm node standby n1", "crm_standby -N n1 -v on"];
  const lines = ["standby --force", ...tools.map((line) => `tool ${line}`)];
  for (
    const [line, io] of [...lines.map((line) => [line, {}] as const), ["standby", agent] as const]
  ) {
    const rig = crash(site(), n2);
    assertMatch(await hb(rig, n1, line, io), /^\[0\]/, line);
    rig.during(2000);
    assertEquals(rig.nodesRunning("vip"), [], line);
  }
});

Deno.test("an offline node refuses a standby only if no other can take over", async () => {
  const rig = site({ nodes: 3 });
  await hb(rig, n1, "ban web n2");
  assertMatch(await hb(crash(rig, n3), n1, "standby"), /^\[1\].*web would stop/);
  assertMatch(await hb(crash(site({ nodes: 3 }), n3), n1, "standby"), /^\[0\].*now runs on n2/);
});

Deno.test("a standby fails and ends if the successor cannot start", async () => {
  for (const line of ["standby", "standby --keep-services"]) {
    const rig = breakOn(site(), [n2]);
    const output = await hb(rig, n1, line);
    assertMatch(output, /^\[1\][^]*Cannot set n1 to standby: web is not running: .*n2/);
    assertMatch(output, /standby of n1 has ended.*\nweb runs on n1/);
    assertEquals([isInStandby(rig, n1), rig.nodesRunning("nginx")], [false, [n1]]);
  }
});

Deno.test("a standby fails and ends if the successor's check does not pass", async () => {
  const rig = site();
  rig.check = (node) => node === n2 ? ERROR : null;
  assertMatch(
    await hb(rig, n1, "standby --timeout 10s"),
    /^\[1\][^]*health check of nginx fails on n2/,
  );
  assertEquals([isInStandby(rig, n1), rig.nodesRunning("nginx")], [false, [n1]]);
});

Deno.test("a standby fails and ends if the replica cannot be promoted", async () => {
  const rig = site({ more: ['[[resource]]\nname = "db"\nagent = "ocf:heartbeat:redis"', CLONE] });
  rig.during(20_000);
  breakOn(rig, [n2], "promote db");
  assertMatch(await hb(rig, n1, "standby"), /^\[1\][^]*replicas runs on n1/);
  assertEquals(isInStandby(rig, n1), false);
});

Deno.test("a standby remains if a third node starts, the check failed before, or it is forced", async () => {
  assertMatch(await hb(breakOn(site({ nodes: 3 }), [n2]), n1, "standby"), /^\[0\].*runs on n3/);
  for (const line of ["standby --force", "tool pcs node standby n1"]) {
    const rig = breakOn(site(), [n2]);
    assertMatch(await hb(rig, n1, line), /^\[0\][^]*SERVICE DOWN/);
    assertEquals(isInStandby(rig, n1), true);
  }
  const rig = site();
  rig.check = () => ERROR;
  rig.during(2000);
  assertMatch(await hb(rig, n1, "standby"), /^\[0\]/);
});

async function resting(shape: Partial<ClusterShape> = STATELESS): Promise<ServiceRig> {
  const rig = site(shape);
  assertMatch(await hb(rig, n1, "standby n2"), /^\[0\]/);
  return rig;
}

Deno.test("the loss of the successor during the move ends a standby", async () => {
  const rig = site();
  rig.agent = (node, { action, resource }) => {
    if (node === n1 && action === "stop" && resource.id === "nginx") rig.crash(n2);
    return null;
  };
  assertMatch(await hb(rig, n1, "standby"), /^\[1\][^]*web runs on n1/);
  assertEquals([isInStandby(rig, n1), rig.nodesRunning("nginx")], [false, [n1]]);
});

const CANNOT_SERVE = "^\\[1\\] Node cannot serve: n2 is no longer in standby, but ";

Deno.test("hb online fails if a stateless service works only on the other node", async () => {
  const rig = breakOn(await resting(), [n2]);
  assertMatch(await hb(rig, n2, "online"), RegExp(`${CANNOT_SERVE}nginx has not started on n2`));
  assertEquals(isInStandby(rig, n2), false);
  assertMatch(await hb(rig, n2, "tool pcs node unstandby n2"), /^\[0\][^]*not confirmed/);
  const wrong = await resting();
  wrong.check = (node) => node === n2 ? ERROR : null;
  assertMatch(await hb(wrong, n2, "online --timeout 10s"), RegExp(`${CANNOT_SERVE}.*nginx.*502`));
});

Deno.test("hb online fails if only its node rejects a server's configuration", async () => {
  for (const [nodes, result] of [[[n2], /^\[1\].*syntax error/], [[n1, n2], /^\[0\]/]] as const) {
    const rig = await resting({});
    for (const node of nodes) rig.readiness.breakOn(node, "nginx");
    assertMatch(await hb(rig, n2, "online"), result);
  }
});

Deno.test("hb online does not judge a preflight that may wait for a replica", async () => {
  const rig = await resting();
  rig.readiness.breakOn(n2, "vip");
  assertMatch(await hb(rig, n2, "online"), /^\[0\] n2 is online[^\n]*\s*$/);
});

Deno.test("hb online only warns of a fault that the other node has or may cure", async () => {
  const rig = await resting();
  rig.check = () => ERROR;
  rig.during(3000);
  assertMatch(await hb(rig, n2, "online"), /^\[0\][^]*Warning: .*502/);
  const cold = await resting();
  await hb(cold, n1, "standby --force");
  assertMatch(await hb(breakOn(cold, [n2]), n2, "online"), /^\[0\][^]*not confirmed/);
  const alone = breakOn(crash(await resting(), n1), [n2]);
  assertMatch(await hb(alone, n2, "online"), RegExp(CANNOT_SERVE));
});

Deno.test("hb online succeeds for a node that is not meant to serve now", async () => {
  for (
    const line of [
      "stop web",
      "stop nginx",
      "ban nginx n2",
      "unmanage web",
      "maintenance on n2",
    ]
  ) {
    const rig = breakOn(await resting(), [n2]);
    assertMatch(await hb(rig, n1, line), /^\[0\]/, line);
    assertMatch(await hb(rig, n2, "online"), /^\[0\] n2 is online[^\n]*\s*$/, line);
  }
  for (const line of ["stop vip", "ban web n2"]) {
    const rig = breakOn(await resting(), [n2]);
    await hb(rig, n1, line);
    assertMatch(await hb(rig, n2, "online"), /^\[0\][^]*not confirmed/, line);
  }
  assertMatch(await hb(crash(await resting(), n2), n1, "online n2"), /^\[0\].*still OFFLINE/);
  const rig = site({ ...STATELESS, more: ['[[node]]\nname = "n3"\nwitness = true'] });
  await hb(rig, n1, "standby n3");
  assertMatch(await hb(rig, n1, "online n3"), /^\[0\] n3 is online[^\n]*\s*$/);
});

/** Makes the check on n2 fail for 25 s, which outlasts the start's own wait. */
function warmUp(rig: ServiceRig, result: HealthCheckResult): ServiceRig {
  const end = rig.now + 25_000;
  rig.check = (node) => node === n2 && rig.now < end ? result : null;
  return rig;
}

const UNAVAILABLE: HealthCheckResult = { ...ERROR, detail: "HTTP status 503", isTemporary: true };

Deno.test("hb online gives a running service the whole timeout to pass its check", async () => {
  for (const result of [ERROR, UNAVAILABLE]) {
    const rig = warmUp(await resting(), result);
    assertMatch(await hb(rig, n2, "online --timeout 2m"), /^\[0\] n2 is online[^\n]*\s*$/);
  }
});

Deno.test("hb standby gives a running successor the whole timeout to pass its check", async () => {
  for (const result of [ERROR, UNAVAILABLE]) {
    const rig = warmUp(site(), result);
    assertMatch(
      await hb(rig, n1, "standby --timeout 2m"),
      /^\[0\](?=[^]*Waiting up to 120)[^]* after 2[5-9].*runs on n2/,
    );
    assertEquals([isInStandby(rig, n1), rig.nodesRunning("nginx")], [true, [n2]]);
  }
});

Deno.test("a failed start does not wait for the timeout", async () => {
  for (const [rig, line] of [[site(), "standby n1"], [await resting(), "online n2"]] as const) {
    const start = breakOn(rig, [n2]).now;
    assertMatch(await hb(rig, n1, `${line} --timeout 2m`), /^\[1\]/);
    assertLess(rig.now - start, 20_000);
  }
});

Deno.test("only a passing check clears a successor whose check has failed", async () => {
  const rig = site();
  const end = rig.now + 6000;
  // The process lives, so this symptom does not allow a move yet.
  const refused: HealthCheckResult = { ...ERROR, cause: "refused", hasProcess: true };
  rig.check = (node) => node !== n2 ? null : rig.now < end ? ERROR : refused;
  assertMatch(
    await hb(rig, n1, "standby --timeout 15s"),
    /^\[1\][^]*health check of nginx fails on n2/,
  );
  assertEquals(isInStandby(rig, n1), false);
});
