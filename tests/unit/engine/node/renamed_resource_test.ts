/** Tests the renaming of a resource. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { exitOutcome } from "../../../sim/cluster/host.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";

const shape = (name: string, node: string): ClusterShape => ({
  nodes: 2,
  groups: [`data: disk ${name} app prefer ${node}`],
  resource: { [name]: ['agent = "ocf:heartbeat:Dummy"', 'params = { state = "/run/db" }'] },
});

Deno.test("a renamed resource keeps running, whichever node reloads cluster.toml first", () => {
  for (const active of [n1, n2]) {
    for (const order of [[n1, n2], [n2, n1]]) {
      for (const maintenance of [false, true]) {
        const rig = new ServiceRig(shape("db", active)).boot();
        rig.sendRequest(n1, { kind: "maintenance", node: null, on: maintenance });
        rig.during(1000);
        rig.host(active).running.add(asResourceId("pg"));
        const actions = order.flatMap((name) => {
          rig.reload(name, clusterConfig(shape("pg", active)));
          return rig.during(5000);
        });
        rig.sendRequest(n1, { kind: "maintenance", node: null, on: false });
        const context = JSON.stringify({ active, order, maintenance });
        assertEquals([...actions, ...rig.during(15_000)], [], context);
      }
    }
  }
});

Deno.test("if the probe does not find a renamed resource running, hb stops it under the old name before starting it under the new name", () => {
  const rig = new ServiceRig(shape("db", n1)).boot();
  rig.agent = (node, { action, resource }) =>
    action === "start" && resource.id === "pg" && rig.runsOn(node).includes("db")
      ? exitOutcome(1)
      : null;
  for (const name of rig.names) rig.reload(name, clusterConfig(shape("pg", n1)));
  const actions = rig.during(5000).filter((action) => / (db|pg) /.test(action));
  assertEquals(actions, ["stop db n1", "start pg n1"]);
});

/** Makes the agents treat `alias` as another name of the service `id`. */
function addAlias(rig: ServiceRig, alias: string, id: string): void {
  for (const host of rig.names.map((name) => rig.host(name))) {
    const perform = host.perform.bind(host);
    host.perform = (operation, now) => {
      const resource = { ...operation.resource, id: asResourceId(id) };
      return perform(operation.resource.id === alias ? { ...operation, resource } : operation, now);
    };
  }
}

/** The order in which the nodes load a file, and the time between them. */
const ROLLOUTS = [[[n1, n2], 0], [[n1, n2], 1000], [[n2, n1], 1000]] as const;

function rollOut(
  rig: ServiceRig,
  file: ClusterShape,
  order: readonly NodeName[],
  gap: number,
): readonly string[] {
  const actions = order.flatMap((name) => {
    rig.reload(name, clusterConfig(file));
    return rig.during(gap);
  });
  return [...actions, ...rig.during(2000)];
}

const storage = (members: string, options: string, node: NodeName): ClusterShape => ({
  nodes: 2,
  groups: [`data: ${members} prefer ${node}`],
  resource: {
    [members.split(" ")[0]!]: ['agent = "ocf:test:Mount"', `params = { options = "${options}" }`],
  },
});

const EDITS = [
  ["finds it", "files db", { files: "fs" }, "stop db,stop fs,start fs,start db"],
  ["does not find it", "files db", {}, "stop db,stop fs,start files,start db"],
  [
    "finds only its renamed dependent",
    "files pg",
    { pg: "db" },
    "stop db,stop fs,start files,start db",
  ],
  ["finds it and its dependent is removed", "files", { files: "fs" }, "stop db,stop fs,start fs"],
] as const;

for (const [outcome, members, aliases, expected] of EDITS) {
  Deno.test(`a renamed and edited file system restarts in order if the probe ${outcome}`, () => {
    for (const active of [n1, n2]) {
      for (const [order, gap] of ROLLOUTS) {
        const rig = new ServiceRig(storage("fs db", "ro", active)).boot();
        for (const [alias, id] of Object.entries(aliases)) addAlias(rig, alias, id);
        assertEquals(
          rollOut(rig, storage(members, "rw", active), order, gap),
          expected.split(",").map((action) => `${action} ${active}`),
          JSON.stringify({ active, order, gap }),
        );
      }
    }
  });
}

Deno.test("a running service that only resembles a removed one is probed again and not started twice", () => {
  const rig = new ServiceRig(storage("fs", "ro", n1)).boot();
  rig.host(n1).running.add(asResourceId("files"));
  assertEquals(rollOut(rig, storage("files", "rw", n1), rig.names, 0), ["stop fs n1"]);
});

const replicated = (name: string): ClusterShape => ({
  nodes: 2,
  alone: [name, "app"],
  resource: { [name]: ['agent = "ocf:test:Replica"'] },
  more: [
    `[[clone]]\nname = "${name}-clone"\nof = "${name}"\npromotable = true`,
    `[[colocation]]\nresource = "app"\nwith = "${name}-clone:promoted"`,
    `[[order]]\nfirst = "${name}-clone:promote"\nthen = "app:start"`,
  ],
});

function withPrimary(primary: NodeName, scope: "reboot" | "forever"): ServiceRig {
  const rig = new ServiceRig(replicated("db")).boot();
  for (const [node, value] of [[primary, "100"], [primary === n1 ? n2 : n1, "10"]] as const) {
    rig.sendRequest(node, { kind: "attribute", node, name: "master-db", value, scope });
    rig.run(500);
  }
  assertEquals(rig.nodesRunning("app"), [primary]);
  addAlias(rig, "pg", "db");
  return rig;
}

Deno.test("a renamed primary keeps its role and its dependents, and can still fail over", () => {
  for (const [primary, replica, scope] of [[n1, n2, "reboot"], [n2, n1, "forever"]] as const) {
    for (const [order, gap] of ROLLOUTS) {
      const rig = withPrimary(primary, scope);
      assertEquals(
        rollOut(rig, replicated("pg"), order, gap),
        [],
        JSON.stringify({ primary, order, gap }),
      );
      rig.crash(primary);
      assertEquals(rig.during(3000), [`promote db ${replica}`, `start app ${replica}`]);
    }
  }
});
