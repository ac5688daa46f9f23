/**
 * Tests that hb tries a new or changed health check before it commits the configuration. The check
 * runs on the nodes that run the resource.
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import { asNodeName, type HealthCheckResult, type NodeName } from "../../../src/model/mod.ts";
import type { EngineInput } from "../../../src/engine/node/mod.ts";
import { clusterConfig, type ClusterShape } from "../../support/cluster_config.ts";
import { Rig } from "../engine/node/rig.ts";
import type { SimulatedDaemon } from "../../sim/cluster/cluster.ts";
import { configTextOf } from "../../sim/cluster/config_distribution.ts";
import { exited } from "../engine/executor/executor_rig.ts";
import { ServiceRig } from "../engine/node/service_rig.ts";
import { engineOf, hb } from "./simulated_cluster.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

/** Maps the port in a health check's URL to the result that the test simulates for that check. */
const RESULTS: Readonly<Record<string, HealthCheckResult>> = {
  "8080": { verdict: "passed", cause: null, detail: "HTTP status 200" },
  "81": { verdict: "failed", cause: "refused", detail: "connection refused" },
  "82": { verdict: "unknown", cause: "setup", detail: "cannot set up TLS" },
  "83": { verdict: "unknown", cause: "cancelled", detail: "it did not finish" },
};

class TrialRig extends Rig {
  /** The nodes on which a changed health check was tried, in order. */
  readonly triedOn: NodeName[] = [];

  override deliver(name: NodeName, daemon: SimulatedDaemon, input: EngineInput): void {
    const task = input.kind === "fileAnswered" ? this.effects(name, "file").at(-1) : undefined;
    if (input.kind !== "fileAnswered" || task?.action !== "stage") {
      return super.deliver(name, daemon, input);
    }
    const checks = (task.trials ?? []).map(({ check }) => RESULTS[new URL(check.http!).port]!);
    this.triedOn.push(...checks.map(() => name));
    super.deliver(name, daemon, { ...input, checks });
  }

  /** The health check's URL in each node's active configuration. */
  get urls(): readonly (string | undefined)[] {
    return this.names.map((name) =>
      engineOf(this, name).clusterState(this.now).config.resources.at(-1)?.check?.http
    );
  }
}

const ORIGINAL = "http://127.0.0.1/";
const AGENT = 'agent = "ocf:heartbeat:Dummy"';

function cluster(shape: Partial<ClusterShape> = {}, more = ""): TrialRig {
  const resource = { app: [AGENT, `check = { http = "${ORIGINAL}", interval = "1s"${more} }`] };
  const groups = ["web: vip app prefer n1"];
  const rig = new TrialRig(clusterConfig({ nodes: 2, groups, resource, ...shape }));
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  return rig;
}

const url = (port: number): string => `http://127.0.0.1:${port}/`;
const setPort = (port: number): string => `set resource.app.check.http ${url(port)}`;

/**
 * Runs an hb command on n2. If the command reads a file, such as /new.toml, it gets the cluster's
 * configuration as modified by `edit`.
 */
const withFile = (rig: Rig, line: string, edit: (text: string) => string): Promise<string> =>
  hb(rig, n2, line, { readFile: () => Promise.resolve(ok(edit(configTextOf(rig.config)))) });

Deno.test("a changed health check is applied if it passes on the active node", async () => {
  const rig = cluster();
  const output = await hb(rig, n2, setPort(8080));
  assertMatch(output, /^\[0\].*On n1, the new health check of app \(.*8080\/\) passed: HTTP/s);
  assertNotMatch(output, /Warning/);
  assertEquals([rig.triedOn, rig.urls], [[n1], [url(8080), url(8080)]]);
});

Deno.test("if a changed health check fails or cannot run, hb refuses the configuration change and prints the reason", async () => {
  const rig = cluster();
  for (const flag of ["", " --dry-run", " --check"]) {
    assertMatch(
      await hb(rig, n2, `${setPort(81)}?token=hunter2${flag}`),
      /^\[1\].*n1 rejected .*app \(http:\/\/127.0.0.1:81\/\) failed: connection refused.*--force/s,
    );
  }
  assertMatch(await hb(rig, n2, setPort(82)), /^\[1\].*has no result: cannot set up TLS/s);
  const edit = (text: string): string => text.replace(ORIGINAL, url(81));
  assertMatch(await withFile(rig, "apply /new.toml", edit), /^\[1\].*connection refused/s);
  assertEquals(rig.urls, [ORIGINAL, ORIGINAL]);
  assertNotMatch(JSON.stringify(engineOf(rig, n2).snapshot(rig.now).revisions), /hunter2/);
});

Deno.test("hb set --dry-run runs a changed health check once, but does not change the configuration", async () => {
  const rig = cluster();
  assertMatch(await hb(rig, n2, `${setPort(8080)} --dry-run`), /^\[0\].*passed/s);
  assertMatch(await hb(rig, n2, `${setPort(8080)} --check`), /^\[2\].*passed/s);
  rig.run(1000);
  assertEquals(rig.urls, [ORIGINAL, ORIGINAL]);
  assertEquals(rig.names.map((name) => rig.host(name).hasStagedFile), [false, false]);
});

