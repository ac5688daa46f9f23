/**
 * Keeps resources off a node that has returned, while other nodes' disks still record it as shut
 * down or fenced. After a power loss, those obsolete records could spare the running node from
 * fencing.
 */
import { type ClusterConfig, isFencingEnabled, type NodeName } from "../../../model/mod.ts";
import { isTestimonySufficient, type NodeEntriesDependencies } from "../node_entries.ts";

export class RejoiningNodes {
  /**
   * For each node that may run resources again, the generation whose return enough nodes have saved
   * to disk.
   */
  readonly #rejoined = new Map<NodeName, number>();
  #waiting: readonly NodeName[] = [];

  constructor(private readonly parts: NodeEntriesDependencies) {}

  includes(node: NodeName): boolean {
    return this.#waiting.includes(node);
  }

  /**
   * Updates the list of returned nodes that must not run resources yet.
   *
   * @param generation this node's generation.
   * @param unsavedReturns the returned nodes that this node's disk still records as shut down or
   * fenced.
   */
  settle(config: ClusterConfig, generation: number, unsavedReturns: readonly NodeName[]): void {
    if (!isFencingEnabled(config.fencing)) return void (this.#waiting = []);
    const { self, membership, leadership, reports } = this.parts;
    const connected = new Map([
      [self, generation],
      ...membership.names.flatMap((name) => {
        const peer = membership.peer(name);
        return peer.kind === "alive" && peer.hearsUs ? [[name, peer.generation] as const] : [];
      }),
    ]);
    const mayTestify = (witness: NodeName, node: NodeName): boolean => {
      if (witness === self) return unsavedReturns.includes(node);
      const report = reports.currentOf(witness, membership.peer(witness));
      return report === null || report.endings?.[node] !== undefined ||
        report.unsaved?.returns.includes(node) === true;
    };
    this.#waiting = [...connected].flatMap(([node, current]) => {
      if (this.#rejoined.get(node) === current) return [];
      const outdated = [...connected.keys()].filter((one) => one !== node && mayTestify(one, node));
      const absent = membership.names.filter((name) => !connected.has(name));
      if (outdated.length > 0 && isTestimonySufficient([...outdated, ...absent], config)) {
        return node;
      }
      // Treat the rejoin as final only with quorum. Without it, absent nodes may still have
      // obsolete records on their disks.
      if (leadership.quorum.held) this.#rejoined.set(node, current);
      return [];
    });
  }
}
