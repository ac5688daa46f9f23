/** The guarded units, and the generator. tests/system/hosts tests the guard on systemd. */
import { assert, assertEquals } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import type { ShowUnits } from "../../../src/daemon/agent/show_units.ts";
import { guardedResourcesOf } from "../../../src/daemon/agent/start_guard/guarded_resources.ts";
import { findGuardedUnits } from "../../../src/daemon/agent/start_guard/guarded_units.ts";
import { generatorOf } from "../../../src/daemon/agent/start_guard/generator.ts";
import { readLiveStates } from "../../../src/daemon/agent/start_guard/live_states.ts";
import { unitOfResource } from "../../../src/daemon/agent/start_guard/permit.ts";
import { findTargetMembers } from "../../../src/daemon/agent/start_guard/target_members.ts";
import {
  asNodeName,
  asResourceId,
  type ClusterConfig,
  type Sharing,
} from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { resource } from "../engine/executor/agents.ts";

const table = (name: string, agent: string, more = ""): string =>
  `[[resource]]\nname = "${name}"\nagent = "${agent}"\n${more}`;

const configOf = (...more: readonly string[]): ClusterConfig => clusterConfig({ nodes: 2, more });

const guarded = (config: ClusterConfig) => guardedResourcesOf(config, asNodeName("n1"));

Deno.test("only the unit of a managed resource that must run once is guarded", () => {
  const config = configOf(
    table("db", "systemd:db"),
    table("script", "lsb:ledger.sh"),
    table("web", "systemd:nginx"),
    table("api", "systemd:api", "stateless = true"),
    table("watched", "systemd:watched", "managed = false"),
    table("agent", "ocf:heartbeat:Dummy"),
    table("cache", "systemd:cache"),
    '[[clone]]\nname = "caches"\nof = "cache"',
  );
  assertEquals(guarded(config).map(({ unit }) => unit), ["db.service", "ledger.service"]);
});

Deno.test("a file system's unit has the name that systemd-escape gives its directory", () => {
  const units = ["/srv//my-data/", "/.a/b.c/ü x", "/", "data"]
    .map((directory) => unitOfResource(resource("ocf:heartbeat:Filesystem", { directory })));
  assertEquals(units, ["srv-my\\x2ddata.mount", "\\x2ea-b.c-\\xc3\\xbc\\x20x.mount", null, null]);
});

Deno.test("a unit accepts the permit of a resource that pulls it in only if they are colocated", async () => {
  const units: Readonly<Record<string, Record<string, string>>> = {
    "app.service": {
      Wants: "db.service far.service worker.service shared.service nginx.service",
      ConsistsOf: "worker.service optional.service nginx.service",
    },
    "db.service": { Requires: "srv.mount" },
    "srv.mount": { Requires: "systemd-fsck@dev-sdb.service dev-sdb.device" },
    "unwrapped.service": { LoadState: "not-found" },
  };
  const show: ShowUnits = (names) =>
    Promise.resolve(
      ok(new Map(names.map((name) => [name, new Map(Object.entries(units[name] ?? {}))]))),
    );
  const config = configOf(
    ...["app", "db", "far"].map((name) => table(name, `systemd:${name}`)),
    table("disk", "systemd:srv.mount"),
    table("script", "lsb:unwrapped"),
    '[[group]]\nname = "main"\nmembers = ["disk", "app", "db"]',
  );
  const found = await findGuardedUnits(guarded(config), ["nginx.service"], show);
  assert(found.ok);
  assertEquals(
    found.value.map(({ name, starters }) => `${name}: ${starters.map(({ id }) => id)}`).toSorted(),
    [
      "app.service: app",
      "db.service: db,app",
      "far.service: far",
      "srv.mount: disk,app,db",
      "systemd-fsck@dev-sdb.service: app,db,disk",
      "worker.service: app",
    ],
  );
});

