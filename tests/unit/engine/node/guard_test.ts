/** Plants an exception in each part of a node that only warns, and in its safety core. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Guard } from "../../../../src/base/mod.ts";
import { Coordinator } from "../../../../src/engine/coordinator/mod.ts";
import { Executor } from "../../../../src/engine/executor/mod.ts";
import { Membership } from "../../../../src/engine/membership/mod.ts";
import { Coordination } from "../../../../src/engine/node/coordination.ts";
import { DatagramInbox } from "../../../../src/engine/node/messaging/inbox.ts";
import { Node, NOTHING_OBSERVED } from "../../../../src/engine/node/mod.ts";
import { FileComparison } from "../../../../src/engine/node/readiness/file_comparison.ts";
import { ObservationTracker } from "../../../../src/engine/node/readiness/observations.ts";
import { StandbyHealthCheckResultStore } from "../../../../src/engine/node/resources/external_results.ts";
import { StrayResourceTracker } from "../../../../src/engine/node/resources/strays.ts";
import { Safeguards } from "../../../../src/engine/node/safeguards/safeguards.ts";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { statusWarningsOf } from "../../../../src/views/status/warnings/warnings.ts";
import { catchViolation } from "../../../sim/run/result.ts";
import { simulateSeed } from "../../../sim/run/simulate.ts";
import { SCHEDULED_LOADS } from "../../../sim/generate/config.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { plantBug, planted } from "../../../support/planted_bug.ts";
import { stubProperty } from "../../daemon/replaced.ts";
import { n1, n2, statusDocumentOf } from "../../views/status/documents.ts";
import { Rig, WEB } from "./rig.ts";

const nginx = asResourceId("nginx");
const FILES = [{ resource: nginx, selection: "/etc", hashes: new Map([["/etc/a", "1"]]) }];

/** A pair whose guard catches exceptions, as the daemon's does. */
function guardedPair(): Rig {
  const rig = new Rig(clusterConfig({ nodes: 2, ...WEB }));
  rig.guard = new Guard(() => rig.now, () => {});
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  rig.steps.length = 0;
  return rig;
}

const snapshotOf = (rig: Rig, name: NodeName) => rig.daemons.get(name)!.node.snapshot(rig.now);
const partsOf = ({ guard }: Rig): readonly string[] => guard.bugs.map(({ part }) => part);

function observeHosts(rig: Rig): void {
  for (const name of rig.names) {
    rig.sendInput(name, { kind: "hostObserved", facts: { ...NOTHING_OBSERVED, files: FILES } });
    rig.sendInput(name, { kind: "hostScanned", findings: [] });
    rig.sendInput(name, { kind: "externalChecks", report: { failures: [], unreachable: [] } });
  }
  rig.run(1000);
}

const WARNING_PARTS: readonly (readonly [string, string, () => Disposable])[] = [
  ["the comparison of the nodes", "files", () => plantBug(FileComparison.prototype, "update")],
  ["the readiness check", "exclusions", () => plantBug(Node.prototype, "clusterState")],
  ["the stray scan", "scan", () => plantBug(StrayResourceTracker.prototype, "noteScan")],
  ["the stray scan", "peer", () => plantBug(StrayResourceTracker.prototype, "notePeer")],
  ["the stray scan", "settle", () => plantBug(StrayResourceTracker.prototype, "settle")],
  [
    "the external checks",
    "results",
    () => plantBug(StandbyHealthCheckResultStore.prototype, "update"),
  ],
  ["the failover rehearsal", "plan", () => plantBug(Coordination.prototype, "rehearse")],
];
for (const [part, detail, plant] of WARNING_PARTS) {
  Deno.test(`a bug in ${part} (${detail}) neither moves a resource nor prevents a failover`, () => {
    const rig = guardedPair();
    using _bug = plant();
    observeHosts(rig);
    assertEquals([partsOf(rig), rig.runsOn(n1)], [[part], ["vip", "nginx"]]);
    rig.crash(n1);
    assert(rig.until(() => rig.runsOn(n2).length === 2, 10_000) !== null);
  });
}

