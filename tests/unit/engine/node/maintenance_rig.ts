/** Clusters with `migration_threshold = 1`, and the steps that break them during maintenance. */
import { assert, assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { exitOutcome } from "../../../sim/cluster/host.ts";
import { Rig, WEB } from "./rig.ts";

export const [n1, n2] = nodes(2) as [NodeName, NodeName];

export const CLUSTERS = {
  "a group": { shape: WEB, id: "nginx" },
  "a primary": {
    id: "db",
    shape: {
      alone: ["db", "vip"],
      defaults: WEB.defaults!,
      more: [
        '[[clone]]\nname = "dbs"\nof = "db"\npromotable = true',
        '[[colocation]]\nresource = "vip"\nwith = "dbs"\nwith_role = "promoted"',
        '[[order]]\nfirst = "dbs:promote"\nthen = "vip:start"',
      ],
    },
  },
};

export function score(rig: Rig, node: NodeName): void {
  const value = node === n1 ? "10" : "5";
  rig.sendRequest(node, { kind: "attribute", node, name: "master-db", value, scope: "reboot" });
}

export function restart(rig: Rig, name: NodeName): void {
  rig.kill(name);
  rig.start(name);
  rig.run(8000);
}

export function maintain(
  rig: Rig,
  on: boolean,
  node: NodeName | null,
  via = n2,
  millis = 8000,
): void {
  assertEquals(rig.sendRequest(via, { kind: "maintenance", on, node }), null);
  rig.run(millis);
}

/** Makes an action fail, and returns the repair. */
export function sabotage(rig: Rig, name: NodeName, what: string, status: number): () => void {
  const host = rig.host(name);
  const perform = host.perform.bind(host);
  host.perform = (operation, ...more) =>
    `${operation.action} ${operation.resource.id}` === what
      ? exitOutcome(status)
      : perform(operation, ...more);
  return () => void (host.perform = perform);
}

const snapshotOf = (rig: Rig) => rig.daemons.get(n2)!.node.snapshot(rig.now);

export const failCount = (rig: Rig): number =>
  snapshotOf(rig).units.flatMap(({ resources }) => resources).flatMap(({ on }) => on)
    .reduce((sum, { failcount }) => sum + failcount, 0);

export const interruptions = (rig: Rig): readonly string[] =>
  rig.steps.flatMap(({ name, effects }) =>
    effects.flatMap((effect) =>
      effect.kind === "runAgent" && ["stop", "demote"].includes(effect.operation.action)
        ? `${effect.operation.action} ${effect.operation.resource.id} on ${name}`
        : []
    )
  );

/** Returns a cluster in maintenance, in which a probe has failed with `status`. */
export function broken(
  { shape, id }: typeof CLUSTERS[keyof typeof CLUSTERS],
  scope: NodeName | null,
  status: number,
  where = n1,
): { readonly rig: Rig; readonly repair: () => void } {
  const rig = Rig.settled({ nodes: 2, ...shape });
  for (const name of rig.names) score(rig, name);
  rig.run(3000);
  assert(rig.runsOn(n1).includes("vip"));
  rig.steps.length = 0;
  maintain(rig, true, scope);
  const repair = sabotage(rig, where, `probe ${id}`, status);
  restart(rig, where);
  assert(failCount(rig) > 0, "the status shows the failure");
  return { rig, repair };
}
