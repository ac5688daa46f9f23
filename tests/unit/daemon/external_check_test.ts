/**
 * Tests external health checks, in which a node that does not run a resource checks it through its
 * virtual IP. The tests run hb's real cluster logic for two nodes, with scripted check results.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { explainUnreachablePort } from "../../../src/daemon/checks/external/firewall_advice.ts";
import { ServiceReachabilityCheckRunner } from "../../../src/daemon/checks/external/rounds.ts";
import { servicesToHealthCheckViaVip } from "../../../src/config/external_checks.ts";
import { readFirewalldRules } from "../../../src/host/facts/firewalld.ts";
import { ok, refuse } from "../../../src/base/mod.ts";
import type { HealthCheckResult, NodeName } from "../../../src/model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../src/engine/node/mod.ts";
import { alertForEvent } from "../../../src/views/status/events/alert.ts";
import { renderMetrics } from "../../../src/views/status/metrics/metrics.ts";
import { nagiosResultOf } from "../../../src/views/status/text/nagios.ts";
import { clusterConfig, type ClusterShape } from "../../support/cluster_config.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { n1, n2, statusDocumentOf, web } from "../views/status/documents.ts";

const PASSED: HealthCheckResult = { verdict: "passed", cause: null, detail: "status 200" };
const FAILED: HealthCheckResult = { verdict: "failed", cause: "unreachable", detail: "no route" };
const UNKNOWN: HealthCheckResult = { verdict: "unknown", cause: "exhausted", detail: "stalled" };

const shapeWith = (check: string): ClusterShape => ({
  nodes: 2,
  ...WEB,
  resource: {
    vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24 FD00:0::9/64" }'],
    nginx: ['agent = "systemd:nginx"', `check = { ${check} }`],
  },
});
const CONFIG = clusterConfig(shapeWith('http = "http://10.0.0.9/?key=secret"'));

class Pair {
  readonly rig: Rig = Rig.settled({ nodes: 2, ...WEB });
  onEveryNode: string | null = null;
  #results: readonly HealthCheckResult[] = [];
  readonly rounds: readonly ServiceReachabilityCheckRunner[] = [n1, n2].map((name, index) => {
    const rounds = new ServiceReachabilityCheckRunner(name, {
      snapshot: () => this.snapshot(name),
      report: (report) => this.rig.sendInput(name, { kind: "externalChecks", report }),
    }, {
      run: () => Promise.resolve(this.#results[index]!),
      advise: ({ port }) => Promise.resolve(`Open ${port} on ${name}`),
      isLocal: (address) => address === this.onEveryNode,
    });
    rounds.configure(CONFIG);
    return rounds;
  });

  snapshot(name: NodeName): ClusterStatusSnapshot {
    return this.rig.daemons.get(name)!.node.snapshot(this.rig.now);
  }

  nagios(name: NodeName): string {
    return nagiosResultOf(statusDocumentOf(this.snapshot(name))).line;
  }

  get alerts(): readonly string[] {
    return [n1, n2].flatMap((name) =>
      this.rig.reports(name).map((event) => alertForEvent(event, this.snapshot(name))?.facts ?? {})
    ).map(({ node, task, rc }) => `${node} ${task} ${rc}`);
  }

  /**
   * Runs the health checks `count` times on both nodes. The checks on n1 return `results[0]`, and
   * those on n2 return `results[1]`.
   */
  async run(count: number, ...results: readonly HealthCheckResult[]): Promise<void> {
    this.#results = results;
    for (let round = 0; round < count; round += 1) {
      for (const rounds of this.rounds) await rounds.run();
      this.rig.run(100);
    }
  }
}

Deno.test("if the standby cannot reach a healthy service's port, every node warns, but the service does not fail over", async () => {
  const pair = new Pair();
  await pair.run(8, PASSED, FAILED);
  for (const name of [n1, n2]) {
    assertStringIncludes(
      pair.nagios(name),
      "CLUSTER WARN: External health check failed: nginx (http://10.0.0.9/) passes on n1 but " +
        "fails from n2 (no route), so clients may be unable to reach it. Open 80 on n1",
    );
    assertStringIncludes(
      renderMetrics(statusDocumentOf(pair.snapshot(name))),
      'hb_external_check_failed{resource="nginx",node="n1"} 1',
    );
  }
  const reports = (): number =>
    [n1, n2].flatMap((name) => pair.rig.effects(name, "send")).filter(({ messageKind }) =>
      messageKind === "report"
    ).length;
  const sent = reports();
  for (const rounds of pair.rounds) rounds.configure(CONFIG);
  await pair.run(3, PASSED, FAILED);
  await pair.run(3, UNKNOWN, UNKNOWN);
  assertEquals(reports(), sent);
  await pair.run(2, PASSED, PASSED);
  for (const name of [n1, n2]) assertStringIncludes(pair.nagios(name), "CLUSTER OK");
  assertEquals(pair.alerts, ["n1 external-check 1", "n1 external-check 0"]);
  assertEquals(pair.rig.runsOn(n1), ["vip", "nginx"]);
});

