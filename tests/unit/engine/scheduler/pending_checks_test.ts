/** Tests resource placement while a health check resource (`ocf:hb:check`) has no result yet. */
import { assert, assertEquals } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import { asNodeName, asResourceId, STOPPED_RESOURCE_REPORT } from "../../../../src/model/mod.ts";
import {
  computePlan,
  forecastPlan,
  initialScheduleInput,
  type ScheduleInput,
} from "../../../../src/engine/scheduler/mod.ts";
import { DEFAULT_CLUSTER_STATE, DEFAULT_NODE } from "./default_cluster_state.ts";

/**
 * The state of the health check resource on a node. "0" and "1" are the results of a running check.
 * "booting" means that neither the check nor the virtual IP has been probed.
 */
type Check = "booting" | "unprobed" | "stopped" | "starting" | "0" | "1";

/** A cluster whose virtual IP prefers n1 and is banned from nodes that match `rule`. */
function cluster(
  rule: string,
  checks: readonly Check[],
  active: string | null,
  more = "",
): ScheduleInput {
  const { config, problems } = parseConfig(
    `node = [{ name = "n1" }, { name = "n2" }]
    link = [{ kind = "bcast", interface = "eth0" }]
    resource = [
      { name = "vip", agent = "hb:vip", params = { address = "10.0.0.9/24" }, prefer = ["n1"] },
      { name = "chk", agent = "ocf:hb:check", params = { command = "true" } },
    ]
    location = [{ resource = "vip", rule = "${rule}", score = "-INFINITY" }]
    [cluster]
    name = "test"
    auto_failback = true
    [[clone]]
    name = "checks"
    of = "chk"
    ${more}`,
    "",
  );
  assert(config !== null, JSON.stringify(problems));
  const started = { ...STOPPED_RESOURCE_REPORT, state: "started" } as const;
  const reports = {
    booting: { ...STOPPED_RESOURCE_REPORT, state: "unknown" },
    unprobed: { ...STOPPED_RESOURCE_REPORT, state: "unknown" },
    stopped: STOPPED_RESOURCE_REPORT,
    starting: { ...STOPPED_RESOURCE_REPORT, busy: "start" },
    0: started,
    1: started,
  } as const;
  const nodes = checks.map((check, index) => ({
    ...DEFAULT_NODE,
    name: asNodeName(`n${index + 1}`),
    standing: "online" as const,
    attributes: Object.fromEntries(reports[check] === started ? [["chk", check]] : []),
    resources: {
      [asResourceId("chk")]: reports[check],
      [asResourceId("vip")]: active === `n${index + 1}`
        ? started
        : check === "booting"
        ? reports.booting
        : STOPPED_RESOURCE_REPORT,
    },
  }));
  const lastActiveNodes = Object.fromEntries(active === null ? [] : [["vip", asNodeName(active)]]);
  return initialScheduleInput({
    ...DEFAULT_CLUSTER_STATE,
    config,
    nodes,
    lastHolders: lastActiveNodes,
  });
}

const vipActions = (...given: Parameters<typeof cluster>): readonly string[] =>
  computePlan(cluster(...given)).actions.filter(({ resource }) => resource === "vip").map((
    { id },
  ) => id);

for (const rule of ["chk eq 0", "chk ne 1"]) {
  Deno.test(`a virtual IP with the location rule "${rule}" waits for the health check's first result`, () => {
    for (const pending of ["booting", "unprobed", "stopped", "starting"] as const) {
      for (const active of ["n1", "n2", null]) {
        assertEquals(vipActions(rule, [pending, "1"], active), [], `${pending}, on ${active}`);
      }
    }
    assertEquals(vipActions(rule, ["1", "1"], "n2"), ["stop vip on n2", "start vip on n1"]);
    assertEquals(vipActions(rule, ["0", "1"], null), ["start vip on n2"]);
  });

  Deno.test(`when hb predicts future actions, it assumes that a health check without a result will pass (location rule "${rule}")`, () => {
    const { outcome } = forecastPlan(cluster(rule, ["stopped", "stopped"], null));
    assertEquals(outcome.nodes[0]?.resources?.[asResourceId("vip")]?.state, "started");
  });
}

Deno.test("a virtual IP does not wait for a health check that is disabled or that itself depends on the virtual IP", () => {
  for (
    const more of [
      'target_role = "stopped"',
      '[[order]]\nfirst = "vip"\nthen = "checks"',
      '[[colocation]]\nresource = "checks"\nwith = "vip"\nscore = "INFINITY"',
    ]
  ) {
    assertEquals(vipActions("chk eq 0", ["stopped", "stopped"], null, more), ["start vip on n1"]);
  }
});
