/** Plants an exception in each part of the daemon that only observes or reports. */
import { assertEquals, assertMatch } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import { ConditionWatcher } from "../../../src/daemon/alert/condition_watcher.ts";
import { EtcdArbiterVoteClient } from "../../../src/daemon/arbiter/etcd.ts";
import { ArbiterWriteChecker } from "../../../src/daemon/arbiter/write_check.ts";
import { ExternalCheckScheduler } from "../../../src/daemon/checks/external/monitor.ts";
import { ServiceReachabilityCheckRunner } from "../../../src/daemon/checks/external/rounds.ts";
import { FirewallWatch } from "../../../src/daemon/checks/observe/firewall_watch.ts";
import { ListenerScanner } from "../../../src/daemon/checks/observe/listeners.ts";
import { HostObserver } from "../../../src/daemon/checks/observe/observer.ts";
import { StartPrerequisiteVerifier } from "../../../src/daemon/checks/readiness/verifier.ts";
import { StrayCandidateScanner } from "../../../src/daemon/checks/strays/scanner.ts";
import { ActiveOrEnabledSystemdUnitFinder } from "../../../src/daemon/checks/strays/units.ts";
import { FailoverReadinessMonitor } from "../../../src/daemon/core/failover_monitor.ts";
import { EventHistoryTransfers } from "../../../src/daemon/core/peer_events.ts";
import { ConfigFileDriftWatcher } from "../../../src/daemon/core/unloaded_file.ts";
import { IncidentCache } from "../../../src/daemon/http/incident_cache.ts";
import { LiveStatusFeed } from "../../../src/daemon/http/live_feed.ts";
import { ActiveNodeHistoryFile } from "../../../src/daemon/log/activity_log.ts";
import { NotifyScriptDispatcher } from "../../../src/daemon/notify/notifier.ts";
import { LastStatusFile } from "../../../src/daemon/state/last_status.ts";
import {
  type EngineInput,
  NOTHING_OBSERVED,
  unverifiedAfterBug,
} from "../../../src/engine/node/mod.ts";
import { bootNow } from "../../../src/host/system/clock.ts";
import { PeriodicTask } from "../../../src/host/system/periodic_task.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { eventually } from "../../support/eventually.ts";
import { plantBug, planted } from "../../support/planted_bug.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { n1, n2 } from "../views/status/documents.ts";
import { recordCaughtBugs } from "./caught_bugs.ts";
import { stubProperty } from "./replaced.ts";

const NOWHERE = "/nonexistent";
const CONFIG = clusterConfig({
  nodes: 2,
  ...WEB,
  resource: {
    vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24" }'],
    nginx: ['agent = "systemd:nginx"'],
  },
  more: ['[[notify]]\nresource = "vip"\ncommand = ["/bin/true"]'],
});

function pretendSystemdRuns(): Disposable {
  const { statSync } = Deno;
  return stubProperty(
    Deno,
    "statSync",
    (path: string) => statSync(path === "/run/systemd/system" ? "/" : path),
  );
}

/** Each function starts a part with a bug, and returns the function that ends it. */
const REPEATING: Readonly<Record<string, () => () => unknown>> = {
  "the condition alerts": () => {
    const host = { now: bootNow, document: planted, alerts: planted, send: planted, log: planted };
    const watcher = new ConditionWatcher(NOWHERE, host);
    watcher.start();
    return () => watcher.close();
  },
  "the comparison of cluster.toml": () => {
    const watcher = new ConfigFileDriftWatcher(NOWHERE, planted);
    watcher.start();
    return () => watcher.close();
  },
  "the external checks": () => {
    const pause = Object.getOwnPropertyDescriptor(
      ServiceReachabilityCheckRunner.prototype,
      "pause",
    )!;
    Object.defineProperty(ServiceReachabilityCheckRunner.prototype, "pause", { get: () => 1 });
    const scheduler = new ExternalCheckScheduler(n1, CONFIG, {
      snapshot: planted,
      report: planted,
    });
    scheduler.configure(CONFIG);
    Object.defineProperty(ServiceReachabilityCheckRunner.prototype, "pause", pause);
    return () => scheduler.close();
  },
  "the stray scan": () => {
    const bugs = [
      pretendSystemdRuns(),
      plantBug(ActiveOrEnabledSystemdUnitFinder.prototype, "scan"),
    ];
    const scanner = new StrayCandidateScanner(n1, planted, planted, planted);
    scanner.start(CONFIG);
    return () => [scanner.close(), bugs.forEach((bug) => bug[Symbol.dispose]())];
  },
  "the status page": () => {
    const reader = new LiveStatusFeed(planted).open().getReader();
    void reader.read();
    return () => reader.cancel();
  },
  "the activity history": () => {
    new ActiveNodeHistoryFile(NOWHERE).follow(planted);
    return () => {};
  },
  "the notify scripts": () => {
    const notifier = new NotifyScriptDispatcher(n1, NOWHERE, planted, () => {});
    notifier.configure(CONFIG);
    notifier.refresh();
    return () => notifier.close();
  },
};
for (const [part, start] of Object.entries(REPEATING)) {
  Deno.test(`the guard catches a bug in ${part}, which then runs again`, async () => {
    using caught = recordCaughtBugs();
    const end = start();
    await eventually(() => caught.parts.length > 1);
    await end();
    assertEquals(new Set(caught.parts), new Set([part]));
  });
}

