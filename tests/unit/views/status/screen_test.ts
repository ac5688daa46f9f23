import { assertEquals, assertNotMatch, assertStringIncludes } from "@std/assert";
import {
  type StatusContentCliFlags,
  type StatusDocument,
  statusWarningsOf,
} from "../../../../src/views/status/mod.ts";
import {
  eth0,
  eth1,
  FAILED_MONITOR,
  FIXTURE_TIME,
  localNodeView,
  n1,
  n2,
  n3,
  operationEntry,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  statusTextOf,
  unitViewOf,
  web,
  webResourcesOn,
} from "./documents.ts";
import {
  asUnitName,
  conditionOf,
  NO_RUNTIME_RESOURCE_OVERRIDES,
} from "../../../../src/model/mod.ts";
import { CLONE_VIEWS, STATUS_WITH_OVERRIDES, THREE_NODE_VIEWS } from "./clones.ts";
import { FENCING } from "./fencing.ts";
import { STATUS_WITH_FAILING_SAFEGUARDS, STATUS_WITH_HEALTHY_SAFEGUARDS } from "./guarded.ts";
import { assertGolden } from "./golden.ts";

const ALL: StatusContentCliFlags = { attributes: true, failcounts: true, inactive: true };

const silent = peerView({
  standing: "offline",
  because: "silent",
  heardAgo: 12_300,
  worstSilence: 1210,
  links: [
    { link: eth0, up: false, heardAgo: 12_300, gaps: [] },
    { link: eth1, up: false, heardAgo: 12_301, gaps: [] },
  ],
});

const alone = unitViewOf(
  [resourceViewOf("backup", "ocf:heartbeat:Dummy", [
    reportOnNode(n1, "stopped"),
    reportOnNode(n2, "stopped"),
  ])],
  { name: asUnitName("backup"), isGroup: false, holder: null },
);

interface Case {
  readonly name: string;
  readonly about: string;
  readonly flags: StatusContentCliFlags;
  readonly document: StatusDocument;
}