Deno.test("a service's permit guards the mount of a shared disk, but not of the node's own", async () => {
  const show: ShowUnits = (names) =>
    Promise.resolve(ok(new Map(names.map((name) => [name, new Map()]))));
  const config = configOf(table("app", "systemd:app"), table("web", "systemd:nginx"));
  const guardOf = async (sharing: Sharing, ...users: readonly string[]): Promise<string> => {
    const mounts = users.map((id) => ({ resource: asResourceId(id), unit: "srv.mount", sharing }));
    const found = await findGuardedUnits(guarded(config), [], show, mounts);
    assert(found.ok);
    const mount = found.value.find(({ name }) => name === "srv.mount");
    return mount?.isInDoubt ? "unchanged" : mount?.starters.map(({ id }) => id).join() ?? "none";
  };
  assertEquals(await guardOf("shared", "app"), "app");
  assertEquals(await guardOf("own", "app"), "none");
  assertEquals(await guardOf("unknown", "app"), "unchanged");
  assertEquals(await guardOf("shared", "app", "web"), "none");
});

const showOf = (units: Readonly<Record<string, Record<string, string>>>): ShowUnits => (names) =>
  Promise.resolve(
    ok(new Map(names.map((name) => [name, new Map(Object.entries(units[name] ?? {}))]))),
  );

Deno.test("a target's members are the units that only it starts", async () => {
  const units: Readonly<Record<string, Record<string, string>>> = {
    "default.target": { Wants: "app.target chronyd.service docker.socket backup.timer" },
    "docker.socket": { Triggers: "docker.service" },
    "backup.timer": { Triggers: "backup.service" },
    "backup.service": { Requires: "db.service" },
    "nginx.service": { Wants: "php.service" },
    "app.target": {
      Wants: "web.service jobs.target chronyd.service docker.service php.service nginx.service " +
        "time-sync.target rpc-statd.service srv.mount absent.service hb-guard-app.target.service",
      Requires: "db.service",
    },
    "web.service": { Requires: "db.service", Wants: "helper.service" },
    "jobs.target": { Wants: "mail.timer" },
    "time-sync.target": { FragmentPath: "/usr/lib/systemd/system/time-sync.target" },
    "rpc-statd.service": { FragmentPath: "/lib/systemd/system/x", UnitFileState: "static" },
    "absent.service": { LoadState: "not-found" },
  };
  const show: ShowUnits = (names, properties) =>
    showOf(
      Object.fromEntries(names.map((name) => [name, { LoadState: "loaded", ...units[name] }])),
    )(names, properties);
  const members = await findTargetMembers(["app.target"], ["nginx.service"], show);
  assert(members.ok);
  assertEquals(Object.fromEntries(members.value), {
    "db.service": ["app.target"],
    "jobs.target": ["app.target"],
    "mail.timer": ["jobs.target"],
    "web.service": ["app.target"],
  });
  units["app.target"]!["FragmentPath"] = "/usr/lib/systemd/system/app.target";
  const packaged = await findTargetMembers(["app.target"], [], show);
  assert(packaged.ok && packaged.value.has("rpc-statd.service"), "it may be the package's worker");
  const resources = guarded(configOf(table("app", "systemd:app.target")));
  const found = await findGuardedUnits(resources, [], show, [], members.value);
  assert(found.ok);
  assertEquals(found.value.map(({ name }) => name), ["app.target", ...members.value.keys()]);
});

Deno.test("the mounts that fail with a refused mount are found through each other", async () => {
  const config = configOf(table("disk", "systemd:srv.mount"));
  const show = showOf({
    "srv.mount": { RequiredBy: "www.mount backup.service local-fs.target" },
    "www.mount": { RequiredBy: "unlock.service" },
    "unlock.service": { RequiredBy: "www-logs.mount" },
  });
  const found = await findGuardedUnits(guarded(config), [], show);
  assert(found.ok);
  assertEquals(found.value[0]?.failedMounts, ["srv.mount", "www-logs.mount", "www.mount"]);
});

