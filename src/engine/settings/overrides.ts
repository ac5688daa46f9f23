/**
 * Reads and writes administrators' overrides in the runtime settings: standby, moves, cleanups,
 * target roles and maintenance.
 */
import {
  mergeSettings,
  type NodeName,
  type Overrides,
  type ResourceId,
  type Settings,
  type Stamp,
  type UnitName,
} from "../../model/mod.ts";
import type { Writer } from "./setting_kind.ts";
import { ANY, KINDS } from "./setting_kinds.ts";

export const isStandby = (settings: Settings, node: NodeName): boolean =>
  KINDS.standby.valueIn(settings, node) === true;

export const setStandby: Writer<[node: NodeName, on: boolean]> = (settings, node, on, ...now) =>
  KINDS.standby.write(settings, [node], on || null, ...now);

/** A requested move that has not finished. */
export interface PendingMove {
  readonly unit: UnitName;
  /** The target node. Null means the best node other than the current one. */
  readonly to: NodeName | null;
}

export const pendingMoves = (settings: Settings): readonly PendingMove[] =>
  KINDS.move.entriesIn(settings).map(({ names: [unit], value }) => ({ unit, to: nodeIn(value) }));

const nodeIn = (place: NodeName | typeof ANY | null): NodeName | null =>
  place === ANY ? null : place;

export const askMove: Writer<[unit: UnitName, to: NodeName | null]> = (
  settings,
  unit,
  to,
  ...now
) => KINDS.move.write(settings, [unit], to ?? ANY, ...now);

/** Removes a pending move. */
export const endMove: Writer<[unit: UnitName]> = (settings, unit, ...now) =>
  KINDS.move.write(settings, [unit], null, ...now);

/** Requests a cleanup. Null stands for all resources or all nodes. */
export const askCleanup: Writer<[resources: readonly ResourceId[] | null, node: NodeName | null]> =
  (settings, resources, node, ...now) =>
    (resources ?? [ANY]).reduce(
      (all, resource) =>
        mergeSettings(all, KINDS.cleanup.write(settings, [resource, node ?? ANY], "asked", ...now)),
      settings,
    );

/** A cleanup that a node has yet to perform. */
export interface DueCleanup {
  readonly key: string;
  readonly resource: ResourceId | null;
  readonly counter: Stamp["counter"];
}

/** The cleanups for `node` that are not in `done`, or that were requested again since. */
export const dueCleanups = (
  settings: Settings,
  node: NodeName,
  done: Readonly<Record<string, number>>,
): readonly DueCleanup[] =>
  KINDS.cleanup.entriesIn(settings)
    .filter(({ key, names: [, on], stamp }) =>
      (on === ANY || on === node) && (done[key] ?? -1) < stamp.counter
    )
    .map(({ key, names: [resource], stamp }) => ({
      key,
      resource: resource === ANY ? null : resource,
      counter: stamp.counter,
    }));

/**
 * A runtime override for a resource, group, clone, node or the whole cluster. A null value removes
 * it.
 */
export type Override =
  | { readonly kind: "target"; readonly name: string; readonly value: "started" | "stopped" | null }
  | { readonly kind: "managed"; readonly name: string; readonly value: boolean | null }
  | { readonly kind: "restart"; readonly name: string; readonly value: NodeName | "*" | null }
  | { readonly kind: "maintenance"; readonly value: boolean | null }
  | { readonly kind: "nodeMaintenance"; readonly node: NodeName; readonly value: true | null };

/** Always writes a new stamp, which overrides an earlier command that has not arrived yet. */
export const setOverride: Writer<[wish: Override]> = (settings, wish, ...now) => {
  switch (wish.kind) {
    case "target":
      return KINDS.target.write(settings, [wish.name], wish.value, ...now);
    case "managed":
      return KINDS.managed.write(settings, [wish.name], wish.value, ...now);
    case "restart":
      // A restart ends by itself, so an unchanged value needs no new stamp.
      return KINDS.restart.change(settings, [wish.name], wish.value, ...now);
    case "maintenance":
      return KINDS.maintenance.write(settings, [], wish.value, ...now);
    case "nodeMaintenance":
      return KINDS.nodeMaintenance.write(settings, [wish.node], wish.value, ...now);
  }
};

export const isInMaintenance = (settings: Settings, node: NodeName): boolean =>
  KINDS.nodeMaintenance.valueIn(settings, node) === true;

export const overridesIn = (settings: Settings): Overrides => ({
  targetRoles: KINDS.target.valuesIn(settings),
  managed: KINDS.managed.valuesIn(settings),
  restarting: Object.keys(KINDS.restart.valuesIn(settings)).sort(),
  maintenance: KINDS.maintenance.valueIn(settings),
});

/** The node to which a restarting resource returns. Null if any node will do. */
export const restartsAt = (settings: Settings, name: string): NodeName | null =>
  nodeIn(KINDS.restart.valueIn(settings, name));