const CASES: readonly Case[] = [
  {
    name: "healthy",
    about: "hb status: a healthy two-node cluster",
    flags: {},
    document: statusDocumentOf(),
  },
  {
    name: "standby",
    about: "hb status -1Afr: the peer is set to standby after a failure there",
    flags: ALL,
    document: statusDocumentOf({
      nodes: [localNodeView(), peerView({ standing: "standby", standby: true })],
      units: [
        unitViewOf([
          resourceViewOf("vip", "hb:vip", [
            reportOnNode(n1, "started"),
            reportOnNode(n2, "stopped"),
          ]),
          resourceViewOf("nginx", "lsb:nginx", [
            reportOnNode(n1, "started"),
            reportOnNode(n2, "stopped", { failcount: 1, lastFailure: FAILED_MONITOR }),
          ]),
        ]),
        alone,
      ],
    }),
  },
  {
    name: "by_node",
    about: "hb status -rnot: by node, with operations and their times",
    flags: { inactive: true, byNode: true, operations: true, timing: true },
    document: statusDocumentOf({
      units: [
        unitViewOf([
          resourceViewOf("vip", "hb:vip", [
            reportOnNode(n1, "started", {
              history: [
                operationEntry({ took: 111 }),
                operationEntry({ action: "monitor", interval: 10_000, took: 1 }),
              ],
            }),
            reportOnNode(n2, "stopped"),
          ]),
          resourceViewOf("nginx", "lsb:nginx", [
            reportOnNode(n1, "started"),
            reportOnNode(n2, "stopped", {
              failcount: 1,
              lastFailure: FAILED_MONITOR,
              history: [
                FAILED_MONITOR,
                operationEntry({
                  action: "stop",
                  status: null,
                  meaning: "timed out",
                  took: 20_000,
                }),
              ],
            }),
          ]),
        ]),
        alone,
      ],
    }),
  },
  {
    name: "split_brain",
    about: "hb status -r: the partition has healed, both nodes run the group, and one stops it",
    flags: { inactive: true },
    document: statusDocumentOf(
      {
        units: [
          unitViewOf(
            webResourcesOn(
              reportOnNode(n1, "started"),
              reportOnNode(n2, "started", { busy: "stop" }),
            ),
          ),
        ],
      },
      {
        events: [
          {
            wall: FIXTURE_TIME - 500,
            event: {
              kind: "severalHolders",
              unit: web,
              holders: [n1, n2],
              kept: n1,
              rule: "it holds it longer",
            },
          },
        ],
      },
    ),
  },
  {
    name: "overlapping_move",
    about: "hb status: nginx starts on n2, before the virtual IP moves there",
    flags: {},
    document: statusDocumentOf({
      units: [
        unitViewOf([
          resourceViewOf("vip", "hb:vip", [
            reportOnNode(n1, "started"),
            reportOnNode(n2, "stopped"),
          ]),
          {
            ...resourceViewOf("nginx", "lsb:nginx", [
              reportOnNode(n1, "started"),
              reportOnNode(n2, "stopped", { busy: "start" }),
            ]),
            overlaps: true,
          },
        ]),
      ],
    }),
  },
  {
    name: "no_quorum",
    about: "hb status -r: an isolated node does not know the resource states of its two peers",
    flags: { inactive: true },
    document: statusDocumentOf({
      phase: "apart",
      coordinator: null,
      epoch: null,
      quorum: { held: false, votes: 1, of: 3, waitsFor: [] },
      nodes: [
        localNodeView(),
        silent,
        peerView({
          name: n3,
          standing: "offline",
          because: "left",
          heardAgo: 95_000,
          links: [
            { link: eth0, up: false, heardAgo: 95_000, gaps: [] },
            { link: eth1, up: false, heardAgo: null, gaps: [] },
          ],
        }),
      ],
      units: [unitViewOf(webResourcesOn(reportOnNode(n1, "stopped")), { holder: null })],
      links: [
        { link: eth0, up: false, why: "no carrier on eth0" },
        { link: eth1, up: true, why: "" },
      ],
    }),
  },
  {
    name: "stop_failed",
    about: "hb status: a stop failed on the peer, the group is blocked; other warnings below",
    flags: {},
    document: statusDocumentOf({
      nodes: [
        localNodeView(),
        peerView({ late: true, heardAgo: 6200, hearsUs: false, worstSilence: 6200 }),
      ],
      units: [
        unitViewOf([
          resourceViewOf("vip", "hb:vip", [
            reportOnNode(n1, "stopped"),
            reportOnNode(n2, "started"),
          ]),
          resourceViewOf("nginx", "lsb:nginx", [
            reportOnNode(n1, "stopped"),
            reportOnNode(n2, "stopFailed", {
              failcount: 1_000_000,
              lastFailure: operationEntry({
                action: "stop",
                status: null,
                meaning: "timed out",
                wall: FIXTURE_TIME - 30_000,
                took: 20_000,
              }),
            }),
          ]),
        ], { holder: null, blocked: "nginx could not be stopped on n2" }),
      ],
      conditions: [
        conditionOf(
          "state_not_saved",
          "Cannot save the state in /var/lib/hb: no space left on device",
        ),
      ],
    }),
  },
  {
    name: "starting",
    about: "hb status -r: this node has just started and has no cluster state yet",
    flags: { inactive: true },
    document: statusDocumentOf({
      phase: "starting",
      coordinator: null,
      epoch: null,
      quorum: { held: false, votes: 1, of: 2, waitsFor: [] },
      nodes: [
        localNodeView({ standing: "pending" }),
        peerView({
          standing: "pending",
          because: "unseen",
          generation: null,
          heardAgo: null,
          worstSilence: 0,
          hearsUs: null,
          sameConfig: null,
          links: [
            { link: eth0, up: false, heardAgo: null, gaps: [] },
            { link: eth1, up: false, heardAgo: null, gaps: [] },
          ],
        }),
      ],
      units: [
        unitViewOf(webResourcesOn(reportOnNode(n1, "unknown", { busy: "probe", history: [] })), {
          holder: null,
        }),
      ],
    }),
  },
  {
    name: "clones",
    about: "hb status -r: clones of each kind; one instance failed, one is starting",
    flags: { inactive: true },
    document: statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: CLONE_VIEWS }),
  },
  {
    name: "clones_active",
    about: "hb status: the same clones without stopped instances",
    flags: {},
    document: statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: CLONE_VIEWS }),
  },
  {
    name: "clones_by_node",
    about: "hb status -nr: the same clones by node",
    flags: { inactive: true, byNode: true },
    document: statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: CLONE_VIEWS }),
  },
  {
    name: "runtime_settings",
    about: "hb status -r: a stopped group, an unmanaged clone, a node in maintenance",
    flags: { inactive: true },
    document: STATUS_WITH_OVERRIDES,
  },
  {
    name: "maintenance",
    about: "hb status -r: the whole cluster is in maintenance, and one node is in standby",
    flags: { inactive: true },
    document: statusDocumentOf({
      maintenance: true,
      wishes: { ...NO_RUNTIME_RESOURCE_OVERRIDES, maintenance: true },
      nodes: [localNodeView(), peerView({ standing: "standby", standby: true })],
      units: [unitViewOf(
        webResourcesOn(reportOnNode(n1, "started"), reportOnNode(n2, "stopped")).map((one) => ({
          ...one,
          managed: false,
          maintenance: true,
        })),
        { managed: false, maintenance: true },
      )],
    }),
  },
  {
    name: "fencing",
    about: "hb status -m: a node must be fenced, but its first device does not respond",
    flags: { fencing: true },
    document: statusDocumentOf({
      nodes: [localNodeView(), {
        ...silent,
        standing: "unclean",
        unclean: "it has been silent for 10 s",
      }],
      fencing: FENCING,
    }),
  },
  {
    name: "safeguards",
    about: "hb status -A: a healthy cluster with every safeguard",
    flags: { attributes: true },
    document: STATUS_WITH_HEALTHY_SAFEGUARDS,
  },
  {
    name: "safeguards_failing",
    about: "hb status -A: a node is unclean, the witness has no watchdog and has lost a ping node",
    flags: { attributes: true },
    document: STATUS_WITH_FAILING_SAFEGUARDS,
  },
];

