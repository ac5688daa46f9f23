/** The choice of guarded resources and units. tests/system/hosts tests the guard on systemd. */
import { assert, assertEquals } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import type { ShowUnits } from "../../../src/daemon/agent/show_units.ts";
import { guardedResourcesOf } from "../../../src/daemon/agent/start_guard/guarded_resources.ts";
import { findGuardedUnits } from "../../../src/daemon/agent/start_guard/guarded_units.ts";
import { unitOfResource } from "../../../src/daemon/agent/start_guard/permit.ts";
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