Deno.test("nodes that fail on each other's observations withdraw them until their hosts report again", () => {
  const rig = guardedPair();
  const gaps = () =>
    snapshotOf(rig, n2).nodes.flatMap(({ readiness }) => readiness?.notCompared ?? []);
  rig.readiness.enable();
  {
    const { update } = FileComparison.prototype;
    let failures = 0;
    using _bug = stubProperty(
      FileComparison.prototype,
      "update",
      function (this: FileComparison, ...args: Parameters<typeof update>) {
        if (args[1].length === 0) return update.apply(this, args);
        failures++;
        planted();
      },
    );
    observeHosts(rig);
    assertEquals([failures, gaps().length], [2, 2]);
  }
  observeHosts(rig);
  assertEquals(gaps(), []);
});

Deno.test("after a bug in the readiness check, every resource is unverified", () => {
  const rig = guardedPair();
  rig.sendInput(n2, { kind: "readinessDue" });
  const finding = {
    resource: nginx,
    kind: "preflight",
    get reason() {
      return planted();
    },
  } as const;
  rig.sendInput(n2, { kind: "readinessVerified", findings: [finding] });
  const { inconclusive } = snapshotOf(rig, n2).nodes[1]!.readiness!;
  assertEquals(inconclusive.map(({ resource }) => resource), ["vip", "nginx"]);
  assertEquals(partsOf(rig), ["the readiness check"]);
});

Deno.test("a bug in a snapshot's warnings leaves the rest of the snapshot, and raises a condition", () => {
  const rig = guardedPair();
  rig.readiness.enable();
  rig.crash(n2);
  rig.run(5000);
  using _rejections = plantBug(DatagramInbox.prototype, "rejectionWarnings");
  using _differences = stubProperty(
    ObservationTracker.prototype,
    "all",
    () => ({ get: planted }),
  );
  const snapshot = snapshotOf(rig, n1);
  assertEquals(snapshot.units[0]?.holder, n1);
  assertEquals(partsOf(rig), [
    "the flaws of the nodes",
    "the readiness status",
    "the engine's warnings",
  ]);
  const document = statusDocumentOf(snapshot, { internalErrors: rig.guard.bugs });
  assertEquals(
    statusWarningsOf(document).filter(({ code }) => code === "internal_error").length,
    3,
  );
});

Deno.test("a bug in one status warning raises a condition, and hides no other warning", () => {
  const document = statusDocumentOf(snapshotOf(guardedPair(), n1), { hasUnloadedFile: true });
  const before = statusWarningsOf({ ...document }).map(({ code }) => code);
  Object.defineProperty(document, "changedHostName", { get: planted });
  assertEquals(statusWarningsOf(document).map(({ code }) => code), [...before, "internal_error"]);
  assertMatch(statusWarningsOf(document).at(-1)!.text, /^Internal error in a status warning/);
});

const CORE_PARTS: Readonly<Record<string, () => Disposable>> = {
  membership: () => plantBug(Membership.prototype, "tick"),
  "the executor": () => plantBug(Executor.prototype, "tick"),
  "the DC": () => plantBug(Coordinator.prototype, "decide"),
  "the safeguards": () => plantBug(Safeguards.prototype, "settle"),
};
for (const [part, plant] of Object.entries(CORE_PARTS)) {
  Deno.test(`a bug in ${part} passes the guard`, () => {
    const rig = guardedPair();
    using _bug = plant();
    assertMatch(catchViolation(() => observeHosts(rig)) ?? "", /^TypeError: planted/);
    assertEquals(partsOf(rig), []);
  });
}

Deno.test("a simulation fails if a guard catches a bug", () => {
  using _bug = plantBug(StrayResourceTracker.prototype, "settle");
  assertMatch(simulateSeed(1, SCHEDULED_LOADS[0]).violation ?? "", /planted/);
});