for (const { name, about, flags, document } of CASES) {
  Deno.test(`the text status matches its golden file: ${name}`, async () => {
    await assertGolden(name, about, statusTextOf(document, flags, { zone: "UTC" }));
  });
}

Deno.test("the text status of a healthy cluster has no warnings", () => {
  assertNotMatch(statusTextOf(statusDocumentOf()), /WARNINGS/);
});

Deno.test("the colour option adds colour codes and changes nothing else", () => {
  for (const { document, flags } of CASES) {
    const painted = statusTextOf(document, flags, { zone: "UTC", colour: true });
    assertStringIncludes(painted, "\x1b[");
    // deno-lint-ignore no-control-regex
    const bare = painted.replace(/\x1b\[\d+m/g, "");
    assertEquals(bare, statusTextOf(document, flags, { zone: "UTC" }));
  }
});

Deno.test("hb status without -r omits stopped resources", () => {
  const text = statusTextOf(statusDocumentOf({ units: [alone] }));
  assertStringIncludes(text, "Active Resources:\n  * No active resources");
});

Deno.test("hb status -m reports that no fence device is configured", () => {
  assertStringIncludes(
    statusTextOf(statusDocumentOf(), { fencing: true }),
    "No device is configured",
  );
});

Deno.test("hb status -A lists node attributes, and transient values override permanent ones", () => {
  const attributes = {
    permanent: { site: "north", role: "old" },
    transient: { role: "new", "master-db": "10" },
    utilization: { cpu: "4" },
  };
  const document = statusDocumentOf({ nodes: [localNodeView({ attributes }), peerView()] });
  const text = statusTextOf(document, { attributes: true });
  const rows = text.split("\n").flatMap((line) =>
    /^ {4}\* (\S+) +: (\S+)$/.exec(line)?.slice(1) ?? []
  );
  assertEquals(rows.slice(0, 12), [
    ...["generation", "4", "standby", "off", "cluster.toml", "same"],
    ...["master-db", "10", "role", "new", "site", "north"],
  ]);
});

Deno.test('if a resource has no monitor, the status shows "(not monitored)" only while the resource runs', () => {
  const shown = (place: ReturnType<typeof reportOnNode>) => {
    const resources = webResourcesOn(place).map((one) => ({ ...one, unmonitored: true } as const));
    return statusTextOf(statusDocumentOf({ units: [unitViewOf(resources)] }), ALL);
  };
  assertStringIncludes(shown(reportOnNode(n1, "started")), "Started n1 (not monitored)");
  assertNotMatch(shown(reportOnNode(n1, "stopped")), /not monitored/);
});

Deno.test("a past pause beyond deadtime is a notice", () => {
  const document = statusDocumentOf({
    nodes: [localNodeView(), peerView({ worstSilence: 50_000 })],
  });
  const found = statusWarningsOf(document).filter(({ code }) => code === "deadtime_exceeded");
  assertEquals(found.map(({ severity }) => severity), ["notice"]);
});
