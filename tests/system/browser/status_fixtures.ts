/**
 * Status documents for the browser tests. They show a two-node cluster that is healthy, has failed,
 * or has a faulty standby node.
 */
import project from "../../../deno.json" with { type: "json" };
import { asNodeName, asResourceId, asUnitName, type Event } from "../../../src/model/mod.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import {
  eth0,
  eth1,
  FIXTURE_TIME,
  localNodeView,
  n1,
  n2,
  operationEntry,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  unitViewOf,
} from "../../unit/views/status/documents.ts";

const HOUR = 3_600_000;
const ago = (hours: number) => FIXTURE_TIME - hours * HOUR;

/**
 * Returns 60 values: the longest gap between heartbeats in each minute of an hour. Each is about 1
 * s, unless `late` gives another value for that minute.
 */
const heartbeatGaps = (...late: readonly (readonly [minute: number, silent: number])[]) =>
  Array.from(
    { length: 60 },
    (_, minute) => late.find(([each]) => each === minute)?.[1] ?? 1010 + (minute * 37) % 90,
  );

const eventsHoursAgo = (...events: readonly (readonly [hours: number, event: Event])[]) =>
  events.map(([hours, event]) => ({ wall: ago(hours), event }));

const operation = (id: string, action: "start" | "stop", took: number): Event => ({
  kind: "operation",
  resource: asResourceId(id),
  action,
  good: true,
  meaning: "ok",
  reason: "",
  took,
});

const web = (...places: readonly ReturnType<typeof reportOnNode>[]) =>
  unitViewOf([
    { ...resourceViewOf("vip", "hb:vip", places), addresses: ["192.168.1.100"] },
    resourceViewOf("nginx", "systemd:nginx", places),
  ]);

const databases = (...places: readonly ReturnType<typeof reportOnNode>[]) =>
  unitViewOf([
    { ...resourceViewOf("db_ip", "hb:vip", places), addresses: ["192.168.1.101"] },
    resourceViewOf("postgres", "systemd:postgresql", places),
  ], {
    name: asUnitName("db"),
  });

/** Returns the events of a group's move from n2, as the DC n1 records them. */
function moveToN1(hours: number, unit: string, address: string, service: string, took: number) {
  const after = (millis: number) => hours - millis / HOUR;
  const stop = (id: string): Event => ({
    kind: "action",
    node: n2,
    resource: asResourceId(id),
    action: "stop",
    because: "n2 is in standby",
  });
  const resources = [address, service].map(asResourceId);
  return eventsHoursAgo(
    [after(10), stop(service)],
    [after(took), stop(address)],
    [after(took + 50), operation(address, "start", 20)],
    [after(2 * took), operation(service, "start", took - 60)],
    [after(2 * took), {
      kind: "serves",
      unit: asUnitName(unit),
      node: n1,
      promoted: false,
      resources,
    }],
  );
}

/** An administrator puts n2 in standby for maintenance, which moves both groups to n1. */
const BEFORE = [
  ...eventsHoursAgo(
    [9.2, { kind: "setting", what: "n2 is in standby", by: n1, user: "root" }],
    [8.9, { kind: "setting", what: "n2 is online", by: n1, user: "root" }],
    [2.5, { kind: "peerLate", node: n2, silent: 5100 }],
    [2.4995, { kind: "peerRecovered", node: n2, silent: 5900 }],
  ),
  ...moveToN1(9.2, "web", "vip", "nginx", 150),
  ...moveToN1(9.2, "db", "db_ip", "postgres", 900),
].toSorted((one, other) => one.wall - other.wall);

const ON_N2 = { from: ago(24), to: ago(9.2), on: ["n2"] };

const ACTIVITY: StatusDocument["activity"] = ["web", "db"].map((unit) => ({
  unit,
  spans: [ON_N2, { from: ago(9.2), to: ago(0), on: ["n1"] }],
}));

const WEB_FAILOVER = { unit: asUnitName("web"), from: n1, to: n2 };

