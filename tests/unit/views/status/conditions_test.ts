/** Checks that all outputs agree about each condition. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  asInstant,
  asResourceId,
  type ConditionCode,
  conditionOf,
  CONDITIONS,
  type FenceDeviceName,
  vipConnectivityAttributeUpdates,
} from "../../../../src/model/mod.ts";
import type { ResourceStatusOnNode, UnitView } from "../../../../src/engine/node/mod.ts";
import {
  alertForCondition,
  ConditionTracker,
  createStatusHttpApp,
  describeConditionChange,
  nagiosResultOf,
  renderStatusPageHtml,
  type StatusDocument,
  statusWarningsOf,
} from "../../../../src/views/status/mod.ts";
import {
  FAILED_MONITOR,
  localNodeView,
  n1,
  n2,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  statusTextOf,
  unitViewOf,
  web,
} from "./documents.ts";

type CriticalCode = {
  [Code in ConditionCode]: (typeof CONDITIONS)[Code]["severity"] extends "critical" ? Code : never;
}[ConditionCode];

/** The status on the DC, which sends the alerts. */
const onDc: typeof statusDocumentOf = (changes, more) =>
  statusDocumentOf({ coordinator: n1, ...changes }, more);

const withVip = (on: readonly ResourceStatusOnNode[], changes: Partial<UnitView> = {}) =>
  onDc({ units: [unitViewOf([resourceViewOf("vip", "hb:vip", on)], changes)] });

const STOPPED = [reportOnNode(n1, "stopped"), reportOnNode(n2, "stopped")];
const LOST = { standing: "offline", because: "silent" } as const;
const device = "power" as FenceDeviceName;
const noCarrier = Object.fromEntries(
  vipConnectivityAttributeUpdates(asResourceId("vip"), "none")
    .flatMap(({ name, value }) => value === null ? [] : [[name, value]]),
);

/** A new critical code does not compile until it has a case. */
const CASES: Readonly<Record<CriticalCode, StatusDocument>> = {
  no_quorum: onDc({ coordinator: null, quorum: { held: false, votes: 1, of: 3, waitsFor: [] } }),
  waiting_for_all: onDc({
    phase: "starting",
    coordinator: null,
    quorum: { held: false, votes: 1, of: 2, waitsFor: [n2] },
    nodes: [localNodeView(), peerView(LOST)],
  }),
  stopping_resources: onDc({ phase: "releasing" }),
  daemon_stalled: onDc({}, { loopTurnedAgo: 20_000 }),
  incompatible_versions: onDc({
    nodes: [
      localNodeView(),
      peerView({ ...LOST, hb: { version: "9.0.0", lowest: 8, highest: 9, understood: false } }),
    ],
  }),
  split_brain: withVip([reportOnNode(n1, "started"), reportOnNode(n2, "started")]),
  commits_waiting: onDc({
    nodes: [
      localNodeView({ databases: { db: { awaited: n2, isWaiting: true } } }),
      peerView({ ...LOST, standing: "unclean" }),
    ],
    units: [unitViewOf([resourceViewOf("db", "ocf:heartbeat:pgsql", [
      { ...reportOnNode(n1, "started"), promoted: true },
    ])])],
  }),
  disk_mounted_twice: onDc({
    conditions: [
      conditionOf("disk_mounted_twice", "Disk mounted twice: n1 and n2", { resource: web }),
    ],
  }),
  not_running: withVip(STOPPED),
  service_failed: onDc({
    units: [unitViewOf([{
      ...resourceViewOf(
        "shop",
        "systemd:shop",
        STOPPED.map((one) => ({ ...one, lastFailure: FAILED_MONITOR })),
      ),
      stateless: true,
    }])],
  }),
  resource_blocked: withVip(STOPPED, { blocked: "no node is allowed to run it" }),
  stop_failed: withVip([reportOnNode(n1, "stopFailed")]),
  check_failing_everywhere: withVip([
    reportOnNode(n1, "started", {
      check: { name: "tcp", state: "failing", detail: "refused" },
      retry: { cause: "check", stage: "waiting", dueAt: null, overdueAt: null },
    }),
  ]),
  vip_unreachable: onDc({
    nodes: [
      localNodeView({ attributes: { transient: noCarrier, permanent: {}, utilization: {} } }),
      peerView({ attributes: { transient: noCarrier, permanent: {}, utilization: {} } }),
    ],
  }),
  failover_config_mismatch: onDc(
    {},
    {
      failover: {
        units: [{
          unit: web,
          from: n1,
          to: null,
          state: "impossible",
          obstacles: [{
            node: n2,
            reason: "it differs",
            remedy: "copy it",
            isConfigMismatch: true,
          }],
        }],
      },
    },
  ),
  node_unclean: onDc({ nodes: [localNodeView(), peerView({ ...LOST, standing: "unclean" })] }),
  wrong_fence_target: onDc({
    fencing: {
      enabled: true,
      history: [],
      pending: [],
      devices: [{
        name: device,
        agent: { kind: "manual" },
        level: 1,
        targets: [n1, n2],
        on: [],
        conflicts: [{ device, target: n1, plug: null, victim: n2 }],
      }],
    },
  }),
  config_outdated: onDc({ config: { outdated: true, next: null, keyless: [] } }),
};

