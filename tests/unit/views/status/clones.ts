/**
 * Fixtures for the status views: each kind of clone on three nodes, and resources that are
 * disabled, unmanaged or in maintenance.
 */
import {
  asResourceId,
  asUnitName,
  NO_RUNTIME_RESOURCE_OVERRIDES,
} from "../../../../src/model/mod.ts";
import type { CloneView, ResourceView, UnitView } from "../../../../src/engine/node/mod.ts";
import type { StatusDocument } from "../../../../src/views/status/mod.ts";
import {
  localNodeView,
  n1,
  n2,
  n3,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  unitViewOf,
} from "./documents.ts";

export const THREE_NODE_VIEWS = [localNodeView(), peerView(), peerView({ name: n3 })];

const clone = (of: string, changes: Partial<CloneView> = {}): CloneView => ({
  of: asResourceId(of),
  promotable: false,
  unique: false,
  max: 3,
  promotedMax: 0,
  ...changes,
});

const cloned = (
  name: string,
  view: CloneView,
  resources: readonly ResourceView[],
  changes: Partial<UnitView> = {},
): UnitView =>
  unitViewOf(resources, {
    name: asUnitName(name),
    isGroup: false,
    clone: view,
    holder: null,
    ...changes,
  });

export const PROMOTABLE_CLONE_VIEW = cloned(
  "dbs",
  clone("db", { promotable: true, promotedMax: 1 }),
  [resourceViewOf("db", "ocf:heartbeat:pgsql", [
    reportOnNode(n1, "started"),
    reportOnNode(n2, "started", { promoted: true }),
    reportOnNode(n3, "stopped"),
  ])],
  { holder: n2 },
);

export const CLONE_VIEWS: readonly UnitView[] = [
  PROMOTABLE_CLONE_VIEW,
  cloned("pings", clone("ping"), [
    resourceViewOf("ping", "ocf:pacemaker:ping", [
      reportOnNode(n1, "started"),
      reportOnNode(n2, "failed"),
      reportOnNode(n3, "stopped", { busy: "start" }),
    ]),
  ]),
  cloned("webs", clone("web"), [
    resourceViewOf("vip", "hb:vip", [
      reportOnNode(n1, "started"),
      reportOnNode(n2, "started"),
      reportOnNode(n3, "unknown"),
    ]),
    resourceViewOf("nginx", "lsb:nginx", [
      reportOnNode(n1, "started"),
      reportOnNode(n2, "stopped"),
      reportOnNode(n3, "unknown"),
    ]),
  ], { isGroup: true }),
  cloned("ips", clone("ip", { unique: true, max: 2 }), [
    resourceViewOf("ip:0", "hb:vip", [
      reportOnNode(n1, "started"),
      reportOnNode(n2, "stopped"),
      reportOnNode(n3, "stopped"),
    ]),
    resourceViewOf("ip:1", "hb:vip", [
      reportOnNode(n1, "stopped"),
      reportOnNode(n2, "stopped"),
      reportOnNode(n3, "stopped"),
    ]),
  ]),
];

const stopped = { targetRole: "stopped" } as const;

const places = [
  reportOnNode(n1, "stopped"),
  reportOnNode(n2, "stopped"),
  reportOnNode(n3, "stopped"),
];

/** A cluster with a disabled group, an unmanaged clone and a resource on a node in maintenance. */
export const STATUS_WITH_OVERRIDES: StatusDocument = statusDocumentOf({
  nodes: [
    localNodeView(),
    peerView(),
    peerView({ name: n3, standing: "maintenance", maintenance: true }),
  ],
  wishes: {
    ...NO_RUNTIME_RESOURCE_OVERRIDES,
    targetRoles: { web: "stopped", gone: "stopped" },
    managed: { pings: false },
  },
  units: [
    unitViewOf([
      { ...resourceViewOf("vip", "hb:vip", places), ...stopped },
      { ...resourceViewOf("nginx", "lsb:nginx", places), ...stopped },
    ], { holder: null, ...stopped }),
    cloned("pings", clone("ping"), [{
      ...resourceViewOf("ping", "ocf:pacemaker:ping", [
        reportOnNode(n1, "started"),
        reportOnNode(n2, "started"),
        reportOnNode(n3, "stopped"),
      ]),
      managed: false,
    }], { managed: false }),
    unitViewOf([resourceViewOf("app", "lsb:app", [
      reportOnNode(n1, "stopped"),
      reportOnNode(n2, "stopped"),
      reportOnNode(n3, "started"),
    ])], { name: asUnitName("app"), isGroup: false, holder: n3 }),
  ],
});
