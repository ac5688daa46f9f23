/** Tests that no plan starts a service on a disk that another node has mounted. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import {
  asNodeName,
  asResourceId,
  type ClusterConfig,
  type ClusterNodeState,
  commandToManageDisk,
  type Disk,
  formatReasonClause,
  type ResourceStopEvidence,
  sharingOf,
  STOPPED_RESOURCE_REPORT,
} from "../../../../src/model/mod.ts";
import { diskConditionsOf } from "../../../../src/engine/node/readiness/disk_conditions.ts";
import { computePlan, initialScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { DEFAULT_CLUSTER_STATE, DEFAULT_NODE } from "./default_cluster_state.ts";

const db = asResourceId("db");

function configWith(more = ""): ClusterConfig {
  const { config, problems } = parseConfig(
    `node = [{ name = "n1" }, { name = "n2" }]
    link = [{ kind = "bcast", interface = "eth0" }]
    resource = [{ name = "db", agent = "systemd:db" }]
    [cluster]
    name = "test"
    ${more}`,
    "",
  );
  assert(config !== null, JSON.stringify(problems));
  return config;
}

const UNMOUNTED: Disk = {
  ...{ resource: db, path: "/srv", unit: "srv.mount" },
  ...{ isMounted: false, atStop: "held", uuid: "a", wwn: null, seemsShared: false },
};
const MOUNTED: Disk = { ...UNMOUNTED, isMounted: true };
const SHARED: Disk = { ...MOUNTED, seemsShared: true };

const node = (name: string, disk?: Disk, more?: Partial<ClusterNodeState>): ClusterNodeState => ({
  ...DEFAULT_NODE,
  name: asNodeName(name),
  standing: "online",
  resources: { [db]: STOPPED_RESOURCE_REPORT },
  ...disk && { disks: [disk] },
  ...more,
});

const standby = (disk?: Disk): ClusterNodeState => node("n1", disk, { standing: "standby" });

const gone = (evidence: ResourceStopEvidence, disk?: Disk): ClusterNodeState =>
  node("n1", disk, { standing: "offline", resources: {}, departure: { evidence, except: [] } });

const planOf = (nodes: readonly ClusterNodeState[], more = "") =>
  computePlan(initialScheduleInput({ ...DEFAULT_CLUSTER_STATE, config: configWith(more), nodes }));

const actionsOf = (...args: Parameters<typeof planOf>): string =>
  planOf(...args).actions.map(({ kind, node }) => `${kind} ${node}`).join();

const OPT_OUT = "[fencing]\nenabled = false";

const WATCHDOG = '[watchdog]\ndevice = "/dev/watchdog"';
const MANAGED: Disk = { ...SHARED, unit: null, atStop: "unmounted" };
const TARGET: Disk = { ...MANAGED, isMounted: false };

const CASES: readonly (readonly [string, ClusterNodeState, Disk, boolean, string?])[] = [
  ["the peer has it mounted", standby(MOUNTED), UNMOUNTED, false],
  ["the peer has it mounted, despite the opt-out", standby(MOUNTED), UNMOUNTED, false, OPT_OUT],
  ["the peer has unmounted it", standby(UNMOUNTED), UNMOUNTED, true],
  ["the peer reports no disks", standby(), UNMOUNTED, false],
  ["the UUID is unknown", standby(MOUNTED), { ...UNMOUNTED, uuid: null }, false],
  ["the UUIDs differ", standby(MOUNTED), { ...UNMOUNTED, uuid: "b" }, true],
  ["the drives differ", standby({ ...MOUNTED, wwn: "1" }), { ...UNMOUNTED, wwn: "2" }, true],
  [
    "the mount is a resource",
    standby({ ...MOUNTED, unit: null, atStop: "unmounted" }),
    { ...UNMOUNTED, unit: null },
    true,
  ],
  ["its stop has left it busy", standby({ ...MANAGED, atStop: "busy" }), TARGET, false],
  ["a probe has found it mounted", standby({ ...MANAGED, atStop: "held" }), TARGET, false],
  ["the peer left it busy", gone("reported", { ...MANAGED, atStop: "busy" }), TARGET, false],
  ["the busy peer is fenced", gone("fenced", { ...MANAGED, atStop: "busy" }), TARGET, true],
  ["a watchdog has ended its resource", gone("leaseExpired", MANAGED), TARGET, true, WATCHDOG],
  [
    "the peer was lost in a stop that may leave it busy",
    gone("leaseExpired", { ...MANAGED, isInDoubt: true }),
    TARGET,
    false,
    WATCHDOG,
  ],
  ["clones have mounted their own", standby(MOUNTED), MOUNTED, true],
  ["it is mounted twice", standby(SHARED), MOUNTED, false],
  ["hb has stopped on the peer", gone("reported", MOUNTED), UNMOUNTED, false],
  ["hb stopped there before this daemon began", gone("reported"), UNMOUNTED, false],
  ["the peer left without it", gone("reported", UNMOUNTED), UNMOUNTED, true],
  ["it became a resource later", gone("reported", MOUNTED), { ...UNMOUNTED, unit: null }, false],
  ["the peer is fenced", gone("fenced", MOUNTED), UNMOUNTED, true],
  ["the peer's lease has expired", gone("leaseExpired", UNMOUNTED), UNMOUNTED, false],
  ["the file accepts a timeout", gone("assumed", MOUNTED), UNMOUNTED, true, OPT_OUT],
];

for (const [name, peer, disk, starts, more] of CASES) {
  Deno.test(`a service with a disk ${starts ? "starts" : "waits"} if ${name}`, () => {
    assertEquals(actionsOf([peer, node("n2", disk)], more), starts ? "start n2" : "");
  });
}

Deno.test("a disk never stops a running service", () => {
  const resources = { [db]: { ...STOPPED_RESOURCE_REPORT, state: "started" } } as const;
  for (const disk of [SHARED, UNMOUNTED]) {
    assertEquals(actionsOf([node("n1", SHARED), node("n2", disk, { resources })]), "");
  }
});

Deno.test("a service restarts in place after its stop has unmounted the disk", () => {
  const restartsBeside = (peer: ClusterNodeState, last = "n2"): boolean =>
    computePlan(initialScheduleInput({
      ...DEFAULT_CLUSTER_STATE,
      config: configWith(),
      nodes: [peer, node("n2", UNMOUNTED)],
      lastHolders: { [db]: asNodeName(last) },
    })).actions.some(({ kind }) => kind === "start");
  for (const peer of [standby(), gone("reported"), gone("leaseExpired", UNMOUNTED)]) {
    assert(restartsBeside(peer));
    assert(!restartsBeside(peer, "n1"), "that would be a move");
  }
  assert(!restartsBeside(standby(MOUNTED)));
  assert(!restartsBeside(gone("reported", MOUNTED)));
});

const STARTED = { [db]: { ...STOPPED_RESOURCE_REPORT, state: "started" } } as const;

Deno.test("a move relies only on a stop that will unmount the disk", () => {
  const startsWith = (atStop: Disk["atStop"], target?: Disk, more?: Partial<ClusterNodeState>) => {
    const source = node("n1", { ...MOUNTED, atStop }, { standing: "standby", ...more });
    return actionsOf([source, node("n2", target)]).includes("start n2");
  };
  const running = { resources: STARTED };
  assert(startsWith("unmounted", UNMOUNTED, running));
  assert(!startsWith("held", UNMOUNTED, running));
  assert(!startsWith("unmounted", UNMOUNTED), "no stop is left");
  assert(!startsWith("held", undefined, running), "the target's disks are unknown");
  assert(startsWith("kept", undefined, running), "a disk that is mounted at boot");
  assertEquals(actionsOf([gone("fenced", MOUNTED), node("n2")]), "start n2");
});

Deno.test("a service waits for the resource of another group that mounts its disk", () => {
  const manager: Disk = { ...UNMOUNTED, resource: asResourceId("fs"), unit: null };
  const nodesWith = (isMounted: boolean): readonly ClusterNodeState[] => [
    standby(UNMOUNTED),
    node("n2", undefined, { disks: [UNMOUNTED, manager].map((one) => ({ ...one, isMounted })) }),
  ];
  assertEquals(actionsOf(nodesWith(true)), "start n2");
  assertMatch(
    planOf(nodesWith(false)).blocked.map(({ reason }) => formatReasonClause(reason)).join(),
    /run: hb constraint add colocation db fs && hb constraint add order fs db/,
  );
});

Deno.test("a disk is a node's own if it is mounted at boot or differs from the peer's", () => {
  assertEquals(sharingOf(UNMOUNTED, [MOUNTED]), "shared");
  assertEquals(sharingOf(MOUNTED, [SHARED]), "shared");
  assertEquals(sharingOf(MOUNTED, [MOUNTED]), "own");
  assertEquals(sharingOf({ ...MOUNTED, atStop: "kept" }, [UNMOUNTED]), "own");
  assertEquals(sharingOf(MOUNTED, [{ ...UNMOUNTED, uuid: "b" }]), "own");
  assertEquals(sharingOf(MOUNTED, [{ ...UNMOUNTED, uuid: null }]), "unknown");
  assertEquals(sharingOf(MOUNTED, []), "unknown");
});

Deno.test("the repair is offered only while the node with the mount can receive it", () => {
  const reasonWith = (peer: ClusterNodeState): string =>
    planOf([peer, node("n2", UNMOUNTED)]).blocked.map(({ reason }) => formatReasonClause(reason))
      .join();
  assertMatch(reasonWith(standby(MOUNTED)), /run: hb group add db-group db && hb resource add /);
  assertMatch(reasonWith(gone("reported", MOUNTED)), /Start hb there .* hb fence confirm n1$/);
});

Deno.test("the repair joins an existing group, with a free name and a quoted unit", () => {
  const config = configWith('[[group]]\nname = "db-disk"\nmembers = ["db"]');
  assertEquals(
    commandToManageDisk({ resource: db, unit: "srv-a\\x2db.mount" }, config),
    "hb resource add db-disk-2 'systemd:srv-a\\x2db.mount' --group db-disk --before db",
  );
});

Deno.test("the status names a shared disk, and ignores each node's own", () => {
  const codesOf = (one: Disk, other: Disk): string =>
    diskConditionsOf([node("n1", one), node("n2", other)], configWith()).map(({ code }) => code)
      .join();
  assertEquals(codesOf(MOUNTED, UNMOUNTED), "disk_unmanaged");
  assertEquals(codesOf({ ...MOUNTED, atStop: "unmounted" }, UNMOUNTED), "");
  assertEquals(codesOf(MOUNTED, SHARED), "disk_mounted_twice");
  assertEquals(codesOf({ ...MANAGED, atStop: "busy" }, TARGET), "disk_busy");
  assertEquals(codesOf(MOUNTED, MOUNTED), "");
  assertEquals(codesOf(SHARED, { ...SHARED, uuid: "b" }), "");
  assertEquals(codesOf(MOUNTED, { ...UNMOUNTED, uuid: "b" }), "");
  assertEquals(codesOf({ ...SHARED, unit: null }, { ...UNMOUNTED, unit: null }), "");
});