export const HEALTHY_STATUS: StatusDocument = statusDocumentOf({
  coordinator: n1,
  nodes: [
    localNodeView(),
    peerView({
      worstSilence: 5900,
      readiness: { verified: true, failed: [], inconclusive: [], excluded: [] },
      links: [
        { link: eth0, up: true, heardAgo: 120, gaps: heartbeatGaps([22, 2100], [41, 1600]) },
        { link: eth1, up: true, heardAgo: 121, gaps: heartbeatGaps([22, 3300]) },
      ],
    }),
  ],
  units: [
    web(reportOnNode(n1, "started"), reportOnNode(n2, "stopped")),
    databases(reportOnNode(n1, "started"), reportOnNode(n2, "stopped")),
  ],
}, {
  version: project.version,
  events: BEFORE,
  activity: ACTIVITY,
  deadtime: 12_000,
  failover: { units: [{ ...WEB_FAILOVER, state: "ready", obstacles: [] }] },
});

const failed = {
  failcount: 1_000_000,
  lastFailure: operationEntry({
    status: 1,
    meaning: "error",
    reason: "data directory is not mounted",
    wall: ago(0.1),
    took: 2140,
  }),
};

/** n2 is dead, and the database fails to start on the remaining node. */
export const CRITICAL_STATUS: StatusDocument = statusDocumentOf({
  coordinator: n1,
  nodes: [
    localNodeView(),
    peerView({
      standing: "offline",
      state: "offline",
      because: "silent",
      heardAgo: 380_000,
      hearsUs: null,
      links: [
        {
          link: eth0,
          up: false,
          heardAgo: 380_000,
          gaps: heartbeatGaps(
            [53, 30_000],
            [54, 90_000],
            [55, 9e5],
            [56, 9e5],
            [57, 9e5],
            [58, 9e5],
            [59, 9e5],
          ),
        },
        {
          link: eth1,
          up: false,
          heardAgo: 380_000,
          gaps: heartbeatGaps(
            [50, 7000],
            [53, 30_000],
            [54, 90_000],
            [55, 9e5],
            [56, 9e5],
            [57, 9e5],
            [58, 9e5],
            [59, 9e5],
          ),
        },
      ],
    }),
  ],
  quorum: { held: true, votes: 1, of: 2, waitsFor: [] },
  units: [
    web(reportOnNode(n1, "started")),
    {
      ...databases(reportOnNode(n1, "stopped", failed)),
      holder: null,
      holders: [],
      blocked: "postgres failed too often on n1 (data directory is not mounted); run: " +
        "hb cleanup postgres",
    },
  ],
}, {
  version: project.version,
  events: [
    ...BEFORE,
    ...eventsHoursAgo(
      [5, { kind: "setting", what: "move db to n2", by: n1, user: "root" }],
      [0.106, { kind: "peerDead", node: asNodeName("n2"), silent: 12_000 }],
      [0.106, {
        kind: "link",
        link: eth0,
        node: n2,
        up: false,
        why: "no heartbeat within deadtime",
      }],
      [0.1059, operation("db_ip", "start", 60)],
      [0.1053, {
        ...operation("postgres", "start", 2140),
        good: false,
        meaning: "error",
        reason: "data directory is not mounted",
      } as Event],
      [0.1052, { kind: "blocked", unit: asUnitName("db"), why: "postgres failed too often on n1" }],
    ),
  ],
  activity: [
    ACTIVITY[0]!,
    {
      unit: "db",
      spans: [
        ON_N2,
        { from: ago(9.2), to: ago(5), on: ["n1"] },
        { from: ago(5), to: ago(0.106), on: ["n2"] },
        { from: ago(0.106), to: ago(0), on: [] },
      ],
    },
  ],
  deadtime: 12_000,
});

const BROKEN_NGINX = {
  unit: asUnitName("web"),
  resource: asResourceId("nginx"),
  reason: 'preflight nginx failed: exit status 1: [emerg] unknown directive "<b>" in ' +
    "/etc/nginx/nginx.conf:12; nginx: configuration file /etc/nginx/nginx.conf test failed",
};

export const BROKEN_STANDBY_STATUS: StatusDocument = {
  ...HEALTHY_STATUS,
  failover: {
    units: [{
      ...WEB_FAILOVER,
      state: "unready",
      obstacles: [{
        node: n2,
        reason: "n2 failed the readiness verification of nginx",
        remedy: "fix the cause on n2",
      }],
    }],
  },
  snapshot: {
    ...HEALTHY_STATUS.snapshot,
    nodes: HEALTHY_STATUS.snapshot.nodes.map((node) =>
      node.readiness ? { ...node, readiness: { ...node.readiness, failed: [BROKEN_NGINX] } } : node
    ),
  },
};