Deno.test("a standby that has lost its own network does not accuse the active node", async () => {
  for (const [cutOff, warns] of [[[n2], false], [[n1, n2], true]] as const) {
    const pair = new Pair();
    for (const node of cutOff) {
      const loss = { kind: "attribute", scope: "reboot", name: "cable-vip", value: "out" } as const;
      assertEquals(pair.rig.sendRequest(node, { ...loss, node }), null);
    }
    await pair.run(8, PASSED, FAILED);
    assertEquals(pair.alerts.includes("n1 external-check 1"), warns);
  }
});

Deno.test("a standby that has the virtual IP on a local interface skips the external check", async () => {
  const pair = new Pair();
  pair.onEveryNode = "10.0.0.9";
  await pair.run(8, PASSED, FAILED);
  assertEquals(pair.alerts, []);
});

Deno.test("hb sends no alert if the standby's health check fails only briefly, is inconclusive, or fails on the active node too", async () => {
  const pair = new Pair();
  await pair.run(8, FAILED, FAILED);
  await pair.run(1, PASSED, FAILED);
  await pair.run(8, PASSED, UNKNOWN);
  for (let flap = 0; flap < 3; flap += 1) {
    await pair.run(1, PASSED, PASSED);
    await pair.run(2, PASSED, FAILED);
  }
  assertEquals(pair.alerts, []);
});

Deno.test("the warning that the standby cannot reach a service is cleared when the service moves to that node", async () => {
  const pair = new Pair();
  await pair.run(8, PASSED, FAILED);
  assertEquals(pair.rig.sendRequest(n1, { kind: "move", unit: web, to: n2 }), null);
  pair.rig.run(1000);
  assertEquals(pair.rig.runsOn(n2), ["vip", "nginx"]);
  assertStringIncludes(pair.nagios(n2), "CLUSTER OK");
  await pair.run(2, FAILED, PASSED);
  assert(!pair.alerts.includes("n2 external-check 1"));
  await pair.run(6, FAILED, PASSED);
  assertStringIncludes(pair.nagios(n1), "Open 80 on n2");
});

Deno.test("in maintenance mode, no alert is sent if the standby cannot reach a service through its virtual IP", async () => {
  for (const node of [n1, null]) {
    const pair = new Pair();
    assertEquals(pair.rig.sendRequest(n1, { kind: "maintenance", node, on: true }), null);
    await pair.run(8, PASSED, FAILED);
    assert(!pair.alerts.includes("n1 external-check 1"));
  }
});

Deno.test("the standby runs a resource's health check only if that check connects to a virtual IP", () => {
  const ports = (check: string): readonly number[] =>
    servicesToHealthCheckViaVip(clusterConfig(shapeWith(check)), n2).map(({ endpoint }) =>
      endpoint.port
    );
  assertEquals(ports('http = "https://10.0.0.9/"'), [443]);
  assertEquals(ports('tcp = "[fd00::0:9]:25"'), [25]);
  assertEquals(ports('http = "http://127.0.0.1/"'), []);
  assertEquals(ports('command = ["/bin/ping", "10.0.0.9"]'), []);
});

Deno.test("if firewalld blocks a service's port, hb suggests firewall-cmd commands for the interface's zone that add only the missing rules", async () => {
  const zones =
    "public\n  ports: 25/tcp\ndmz\n  interfaces: eth1\n  services: http\n  ports: 25/udp";
  const firewall = await readFirewalldRules({
    runTool: (argv) =>
      Promise.resolve({
        status: 0,
        output: argv.includes("--get-default-zone")
          ? "public"
          : zones + (argv.includes("--permanent") ? " 443/tcp" : ""),
      }),
    readFile: () => Promise.resolve(ok('<port protocol="tcp" port="80"/>')),
  }, "tcp");
  const eth1 = { name: "eth1", up: true, broadcast: true, addresses: ["10.0.0.9/24"] };
  const advice = (port: number, rules = firewall): string =>
    explainUnreachablePort(n1, { host: "10.0.0.9", port }, rules, [eth1]);
  assertEquals(
    advice(25),
    "Port 25/tcp is closed in firewalld zone dmz. On n1, run: firewall-cmd --zone=dmz " +
      "--add-port=25/tcp && firewall-cmd --permanent --zone=dmz --add-port=25/tcp",
  );
  assert(advice(443).endsWith("run: firewall-cmd --zone=dmz --add-port=443/tcp"));
  assertStringIncludes(advice(80), "has an accept rule in firewalld zone dmz");
  assertStringIncludes(advice(80, null), "firewalld is not running on n1");
  assertEquals(advice(80, refuse("timed out")), "Cannot check the firewall on n1: timed out");
});