Deno.test("a PeriodicTask withdraws its result after a bug, and runs again even if that throws too", async () => {
  using caught = recordCaughtBugs();
  const log: string[] = [];
  const task = new PeriodicTask(
    () => log.push("run") === 1 ? planted() : Infinity,
    "the job",
    () => {
      log.push("withdraw");
      planted();
    },
  );
  task.runNow();
  await eventually(() => log.length === 3);
  assertEquals([log, caught.parts], [["run", "withdraw", "run"], ["the job", "the job"]]);
});

Deno.test("a cancelled run of a PeriodicTask withdraws nothing", async () => {
  using caught = recordCaughtBugs();
  let runs = 0;
  const task = new PeriodicTask(() => ++runs === 1 ? planted() : Infinity, "the job", planted);
  task.runNow();
  task.runNow();
  await new Promise((resolve) => setTimeout(resolve));
  assertEquals([runs, caught.parts], [2, ["the job"]]);
});

Deno.test("a bug in the failover prediction withdraws the prediction until it succeeds again", async () => {
  using caught = recordCaughtBugs();
  const rig = Rig.settled({ nodes: 2, ...WEB });
  const healthy = () => rig.daemons.get(n1)!.node.failoverInput(rig.now);
  const host = { input: healthy, report: () => {}, settled: () => {} };
  const monitor = new FailoverReadinessMonitor(n1, host);
  monitor.refresh();
  const { view } = monitor;
  host.input = planted;
  monitor.refresh();
  assertEquals([view === null, monitor.view], [false, null]);
  monitor.start();
  for (const input of [healthy, planted, healthy]) {
    host.input = input;
    await eventually(() => (monitor.view === null) === (input === planted));
  }
  monitor.close();
  assertEquals(new Set(caught.parts), new Set(["the failover prediction"]));
});

Deno.test("a bug in the arbiter's write test withdraws the last result", async () => {
  using _caught = recordCaughtBugs();
  using _write = stubProperty(
    EtcdArbiterVoteClient.prototype,
    "checkWrite",
    () => ({ problem: null }),
  );
  const checker = new ArbiterWriteChecker(() => {});
  checker.configure(
    clusterConfig({
      nodes: 2,
      more: ['[arbiter]\nkind = "etcd"\nendpoints = ["http://127.0.0.1:1"]'],
    }).arbiter,
  );
  await eventually(() => checker.result !== null);
  {
    using _bug = plantBug(EtcdArbiterVoteClient.prototype, "checkWrite");
    await eventually(() => checker.result === null);
  }
  await eventually(() => checker.result !== null);
  await checker.close();
});

Deno.test("bugs in the scans of ports, firewall and files become gaps until the scans succeed again", async () => {
  using caught = recordCaughtBugs();
  using _systemd = pretendSystemdRuns();
  using _ports = stubProperty(ListenerScanner.prototype, "scan", () => ok([]));
  using _firewall = stubProperty(FirewallWatch.prototype, "read", () => ok(() => "off"));
  let facts = NOTHING_OBSERVED;
  const gaps = () => [!facts.listeners.ok, !facts.firewalls.ok, facts.fileGaps.length > 0];
  const observer = new HostObserver(n1, () => [], (reported) => facts = reported);
  const resource = { ...CONFIG.resources[1]! };
  {
    using _portBug = plantBug(ListenerScanner.prototype, "scan");
    using _firewallBug = plantBug(FirewallWatch.prototype, "read");
    const refreshed = observer.refresh([CONFIG.resources[0]!, resource]);
    Object.defineProperty(resource, "compare", { get: planted, configurable: true });
    await refreshed;
    await eventually(() => gaps().every(Boolean));
  }
  Object.defineProperty(resource, "compare", { value: undefined });
  await eventually(() => !gaps().some(Boolean));
  observer.close();
  assertEquals(
    new Set(caught.parts),
    new Set(["the port scan", "the firewall check", "the file scan"]),
  );
});

Deno.test("after a bug in the readiness check, the engine still receives an answer", async () => {
  using caught = recordCaughtBugs();
  const inputs: EngineInput[] = [];
  const verifier = new StartPrerequisiteVerifier(
    n1,
    planted,
    (input) => inputs.push(input),
  );
  await verifier.verify(CONFIG.resources);
  verifier.close();
  assertEquals(inputs, [{
    kind: "readinessVerified",
    findings: unverifiedAfterBug(CONFIG.resources),
  }]);
  assertEquals(caught.parts, ["the readiness check"]);
});

Deno.test("the guard catches bugs in the saved status, the event transfer and the incident summary", async () => {
  using caught = recordCaughtBugs();
  new LastStatusFile(NOWHERE, planted).write();
  new EventHistoryTransfers({ send: planted, tail: planted, wall: planted })
    .receive(n2, { kind: "getEvents", id: 1, bytes: 1, offset: 0 });
  assertMatch((await new IncidentCache(planted).get())?.cause ?? "", /internal error/);
  assertEquals(caught.parts.toSorted(), [
    "the event transfer",
    "the incident summary",
    "the saved status",
  ]);
});