const fetchText = async (document: StatusDocument, path: string): Promise<string> =>
  await (await createStatusHttpApp(() => document).request(path)).text();

for (const [code, document] of Object.entries(CASES)) {
  Deno.test(`the status, the metric, the log and the alert agree about ${code}`, async () => {
    const condition = statusWarningsOf(document).find((one) => one.code === code);
    assert(condition?.severity === "critical");
    const { text, node, resource } = condition;
    assertStringIncludes(statusTextOf(document), text);
    assertStringIncludes(
      renderStatusPageHtml(document, "UTC").replaceAll(/<[^>]*>/g, ""),
      text.split(/['"]/)[0]!,
    );
    assertEquals(nagiosResultOf(document).code, 2);
    assertStringIncludes(nagiosResultOf(document).line, text);
    const { warnings } = JSON.parse(await fetchText(document, "/api/v1/status"));
    assertEquals(warnings.find((one: typeof condition) => one.code === code), condition);
    assertStringIncludes(
      await fetchText(document, "/metrics"),
      `hb_condition{code="${code}",severity="critical",node="${node ?? ""}",` +
        `resource="${resource ?? ""}"} 1\n`,
    );

    const tracker = new ConditionTracker(asInstant(0), [], false);
    const announced = (status: StatusDocument, seconds: number) => {
      const { toLog, toSend } = tracker.update(
        status,
        statusWarningsOf(status),
        asInstant(seconds * 1000),
      );
      assertEquals(toLog, toSend);
      return toSend.filter((change) => change.condition.code === code).map((change) => {
        const { facts } = alertForCondition(change, status.snapshot);
        const { level } = describeConditionChange(change);
        return [
          facts["state"],
          level,
          facts["severity"],
          facts["node"],
          facts["rsc"],
          facts["desc"],
        ];
      });
    };
    const same = ["critical", node ?? "", resource ?? "", text];
    assertEquals(
      [announced(document, 0), announced(document, 19), announced(document, 20)],
      [[], [], [["began", "error", ...same]]],
    );
    assertEquals(
      [announced(document, 90), announced(onDc(), 100), announced(onDc(), 120)],
      [[], [], [["ended", "info", ...same]]],
    );
  });
}

Deno.test("a healthy cluster has no condition", async () => {
  assertEquals(statusWarningsOf(onDc()), []);
  assert(!(await fetchText(onDc(), "/metrics")).includes("hb_condition"));
});

Deno.test("two conditions with the same code and subject are one series", async () => {
  const links = onDc().snapshot.links.map((link) => ({ ...link, up: false }));
  const metrics = await fetchText(onDc({ links }), "/metrics");
  assertEquals(metrics.match(/^hb_(condition|warnings).*/gm), [
    'hb_condition{code="link_down",severity="warning",node="n1",resource=""} 1',
    "hb_warnings 2",
  ]);
});

Deno.test("a resource that is not probed yet is a warning, unless a probe has found part of it stopped", () => {
  const group = (...states: readonly ResourceStatusOnNode["state"][]): string => {
    const resources = states.map((state, index) =>
      resourceViewOf(`r${index}`, "lsb:r", [reportOnNode(n1, state), reportOnNode(n2, "stopped")])
    );
    const document = onDc({ units: [unitViewOf(resources)] });
    return `${nagiosResultOf(document).code} ${statusWarningsOf(document).map(({ code }) => code)}`;
  };
  assertEquals(group("started", "unknown"), "1 not_probed");
  assertEquals(group("stopped", "unknown"), "2 not_running");
});

Deno.test("a majority without quorum is critical, unless a node has just joined", () => {
  const codes = (heardFor: number, of: number) =>
    statusWarningsOf(onDc({
      quorum: { held: false, votes: 1, of, waitsFor: [] },
      nodes: [localNodeView(), peerView({ heardFor })],
    })).map(({ code }) => code);
  assertEquals(
    [codes(5, 3), codes(10_000, 3), codes(5, 4)],
    [["quorum_pending"], ["no_quorum"], ["no_quorum"]],
  );
});
