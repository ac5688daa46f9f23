/** Tests the remedy that the status prints if a page answers with 401, 403 or 404. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import type { HealthCheckResult } from "../../../../src/model/mod.ts";
import { statusHeadlineOf } from "../../../../src/views/status/headline.ts";
import { statusWarningsOf } from "../../../../src/views/status/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { MINUTE, n1, ServiceRig } from "./service_rig.ts";

const answer = (status: number): HealthCheckResult => ({
  verdict: "failed",
  cause: "status",
  detail: `HTTP status ${status}`,
  ...status < 500 && { isClientError: true },
});

const shapeOf = (keys: string, stateless = true): ClusterShape => ({
  nodes: 2,
  groups: ["web: vip nginx prefer n1"],
  resource: {
    vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.100/24" }'],
    nginx: [
      'agent = "ocf:heartbeat:nginx"',
      `stateless = ${stateless}`,
      `check = { http = "http://127.0.0.1/", interval = "500ms", ${keys} }`,
    ],
  },
});

const commandFor = (status: number): string =>
  `run: hb set resource.nginx.check.status '[200,418,${status}]'`;

for (const [status, stateless] of [[401, true], [403, true], [404, false]] as const) {
  Deno.test(`one warning names all nodes with status ${status}, and extends the list`, () => {
    const site = new ServiceRig(shapeOf("status = [200, 418]", stateless)).boot();
    site.check = () => answer(status);
    site.during(2 * MINUTE);
    const [warning, ...others] = statusWarningsOf(site.status())
      .filter(({ code }) => code === "check_failing_everywhere");
    assertEquals([warning?.severity, others], ["critical", []]);
    assertStringIncludes(warning!.text, `of nginx on n1 and n2: HTTP status ${status}.`);
    assertStringIncludes(warning!.text, commandFor(status));
    assertMatch(statusHeadlineOf(site.status()).clauses[0]!, /health check on n1 and n2$/);
    const accepting = clusterConfig(shapeOf(`status = [200, 418, ${status}]`, stateless));
    for (const name of site.names) site.reload(name, accepting);
    site.check = () => null;
    assertEquals(site.during(20_000), []);
    assertMatch(site.nagios(), /^CLUSTER OK/);
  });
}

Deno.test("the status names all nodes while their starts wait for the page", () => {
  const site = new ServiceRig(shapeOf("status = [200, 418]"));
  site.check = () => answer(401);
  site.boot().during(8000);
  assertMatch(site.nagios(), /^CLUSTER WARN.* gets HTTP status 401 on n1 and n2/);
  assertStringIncludes(site.nagios(), commandFor(401));
  assertMatch(statusHeadlineOf(site.status()).clauses[0]!, /health check on n1 and n2$/);
});

for (
  const [title, keys, first, second] of [
    ["another node has the page", "status = 200", answer(404), null],
    ["the nodes' errors differ", "status = 200", answer(401), answer(404)],
    ["the server is at fault", "status = 200", answer(502), answer(502)],
    ["the check also needs a text", 'body = "shop"', answer(401), answer(401)],
  ] as const
) {
  Deno.test(`the status does not advise accepting an error if ${title}`, () => {
    const site = new ServiceRig(shapeOf(keys)).boot();
    site.check = (node) => node === n1 ? first : second;
    site.during(MINUTE);
    assertMatch(site.nagios(), /Health check failed/);
    assertNotMatch(site.nagios(), /hb set/);
  });
}
