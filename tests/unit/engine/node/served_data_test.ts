/** A node that would serve other data than the active node gets no service. */
import { assertEquals, assertMatch } from "@std/assert";
import { NOTHING_OBSERVED } from "../../../../src/engine/node/mod.ts";
import {
  asResourceId,
  DATA_DIRECTORY,
  type DataSurvey,
  type Disk,
  type NodeName,
  REQUIRED_MOUNT,
} from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { activeOn, engineOf, hb } from "../../cli/simulated_cluster.ts";
import { n1, n2 } from "../../views/status/documents.ts";
import { Rig } from "./rig.ts";

const [app, disk] = [asResourceId("app"), asResourceId("disk")];

const dataIn = (path: string, uid = 27): DataSurvey => ({
  paths: [
    path.startsWith("/srv/")
      ? { setting: "DATA", path, mountPoint: "/srv", storage: "disk" }
      : { setting: "DATA", path, mountPoint: "/", storage: "local" },
  ],
  user: { name: "app", uid },
});
const [SHARED, LOCAL] = [dataIn("/srv/app"), dataIn("/var/lib/app")];

class Pair {
  readonly rig: Rig;
  /** Null stands for a survey that has failed. */
  readonly surveys = new Map<NodeName, DataSurvey | null>([[n1, SHARED], [n2, SHARED]]);
  readonly uuids = new Map<NodeName, string | null>([[n1, "a"]]);

  constructor(
    keys: readonly string[] = [],
    standbyUuid: string | null = "a",
    private readonly lacksMount = false,
  ) {
    this.uuids.set(n2, standbyUuid);
    const rig = this.rig = new Rig(clusterConfig({
      nodes: 2,
      groups: ["main: vip disk app prefer n1"],
      defaults: ['monitor = "1s"'],
      resource: {
        app: ['agent = "ocf:sim:app"', ...keys],
        disk: ['agent = "ocf:sim:Filesystem"', 'params = { directory = "/srv" }'],
      },
    }));
    const verify = rig.readiness.verify.bind(rig.readiness);
    rig.readiness.verify = (name, daemon, resources) => {
      rig.onHost(name, rig.readiness.duration - 1, () => {
        if (rig.daemons.get(name) === daemon) this.#report(name);
      });
      verify(name, daemon, resources);
    };
    rig.readiness.enable();
    for (const name of rig.names) rig.start(name);
    rig.run(4000);
  }

  #report(name: NodeName): void {
    const survey = this.surveys.get(name);
    const starts = this.starts(name, app);
    const run = this.rig.runsOn(name).includes(app) ? `${name} ${starts}` : undefined;
    const own: Disk = {
      ...{ resource: disk, path: "/srv", unit: null, wwn: null, seemsShared: false },
      ...{ isMounted: this.rig.runsOn(name).includes(disk), atStop: "unmounted" },
      uuid: this.uuids.get(name) ?? null,
    };
    const surveys = new Map(survey ? [[app, { ...survey, run }]] : []);
    const facts = {
      ...NOTHING_OBSERVED,
      surveys,
      disks: this.lacksMount && name === n2 ? [] : [own],
    };
    this.rig.sendInput(name, { kind: "hostObserved", facts });
  }

  /** Changes a node's configuration, and lets the periodic verification find that. */
  edit(name: NodeName, survey: DataSurvey | null): this {
    this.surveys.set(name, survey);
    this.rig.sendInput(name, { kind: "readinessDue" });
    this.rig.run(1000);
    return this;
  }

  starts(name: NodeName, id?: string): number {
    return this.rig.reports(name).filter((event) =>
      event.kind === "operation" && event.action === "start" &&
      event.resource === (id ?? event.resource)
    ).length;
  }

  problemOf(name: NodeName): string {
    const { nodes } = engineOf(this.rig, name).snapshot(this.rig.now);
    return nodes.find((one) => one.name === name)?.readiness?.failed[0]?.reason ?? "";
  }

  /** Returns the nodes that run the service after n1 has failed. */
  failover(): readonly NodeName[] {
    this.rig.crash(n1);
    this.rig.run(8000);
    return activeOn(this.rig, app);
  }
}

Deno.test("a node with other data gets nothing from a command or a crash, until it is repaired", async () => {
  const pair = new Pair().edit(n2, LOCAL);
  const { rig } = pair;
  assertMatch(pair.problemOf(n2), /\/srv\/app on n1, but on n2 it is \/var\/lib\/app .* Copy/);
  for (const command of ["move main n2", "move main n2 --force"]) {
    assertMatch(await hb(rig, n1, command), /^\[1\].*n2 would serve other data/);
  }
  assertEquals(pair.failover(), []);

  // The new daemon has probed its resources long before its survey ends.
  rig.readiness.duration = 10_000;
  rig.kill(n2);
  rig.start(n2);
  rig.run(15_000);
  assertEquals(pair.starts(n2), 0);

  rig.readiness.duration = 100;
  pair.edit(n2, SHARED);
  assertEquals([activeOn(rig, app), pair.problemOf(n2)], [[n2], ""]);
});

