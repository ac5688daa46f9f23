/** Operators' wishes: the settings as this node knows them, and those that it carries out itself. */
import { baseOf, type Executor } from "../../executor/mod.ts";
import {
  type ClusterConfig,
  type Event,
  explainExcess,
  type Instant,
  keepable,
  mergeSettings,
  metaOf,
  type NodeName,
  partsOf,
  type ResourceId,
  type Settings,
} from "../../../model/mod.ts";
import { describeSetting, dueCleanups, isInMaintenance, overridesIn } from "../../settings/mod.ts";
import { OversizeLog } from "../messaging/limited_events.ts";

/** A setting's key, and the counter of its stamp. */
interface Asked {
  readonly key: string;
  readonly counter: number;
}

export class RuntimeSettings {
  /** What was carried out here of what is asked of each node once: by the setting's key its counter. */
  carriedOut: Readonly<Record<string, number>>;
  readonly unmanaged = new Unmanaged();

  settings: Settings;
  /** Events on settings that were saved and are not kept. */
  readonly leftOut: readonly Event[];
  readonly #oversize = new OversizeLog("settings");

  constructor(
    self: NodeName,
    saved: Settings,
    carriedOut: Readonly<Record<string, number>>,
    now: Instant,
  ) {
    this.carriedOut = carriedOut;
    this.settings = keepable(saved);
    const left = Object.keys(saved).length - Object.keys(this.settings).length;
    const why = left === 0 ? null : `${left} of the saved settings exceed the size limits`;
    this.leftOut = this.#oversize.note(self, why, now);
  }

  /** Merges another node's settings into the known ones; where together they are too many, takes none. */
  take(from: NodeName, theirs: Settings, now: Instant): readonly Event[] {
    const merged = mergeSettings(this.settings, theirs);
    if (merged === this.settings) return [];
    const excess = explainExcess(merged);
    return excess === null ? this.adopt(merged) : this.#oversize.note(from, excess, now);
  }

  /** Replaces the known settings by `settings`, which contain them. @returns what is new, as events. */
  adopt(settings: Settings): readonly Event[] {
    const known = this.settings;
    if (settings === known) return [];
    this.settings = settings;
    return Object.entries(settings).flatMap(
      ([key, { value, stamp, user = null }]): readonly Event[] => {
        const before = known[key];
        if (before?.value === value && before.stamp.counter === stamp.counter) return [];
        if (value === null && (before?.value ?? null) === null) return [];
        const what = describeSetting(key, value);
        return what === null ? [] : [{ kind: "setting", what, by: stamp.by, user }];
      },
    );
  }

  hasCarriedOut({ key, counter }: Asked): boolean {
    return (this.carriedOut[key] ?? -1) >= counter;
  }

  noteCarriedOut({ key, counter }: Asked): void {
    this.carriedOut = { ...this.carriedOut, [key]: counter };
  }

  /** Ends and begins monitors as maintenance asks, and carries out each clean-up of this node once. */
  carryOut(self: NodeName, config: ClusterConfig, executor: Executor): void {
    if (this.unmanaged.update(config, this.settings, self)) {
      executor.pauseMonitors(this.unmanaged.unwatched);
    }
    for (const { key, resource, counter } of dueCleanups(this.settings, self, this.carriedOut)) {
      this.noteCarriedOut({ key, counter });
      executor.cleanUp(resource);
    }
  }
}

/** Resources that are neither started nor stopped now: unmanaged, or in maintenance (Pacemaker's words). */
class Unmanaged {
  #config: ClusterConfig | null = null;
  #settings: Settings | null = null;
  #isClusterInMaintenance = false;
  #isNodeInMaintenance = false;
  #unmanaged: ReadonlySet<ResourceId> = new Set();
  #inMaintenance: ReadonlySet<ResourceId> = new Set();

  /** @returns whether anything may have changed. */
  update(config: ClusterConfig, settings: Settings, self: NodeName): boolean {
    if (config === this.#config && settings === this.#settings) return false;
    this.#config = config;
    this.#settings = settings;
    const wishes = overridesIn(settings);
    this.#isClusterInMaintenance = wishes.maintenance ?? config.options.maintenanceMode;
    this.#isNodeInMaintenance = isInMaintenance(settings, self);
    const parts = partsOf(config);
    const metas = config.resources.flatMap(({ id }) => {
      const part = parts.get(id);
      return part === undefined ? [] : [{ id, ...metaOf(part, config.defaults, wishes) }];
    });
    this.#unmanaged = new Set(metas.flatMap(({ id, managed }) => managed === false ? id : []));
    this.#inMaintenance = new Set(metas.flatMap(({ id, maintenance }) => maintenance ? id : []));
    return true;
  }

  get isClusterInMaintenance(): boolean {
    return this.#isClusterInMaintenance;
  }

  /** No node starts or stops the resource. */
  readonly onAllNodes = (id: ResourceId): boolean =>
    this.#isClusterInMaintenance || this.#inMaintenance.has(baseOf(id)) ||
    this.#unmanaged.has(baseOf(id));

  /** This node neither starts nor stops the resource. Others may take it over if the node dies. */
  readonly here = (id: ResourceId): boolean => this.#isNodeInMaintenance || this.onAllNodes(id);

  /** Resources without monitors; the function keeps the answers of this moment. */
  get unwatched(): (id: ResourceId) => boolean {
    const all = this.#isNodeInMaintenance || this.#isClusterInMaintenance;
    const some = this.#inMaintenance;
    return (id) => all || some.has(baseOf(id));
  }
}
