/** Cuts the network at every step at which a synchronous primary may begin to commit alone. */
import { assert, assertEquals } from "@std/assert";
import {
  asNodeName,
  asUnitName,
  instantAfter,
  type NodeName,
  trustWindowOf,
} from "../../../src/model/mod.ts";
import { formatTraceEntry } from "../cluster/trace.ts";
import { Administrator } from "../enumeration/administrator.ts";
import { CLONE, DEADTIME, fenceDeviceOf, INITIAL_CLUSTERS } from "../enumeration/shapes.ts";
import { SimulatedSite } from "../enumeration/site.ts";

const [N1, N2, N3] = ["n1", "n2", "n3"].map(asNodeName) as [NodeName, NodeName, NodeName];

/** The primary is n1, and its standby n2. The DC is the node that boots first. */
function settled(shape: string, dc = N1) {
  const site = new SimulatedSite(INITIAL_CLUSTERS[shape]!);
  site.start(dc);
  site.cluster.run(DEADTIME / 2);
  site.members.filter((name) => name !== dc).forEach((name) => site.start(name));
  site.cluster.run(25_000);
  assertEquals([site.replicas.primary, site.replicas.agent.awaitedBy(N1)], [N1, N2]);
  return { site, admin: new Administrator(site) };
}

const commitsAlone = ({ replicas }: SimulatedSite): boolean => replicas.missingOn(N2) > 0;

/** Returns the cluster 40 s after `hb move`. */
function switchOver(shape: string, dc: NodeName, prepare: (site: SimulatedSite) => void) {
  const { site, admin } = settled(shape, dc);
  prepare(site);
  admin.submit({ kind: "move", unit: asUnitName(CLONE), to: N2 });
  site.cluster.run(6 * DEADTIME);
  return site;
}

const CUTS = [
  ["pgsql-two-fenced", N2, N1],
  ["pgsql-two-fenced", N2, N2],
  ["pgsql-witness-fenced", N1, N1],
  ["pgsql-witness-fenced", N1, N2],
  ["pgsql-witness-fenced", N2, N2],
] as const;

for (const [shape, dc, lost] of CUTS) {
  Deno.test(`${shape}, DC ${dc}: a switchover that loses ${lost} at any step loses no commit`, () => {
    let start = 0;
    const whole = switchOver(shape, dc, ({ cluster }) => {
      [start, cluster.logging] = [cluster.now, true];
    });
    assertEquals(whole.replicas.primary, N2);
    const steps = whole.cluster.log
      .filter((entry) => /promote|demote|data-status/.test(formatTraceEntry(entry)))
      .map(({ at }) => at).filter((at) => at > start && at < start + 1000);
    assert(steps.length > 10);
    for (const at of new Set(steps)) {
      const cut = switchOver(shape, dc, (site) => {
        site.cluster.at(instantAfter(at, -0.01), () => site.sever(lost));
      });
      assertEquals(cut.replicas.lostWrites, 0, `at ${at}`);
    }
  });
}

Deno.test("a primary that is confirmed off at any time in a partition loses no commit", () => {
  const outcomes = new Set<string>();
  for (const seconds of [0, 52, 56, 58, 60, 64, 72, 76, 78, 80, 84]) {
    const { site, admin } = settled("pgsql-two-fenced");
    site.sever(N1);
    site.cluster.external.devices.unreachable.add(`${fenceDeviceOf(N1)}<${N2}`);
    site.cluster.run(seconds * 1000);
    const wasAlone = commitsAlone(site);
    site.powerOff(N1);
    site.cluster.run(DEADTIME + 1000);
    admin.confirmOff(N1);
    site.cluster.run(4 * DEADTIME);
    assertEquals(site.replicas.lostWrites, 0, `after ${seconds} s`);
    outcomes.add(wasAlone ? "alone" : site.replicas.primary ?? "consent");
  }
  assertEquals([...outcomes], ["n2", "consent", "alone"]);
});

Deno.test("a primary commits again without a standby that it cannot fence", () => {
  const { site } = settled("pgsql-two-fenced");
  site.crash(N2);
  assert(site.waitUntil(() => commitsAlone(site), 1.3 * trustWindowOf(site.config)));
});

Deno.test("no commit is lost with a witness that cannot save, or that loses its state", () => {
  for (const fault of ["full", "reinstalled"]) {
    const { site } = settled("pgsql-witness-fenced");
    site.setFull(N3, fault === "full");
    site.powerOff(N2);
    site.cluster.run(6 * DEADTIME);
    assertEquals(commitsAlone(site), fault !== "full");
    [N1, N3].forEach((name) => site.powerOff(name));
    if (fault === "reinstalled") site.reinstall(N3);
    [N2, N3].forEach((name) => site.start(name));
    site.cluster.run(10 * DEADTIME);
    assertEquals(site.replicas.lostWrites, 0, fault);
  }
});