Deno.test("a node whose device has another file system is banned, until an administrator accepts it", async () => {
  const pair = new Pair();
  pair.uuids.set(n2, "b");
  assertMatch(pair.edit(n2, SHARED).problemOf(n2), /file system a on n1, but .* n2 has b/);
  const accept = (): Promise<string> => hb(pair.rig, n2, "accept-data-loss main n2 --yes");
  assertMatch(await accept(), /^\[1\].*runs on n1/);
  assertEquals(pair.failover(), []);
  assertMatch(await accept(), /^\[0\]/);
  pair.rig.run(1000);
  assertEquals(activeOn(pair.rig, app), [n2]);

  pair.rig.start(n1);
  pair.rig.run(10_000);
  assertMatch(pair.problemOf(n1), /file system b on n2/);
  assertEquals(activeOn(pair.rig, app), [n2]);
});

Deno.test("another UID, a failed survey and a disk of its own prevent no failover", () => {
  const owner = new Pair().edit(n2, dataIn("/srv/app", 28));
  assertMatch(owner.problemOf(n2), /usermod -u 27 app/);
  const others = [
    new Pair().edit(n2, null),
    new Pair([], "b").edit(n2, dataIn("/var/lib/app", 28)),
  ];
  assertEquals(others.map((pair) => pair.problemOf(n2)), ["", ""]);
  assertEquals([owner, ...others].map((pair) => pair.failover()), [[n2], [n2], [n2]]);
});

Deno.test("an edit on the active node bans no node, and a restart there moves the data", async () => {
  const moved = dataIn("/srv/new");
  const pair = new Pair().edit(n1, moved);
  assertEquals([pair.problemOf(n1), pair.problemOf(n2)], ["", ""]);
  assertEquals(pair.edit(n2, moved).problemOf(n2), "");
  assertMatch(pair.edit(n1, LOCAL).edit(n2, LOCAL).problemOf(n2), /on a local disk/);

  assertMatch(await hb(pair.rig, n1, "restart app"), /^\[0\]/);
  pair.rig.run(1000);
  assertEquals([activeOn(pair.rig, app), pair.problemOf(n2)], [[n1], ""]);
  assertEquals(pair.failover(), [n2]);
});

Deno.test("a share that the active node adds without a restart makes the standby not ready", () => {
  const shares = (...paths: string[]): DataSurvey => ({
    paths: paths.map((path) => ({ ...SHARED.paths[0]!, setting: DATA_DIRECTORY, path })),
    isComplete: true,
  });
  const [one, both] = [shares("/srv/a"), shares("/srv/a", "/srv/b")];
  const pair = new Pair().edit(n1, one).edit(n2, one);
  pair.failover();
  pair.rig.start(n1);
  pair.rig.run(10_000);
  assertMatch(pair.edit(n2, both).problemOf(n1), /\/srv\/b/);
  assertEquals(pair.edit(n1, both).problemOf(n1), "");
  assertMatch(pair.edit(n2, shares("/srv/c")).problemOf(n1), /\/srv\/c/);
});

Deno.test("a service that a rebuilt node has started at boot does not become the model", () => {
  const pair = new Pair().edit(n2, LOCAL);
  pair.failover();
  pair.rig.kill(n2);
  pair.rig.host(n2).running.add(app);
  pair.rig.start(n2);
  pair.rig.run(10_000);
  assertEquals([pair.rig.runsOn(n2), pair.starts(n2)], [[], 0]);
});

Deno.test("neither an exemption from fencing nor an unreadable device excuses other data", () => {
  for (const pair of [new Pair(['requires = "quorum"']), new Pair([], null)]) {
    assertEquals(pair.edit(n2, LOCAL).failover(), []);
  }
});

Deno.test("a node that lacks the mount is not taken for one with its own disk", () => {
  assertEquals(new Pair([], null, true).edit(n2, LOCAL).failover(), []);
});

Deno.test("disks that were never equal stay each node's own after a move", async () => {
  const pair = new Pair([], "b");
  assertMatch(await hb(pair.rig, n1, "move main n2"), /^\[0\]/);
  pair.rig.run(2000);
  assertEquals([activeOn(pair.rig, app), pair.problemOf(n1)], [[n2], ""]);
});

Deno.test("a new file system after a reboot of both nodes names the remedy", async () => {
  const { rig, uuids } = new Pair();
  assertMatch(await hb(rig, n1, "stop main"), /^\[0\]/);
  for (const name of rig.names) rig.crash(name);
  for (const name of rig.names) {
    uuids.set(name, "new");
    rig.start(name);
  }
  rig.run(10_000);
  for (const command of ["start main", "status"]) {
    assertMatch(await hb(rig, n1, command), /hb accept-data-loss main n1/);
  }
  assertMatch(await hb(rig, n1, "accept-data-loss main n1 --yes"), /^\[0\]/);
  rig.run(2000);
  assertEquals(activeOn(rig, app), [n1]);
});

Deno.test("a required mount that has become a resource is no difference", async () => {
  const pair = new Pair();
  const required: DataSurvey = {
    paths: [{ setting: REQUIRED_MOUNT, path: "/srv", mountPoint: "/srv", storage: "disk" }],
  };
  pair.surveys.set(n1, required).set(n2, required);
  await hb(pair.rig, n1, "restart app");
  pair.edit(n1, required).edit(n1, { paths: [] }).edit(n2, { paths: [] });
  assertEquals(pair.problemOf(n2), "");
});