Deno.test("a resource runs until its unit and its shared disk have stopped", async () => {
  const resources = guarded(configOf(table("app", "systemd:app")));
  const stateOf = async (app: Record<string, string>, disk: string, sharing: Sharing) => {
    const show = showOf({
      "app.service": app,
      "srv.mount": { ActiveState: disk, Requires: "systemd-fsck@sdb.service" },
      "systemd-fsck@sdb.service": { ActiveState: "active" },
    });
    const mounts = [{ resource: asResourceId("app"), unit: "srv.mount", sharing }];
    const units = await findGuardedUnits(resources, [], show, mounts);
    assert(units.ok);
    const states = await readLiveStates(resources, units.value, show, () => Promise.reject());
    return states.get(asResourceId("app"));
  };
  assertEquals(await stateOf({ ActiveState: "failed" }, "inactive", "shared"), "stopped");
  assertEquals(await stateOf({ ActiveState: "deactivating" }, "inactive", "shared"), "running");
  assertEquals(await stateOf({ ActiveState: "inactive" }, "active", "shared"), "running");
  assertEquals(await stateOf({ ActiveState: "inactive" }, "active", "unknown"), "stopped");
  assertEquals(await stateOf({ ActiveState: "inactive", Job: "7" }, "inactive", "own"), "unknown");
  assertEquals(await stateOf({}, "inactive", "shared"), "unknown");
});

Deno.test("the generator writes the guards only while its hb is enabled and is not 0.10.0", async () => {
  const root = await Deno.makeTempDir();
  const [path, text] = ["a\\x2db.mount.d/guard.conf", "it's $HOME\\n%s\n"];
  const guards = { files: new Map([[path, text]]), placeholders: [] };
  const script = generatorOf("hb@a.service", "/var/lib/hb-a", guards, root);
  const generate = async (): Promise<string | null> => {
    const early = await Deno.makeTempDir({ dir: root });
    const args = ["-c", script, "generator", "/nonexistent", early];
    assert((await new Deno.Command("sh", { args }).output()).success);
    return await Deno.readTextFile(`${early}/${path}`).catch(() => null);
  };
  try {
    await Deno.mkdir(`${root}/multi-user.target.wants`);
    await Deno.symlink("/missing", `${root}/multi-user.target.wants/hb.service`);
    assertEquals(await generate(), null);
    await Deno.symlink("/missing", `${root}/multi-user.target.wants/hb@a.service`);
    await Deno.writeTextFile(`${root}/hb-guard-b.service`, "# State directory: /var/lib/hb-ab\n");
    assertEquals(await generate(), text);
    await Deno.writeTextFile(`${root}/hb-guard-a.service`, "# State directory: /var/lib/hb-a\n");
    assertEquals(await generate(), null);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

Deno.test("the generator masks the entries of fstab that need a guarded mount", async () => {
  const root = await Deno.makeTempDir();
  try {
    await Deno.mkdir(`${root}/multi-user.target.wants`);
    await Deno.symlink("/missing", `${root}/multi-user.target.wants/hb.service`);
    await Deno.writeTextFile(
      `${root}/fstab`,
      `/var/www/logs /logs none bind
/srv/my\\040data/www /var/www/ none bind,x-systemd.automount
/dev/sdc /srv/my\\040data/wal xfs defaults
/dev/sdd /byname xfs x-systemd.requires=srv-my\\x20data.mount
/dev/sde /srv/my\\040data2 xfs defaults
/dev/sdf /later xfs defaults,x-systemd.after=/var/www
/dev/sdg /volume btrfs subvol=/var/www/old
/dev/sdh /bypath xfs defaults,x-systemd.requires-mounts-for=/var/www/x
server:/srv/my\\040data /share nfs defaults
#/var/www /old none bind
/dev/sda / xfs defaults
`,
    );
    const files = new Map([["srv-my\\x20data.mount.d/guard.conf", ""]]);
    const guards = { files, placeholders: [] };
    const script = generatorOf("hb.service", "/var/lib/hb", guards, root, `${root}/fstab`);
    const args = ["-c", script, "generator", "/nonexistent", root];
    assert((await new Deno.Command("sh", { args }).output()).success);
    const masks = [...Deno.readDirSync(`${root}/local-fs.target.requires`)].map(({ name }) => name);
    assertEquals(masks.toSorted(), [
      "byname.mount",
      "bypath.mount",
      "logs.mount",
      "srv-my\\x20data-wal.automount",
      "srv-my\\x20data-wal.mount",
      "var-www.mount",
    ]);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
