/**
 * Records each split brain in the runtime settings. The record stays until an administrator
 * acknowledges it.
 *
 * The DC writes the record as soon as it detects the split brain, because the DC itself may fail
 * before the split brain ends. When the split brain ends, the DC updates the recorded duration.
 */
import {
  type ClusterNodeState,
  type Instant,
  instantAfter,
  isMember,
  isResourceKnownToHaveRun,
  type Millis,
  millisBetween,
  type NodeName,
  type ResourceReport,
  type RuntimeSettingsByKey,
  type Unit,
  type UnitName,
  type WallTime,
} from "../../model/mod.ts";
import { configuredInstancesOf } from "../scheduler/mod.ts";
import { recordSplitBrains } from "../settings/mod.ts";
import type { SplitBrainResolver } from "./active_nodes.ts";
import type { ClusterStateInputs } from "./cluster_state.ts";

interface RecorderView extends Pick<ClusterStateInputs, "config" | "wallSeconds"> {
  readonly self: NodeName;
  readonly units: readonly Unit[];
}

interface Duplicates {
  readonly nodes: readonly NodeName[];
  /** How long the resource has been active on several nodes at once. */
  readonly together: Millis;
}

export class SplitBrainRecorder {
  readonly #open = new Map<UnitName, { nodes: readonly NodeName[]; began: Instant }>();
  /**
   * For each clone, the maximum number of promoted instances. After a configuration change lowers
   * this limit, the old value applies until the extra instances are demoted. This keeps them from
   * being recorded as a split brain.
   */
  readonly #promotedMax = new Map<UnitName, number>();

  /**
   * Records the split brains that have begun or ended since the last call. Returns the runtime
   * settings with these records added.
   */
  record(
    settings: RuntimeSettingsByKey,
    view: RecorderView,
    resolutions: SplitBrainResolver["kept"],
    nodes: readonly ClusterNodeState[],
    now: Instant,
  ): RuntimeSettingsByKey {
    const members = nodes.filter(isMember);
    const wall: WallTime = view.wallSeconds * 1000;
    const changed: Parameters<typeof recordSplitBrains>[1] = new Map(view.units.flatMap((unit) => {
      const found = unit.clone?.meta.promotable
        ? this.#promotedTwice(unit, members, view)
        : startedTwice(unit, members, resolutions.get(unit.name));
      const open = this.#open.get(unit.name);
      const incident = open ??
        (found && { nodes: found.nodes, began: instantAfter(now, -found.together) });
      if (incident === null || (open !== undefined && found !== null)) return [];
      if (found === null) this.#open.delete(unit.name);
      else this.#open.set(unit.name, incident);
      const duration = Math.round(millisBetween(incident.began, now));
      return [[unit.name, {
        nodes: incident.nodes,
        began: Math.max(0, wall - duration),
        duration,
      }]];
    }));
    return changed.size === 0
      ? settings
      : recordSplitBrains(settings, changed, view.self, view.wallSeconds);
  }

  #promotedTwice(
    { name, members }: Unit,
    nodes: readonly ClusterNodeState[],
    { config, wallSeconds }: RecorderView,
  ): Duplicates | null {
    const promoted = nodes.flatMap((node) => {
      const report = members.map(({ id }) => node.resources?.[id])
        .find((one) => hasRun(one) && one?.promoted);
      return report === undefined ? [] : [{ node: node.name, report }];
    });
    const limit =
      configuredInstancesOf(config).find(({ resource }) => resource.id === members[0]?.id)
        ?.limit.promoted ?? Infinity;
    if (promoted.length <= limit) this.#promotedMax.set(name, limit);
    const allowed = Math.max(1, limit, this.#promotedMax.get(name) ?? 0);
    if (promoted.length <= allowed) return null;
    const times = promoted.map(({ report }) => promotedFor(report, wallSeconds * 1000));
    return {
      nodes: promoted.map(({ node }) => node),
      together: times.toSorted((one, other) => other - one)[allowed] ?? 0,
    };
  }
}

const hasRun = (report: ResourceReport | undefined): boolean =>
  report !== undefined && isResourceKnownToHaveRun(report);

function startedTwice(
  { members }: Unit,
  nodes: readonly ClusterNodeState[],
  resolution: { readonly together: Millis; readonly wasCloned: boolean } | undefined,
): Duplicates | null {
  if (resolution === undefined || resolution.wasCloned) return null;
  const active = members.map(({ id }) => nodes.filter(({ resources }) => hasRun(resources?.[id])))
    .find(({ length }) => length > 1);
  return active ? { nodes: active.map(({ name }) => name), together: resolution.together } : null;
}

/**
 * Returns how long the clone instance has been promoted. If its operation history contains no
 * promotion, returns the time since the instance started.
 */
function promotedFor({ history, startedFor }: ResourceReport, wall: WallTime): Millis {
  const promotion = history.findLast(({ action }) => action === "promote");
  return promotion === undefined ? startedFor ?? 0 : Math.max(0, wall - promotion.wall);
}
