/**
 * Reads and writes administrators' overrides in the runtime settings: standby, moves, cleanups,
 * target roles and maintenance.
 */
import {
  mergeRuntimeSettings,
  type NodeName,
  type ResourceId,
  type RuntimeResourceOverrides,
  type RuntimeSettingsByKey,
  type SettingLogicalTimestamp,
  type UnitName,
} from "../../model/mod.ts";
import type { RuntimeSettingUpdater } from "./setting_kind.ts";
import {
  type RestartTurn,
  RUNTIME_SETTING_KINDS,
  RUNTIME_SETTING_WILDCARD,
} from "./setting_kinds.ts";

export const isNodeInStandby = (settings: RuntimeSettingsByKey, node: NodeName): boolean =>
  RUNTIME_SETTING_KINDS.standby.valueIn(settings, node) === true;

export const setNodeStandby: RuntimeSettingUpdater<[node: NodeName, on: boolean]> = (
  settings,
  node,
  on,
  ...now
) => RUNTIME_SETTING_KINDS.standby.write(settings, [node], on || null, ...now);

/** A requested move that has not finished. */
export interface PendingMove {
  readonly unit: UnitName;
  /** The target node. Null means the best node other than the current one. */
  readonly to: NodeName | null;
}

export const pendingMoves = (settings: RuntimeSettingsByKey): readonly PendingMove[] =>
  RUNTIME_SETTING_KINDS.move.entriesIn(settings).map(({ names: [unit], value }) => ({
    unit,
    to: nodeIn(value),
  }));

const nodeIn = (place: NodeName | typeof RUNTIME_SETTING_WILDCARD | null): NodeName | null =>
  place === RUNTIME_SETTING_WILDCARD ? null : place;

export const setPendingMove: RuntimeSettingUpdater<[unit: UnitName, to: NodeName | null]> = (
  settings,
  unit,
  to,
  ...now
) => RUNTIME_SETTING_KINDS.move.write(settings, [unit], to ?? RUNTIME_SETTING_WILDCARD, ...now);

export const clearPendingMove: RuntimeSettingUpdater<[unit: UnitName]> = (settings, unit, ...now) =>
  RUNTIME_SETTING_KINDS.move.write(settings, [unit], null, ...now);

/**
 * Records a request to clear fail counts. If `resources` is null, it applies to all resources. If
 * `node` is null, it applies to all nodes.
 */
export const setPendingCleanup: RuntimeSettingUpdater<
  [resources: readonly ResourceId[] | null, node: NodeName | null]
> = (settings, resources, node, ...now) =>
  (resources ?? [RUNTIME_SETTING_WILDCARD]).reduce(
    (all, resource) =>
      mergeRuntimeSettings(
        all,
        RUNTIME_SETTING_KINDS.cleanup.write(
          settings,
          [resource, node ?? RUNTIME_SETTING_WILDCARD],
          "asked",
          ...now,
        ),
      ),
    settings,
  );

/** A cleanup that a node has yet to perform. */
export interface PendingCleanup {
  readonly key: string;
  readonly resource: ResourceId | null;
  readonly counter: SettingLogicalTimestamp["counter"];
}

/**
 * Returns the requested cleanups that `node` must still perform.
 * @param done maps the key of each cleanup to the counter of the last request that the node
 * performed. Repeating a request raises its counter, so the cleanup is returned again.
 */
export const pendingCleanupsForNode = (
  settings: RuntimeSettingsByKey,
  node: NodeName,
  done: Readonly<Record<string, number>>,
): readonly PendingCleanup[] =>
  RUNTIME_SETTING_KINDS.cleanup.entriesIn(settings)
    .filter(({ key, names: [, on], stamp }) =>
      (on === RUNTIME_SETTING_WILDCARD || on === node) && (done[key] ?? -1) < stamp.counter
    )
    .map(({ key, names: [resource], stamp }) => ({
      key,
      resource: resource === RUNTIME_SETTING_WILDCARD ? null : resource,
      counter: stamp.counter,
    }));

