/** Decides from the cluster's state who may stand in for a virtual IP. */
import type { FailoverReadinessView } from "../../../engine/failover/mod.ts";
import type { ClusterStatusSnapshot, ResourceView } from "../../../engine/node/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  millisBetween,
  type NodeName,
  type ResourceId,
  servicesBehind,
  standInResourcesOf,
  unitsOf,
} from "../../../model/mod.ts";

/** Names the stand-in of each virtual IP that this node holds: the node that would take over. */
export class StandInChoice {
  readonly #last = new Map<ResourceId, { readonly node: NodeName; readonly at: Instant }>();

  constructor(private readonly self: NodeName) {}

  /** Call it regularly, because a new name waits until the last one has expired. */
  choose(
    prediction: FailoverReadinessView | null,
    config: ClusterConfig,
    now: Instant,
  ): ReadonlyMap<ResourceId, NodeName> {
    const eligible = standInResourcesOf(config);
    const successors = new Map(
      (prediction?.units ?? []).flatMap(({ unit, from, to, state }) =>
        from === this.self && to !== null && state !== "unready" ? [[unit, to]] : []
      ),
    );
    const chosen = new Map<ResourceId, NodeName>();
    for (const { name, members } of unitsOf(config)) {
      const node = successors.get(name);
      if (node === undefined) continue;
      for (const { id } of members.filter(({ id }) => eligible.has(id))) {
        // A node that has missed the withdrawal of its name acts on it for one deadtime at most.
        const last = this.#last.get(id);
        if (last && last.node !== node && millisBetween(last.at, now) < 2 * config.deadtime) {
          continue;
        }
        this.#last.set(id, { node, at: now });
        chosen.set(id, node);
      }
    }
    return chosen;
  }
}

/** The standby's own verdict, because an offer can be a few seconds old. */
export class StandbyView {
  readonly #resources: ReadonlyMap<ResourceId, ResourceView>;

  constructor(
    private readonly snapshot: ClusterStatusSnapshot,
    private readonly config: ClusterConfig,
  ) {
    this.#resources = new Map(
      snapshot.units.flatMap(({ resources }) => resources).map((one) => [one.id, one]),
    );
  }

  mayBegin(id: ResourceId, holder: NodeName): boolean {
    const { phase, quorum, nodes, node: self } = this.snapshot;
    const { on = [], draining = [] } = this.#resources.get(id) ?? {};
    const isSettled = on.every(({ node, state, busy }) =>
      node === holder
        ? state === "started" && (busy === null || busy === "monitor")
        : state === "stopped" && busy === null
    );
    return phase === "joined" && quorum.held && isSettled && draining.length === 0 &&
      [self, holder].every((name) => on.some(({ node }) => node === name)) &&
      nodes.some(({ name, state }) => name === holder && state === "online") &&
      this.obstacleTo(id) === null;
  }

  /** Why this node must not serve the virtual IP, or null. */
  obstacleTo(id: ResourceId): string | null {
    const { maintenance, nodes, node: self, phase } = this.snapshot;
    const resource = this.#resources.get(id);
    const own = nodes.find(({ name }) => name === self);
    if (!resource || !standInResourcesOf(this.config).has(id)) return "the configuration changed";
    if (maintenance || own?.maintenance || resource.maintenance || !resource.managed) {
      return "hb does not manage it";
    }
    if (resource.targetRole === "stopped") return "it is disabled";
    if (own?.standby || phase === "leaving") return "this node gives up its resources";
    const failing = servicesBehind(id, this.config).find((service) => {
      const here = this.#resources.get(service.id)?.on.find(({ node }) => node === self);
      return here?.state !== "started" || here.busy === "stop" || here.check?.state === "failing";
    });
    return failing === undefined ? null : `${failing.id} does not work on this node`;
  }
}
