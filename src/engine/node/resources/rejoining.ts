/**
 * Keeps resources off a rejoining node until enough of its peers have saved its return to disk.
 * Before that, a peer's saved state may still list the node as shut down or fenced. After a power
 * loss, the peer would trust that state and skip fencing the node, although the node might be
 * running resources.
 */
import { type ClusterConfig, needsStopProof, type NodeName } from "../../../model/mod.ts";
import { type NodeEntriesDependencies, wouldNoticeIfAbsentNodeReturned } from "../node_entries.ts";

export class RejoiningNodeTracker {
  /**
   * Maps each node that has rejoined and may run resources again to its generation. A node is added
   * once enough of its peers have saved its return to disk.
   */
  readonly #rejoined = new Map<NodeName, number>();
  #waiting: readonly NodeName[] = [];

  constructor(private readonly parts: NodeEntriesDependencies) {}

  includes(node: NodeName): boolean {
    return this.#waiting.includes(node);
  }

  /**
   * Updates the list of nodes that have returned to the cluster but must not run resources yet.
   * @param generation this node's generation.
   * @param unsavedReturns the nodes whose return this node has not written to disk yet. Its saved
   * state still lists them as shut down or fenced.
   */
  settle(config: ClusterConfig, generation: number, unsavedReturns: readonly NodeName[]): void {
    if (!needsStopProof(config)) return void (this.#waiting = []);
    const { self, membership, leadership, reports } = this.parts;
    const connected = new Map([
      [self, generation],
      ...membership.names.flatMap((name) => {
        const peer = membership.peer(name);
        return peer.kind === "alive" && peer.receivesOurHeartbeats
          ? [[name, peer.generation] as const]
          : [];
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
      if (
        outdated.length > 0 && wouldNoticeIfAbsentNodeReturned([...outdated, ...absent], config)
      ) {
        return node;
      }
      // Mark the returning node as rejoined only if the local node has quorum. Without quorum,
      // unreachable nodes may still record the returning node as shut down or fenced.
      if (leadership.quorum.held) this.#rejoined.set(node, current);
      return [];
    });
  }
}