/**
 * A runtime override for a resource, group, clone, node or the whole cluster. A null value removes
 * it.
 */
export type RuntimeOverride =
  | { readonly kind: "target"; readonly name: string; readonly value: "started" | "stopped" | null }
  | { readonly kind: "managed"; readonly name: string; readonly value: boolean | null }
  | { readonly kind: "restart"; readonly name: string; readonly value: NodeName | "*" | null }
  | { readonly kind: "turn"; readonly name: string; readonly value: RestartTurn | null }
  | { readonly kind: "maintenance"; readonly value: boolean | null }
  | { readonly kind: "nodeMaintenance"; readonly node: NodeName; readonly value: true | null };

/**
 * Writes a runtime setting that overrides cluster.toml, such as a target role. The setting gets a
 * new timestamp even if its value is unchanged. This ensures that it supersedes an earlier command
 * that has not been replicated to this node yet.
 */
export const setRuntimeOverride: RuntimeSettingUpdater<[override: RuntimeOverride]> = (
  settings,
  override,
  ...now
) => {
  switch (override.kind) {
    case "target":
      return RUNTIME_SETTING_KINDS.target.write(settings, [override.name], override.value, ...now);
    case "managed":
      return RUNTIME_SETTING_KINDS.managed.write(settings, [override.name], override.value, ...now);
    case "restart":
      // Repeating the same restart request does not renew its timestamp, unlike the other settings
      // here. Renewal is unnecessary because hb clears a restart request automatically.
      return RUNTIME_SETTING_KINDS.restart.change(
        settings,
        [override.name],
        override.value,
        ...now,
      );
    case "turn":
      return RUNTIME_SETTING_KINDS.turn.change(settings, [override.name], override.value, ...now);
    case "maintenance":
      return RUNTIME_SETTING_KINDS.maintenance.write(settings, [], override.value, ...now);
    case "nodeMaintenance":
      return RUNTIME_SETTING_KINDS.nodeMaintenance.write(
        settings,
        [override.node],
        override.value,
        ...now,
      );
  }
};

export const isInMaintenance = (settings: RuntimeSettingsByKey, node: NodeName): boolean =>
  RUNTIME_SETTING_KINDS.nodeMaintenance.valueIn(settings, node) === true;

export const runtimeOverridesIn = (settings: RuntimeSettingsByKey): RuntimeResourceOverrides => ({
  targetRoles: RUNTIME_SETTING_KINDS.target.valuesIn(settings),
  managed: RUNTIME_SETTING_KINDS.managed.valuesIn(settings),
  restarting: Object.keys(RUNTIME_SETTING_KINDS.restart.valuesIn(settings)).sort(),
  maintenance: RUNTIME_SETTING_KINDS.maintenance.valueIn(settings),
  ...stoppingTurnsIn(settings),
});

export const restartTurnsIn = (
  settings: RuntimeSettingsByKey,
): Readonly<Record<string, RestartTurn>> => RUNTIME_SETTING_KINDS.turn.valuesIn(settings);

/** The administrator who requested a rolling restart. */
export const restartAuthorIn = (settings: RuntimeSettingsByKey, name: string): string | undefined =>
  settings[RUNTIME_SETTING_KINDS.turn.keyOf([name])]?.user;

function stoppingTurnsIn(settings: RuntimeSettingsByKey): Pick<RuntimeResourceOverrides, "turns"> {
  const turns = Object.entries(restartTurnsIn(settings))
    .map(([name, { phase, node }]) => [name, phase === "stop" ? node : null]);
  return turns.length === 0 ? {} : { turns: Object.fromEntries(turns) };
}

/** The node to which a restarting resource returns. Null if any node will do. */
export const nodeToRestartOn = (settings: RuntimeSettingsByKey, name: string): NodeName | null =>
  nodeIn(RUNTIME_SETTING_KINDS.restart.valueIn(settings, name));