Deno.test("--force applies a changed health check that fails, with a warning", async () => {
  const edit = (text: string): string => text.replace(ORIGINAL, url(81));
  for (const line of [`${setPort(81)} --force`, "apply /new.toml --force"]) {
    const rig = cluster();
    assertMatch(await withFile(rig, line, edit), /^\[0\].*Warning: .*refused.*is forced/s);
    assertEquals(rig.urls, [url(81), url(81)]);
  }
});

Deno.test("a new health check that fails is accepted with a warning if the same configuration change restarts the service", async () => {
  const rig = cluster();
  const edit = (text: string): string =>
    text.replace(ORIGINAL, url(81)).replaceAll("ocf:heartbeat:Dummy", "ocf:pacemaker:Dummy");
  assertMatch(await withFile(rig, "apply /new.toml", edit), /^\[0\].*Warning: .*restarts the/s);
});

Deno.test("a new health check that fails is accepted with a warning if the current health check fails too", async () => {
  const check = `check = { http = "${ORIGINAL}", interval = "1s" }`;
  const ignored = 'operation = [{ name = "monitor", interval = "1s", on_fail = "ignore" }]';
  const rig = cluster({ defaults: [], resource: { app: [AGENT, check, ignored] } });
  for (const id of rig.host(n1).running) rig.host(n1).frozenServices.add(id);
  rig.run(5000);
  assertMatch(await hb(rig, n2, setPort(81)), /^\[0\].*Warning: .*does not pass either/s);
});

Deno.test("hb accepts a changed health check with a warning if testing it is inconclusive or the resource is unmanaged", async () => {
  const rig = cluster();
  assertMatch(await hb(rig, n2, setPort(83)), /^\[0\].*did not finish.*inconclusive/s);
  await hb(rig, n2, "unmanage web");
  assertMatch(await hb(rig, n2, setPort(81)), /^\[0\].*Warning: .*is unmanaged/s);
});

Deno.test("if a resource is stopped, hb accepts a change to its health check and warns that the check was not tested", async () => {
  const rig = cluster();
  await hb(rig, n2, "stop web");
  assertMatch(await hb(rig, n2, setPort(81)), /^\[0\].*app was not tried: .* is not running/s);
  assertEquals(rig.triedOn, []);
});

Deno.test("hb tests a health check before applying a shorter timeout, but not before changes that cannot make the check fail", async () => {
  const rig = cluster();
  await hb(rig, n2, setPort(8080));
  for (const setting of ["fall 3", "interval 2s", "timeout 1500ms", "timeout --unset"]) {
    assertNotMatch(await hb(rig, n2, `set resource.app.check.${setting}`), /health check|^\[1/);
  }
  assertMatch(await hb(rig, n2, "set resource.app.check.timeout 1s"), /passed/);
});

Deno.test("if a shorter monitor interval would make the health check fail, pcs resource update requires --force", async () => {
  const resource = { app: [AGENT, 'monitor = "4s"', `check = { http = "${url(81)}" }`] };
  const rig = cluster({ resource });
  for (const key of ["timeout", "interval"]) {
    await hb(rig, n2, `set resource.app.check.${key} --unset`);
  }
  const update = "tool pcs resource update app op monitor interval=2s";
  assertMatch(await hb(rig, n2, update), /^\[1\].*n1 rejected/s);
  assertMatch(await hb(rig, n2, `${update} --force`), /^\[0\].*is forced/s);
});

Deno.test("if a health check with role = promoted is changed, hb tests the new check only on the promoted instance's node", async () => {
  const more = ['[[clone]]\nname = "apps"\nof = "app"\npromotable = true'];
  const rig = cluster({ groups: [], alone: ["app"], more }, ', role = "promoted"');
  rig.sendRequest(n2, {
    kind: "attribute",
    node: n2,
    name: "master-app",
    value: "10",
    scope: "reboot",
  });
  rig.run(1000);
  assertMatch(await hb(rig, n1, setPort(81)), /^\[1\].*n2 rejected/s);
  assertEquals(rig.triedOn, [n2]);
});

Deno.test("without quorum, a --dry-run change of a health check succeeds, and warns that the check could not be tested", async () => {
  const rig = cluster({ nodes: 3 });
  for (const name of rig.names.slice(1)) rig.crash(name);
  rig.run(5000);
  assertMatch(await hb(rig, n1, `${setPort(81)} --dry-run`), /^\[0\].*not tried: .*no quorum/s);
});

Deno.test("a change fails if its restart leaves the service down, and names the rollback", async () => {
  for (
    const [line, isBroken, result] of [
      ["set resource.app.params.fake new", false, /^\[0\]/],
      [
        "set resource.app.params.fake new",
        true,
        /^\[1\][^]*web is not running[^]*hb config rollback/,
      ],
      ["set resource.app.params.fake new --force", true, /^\[0\]/],
      ["set resource.app.target_role stopped", true, /^\[0\]/],
    ] as const
  ) {
    const rig = new ServiceRig({ nodes: 2, groups: ["web: vip app"], resource: { app: [AGENT] } })
      .boot();
    rig.agent = (_, { action, resource }) =>
      isBroken && action === "start" && resource.id === "app" ? exited(1, "bad value") : null;
    assertMatch(await hb(rig, rig.names[0]!, line), result, line);
  }
});
