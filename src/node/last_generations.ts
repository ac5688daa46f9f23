/**
 * The last generation of each unreachable node. A confirmation that a node is off names a generation,
 * and a daemon that started after the node failed can learn it only from its peers' reports.
 */
import type { Leadership, Reports } from "../coordinator/mod.ts";
import type { Membership } from "../membership/mod.ts";
import type { NodeName, NodeReport } from "../model/mod.ts";

export class LastGenerations {
  #reported: NodeReport["unreachable"];

  constructor(
    private readonly membership: Membership,
    private readonly leadership: Leadership,
    private readonly reports: Reports,
  ) {}

  /** The same object until its contents change. Undefined if all known peers are reachable. */
  get reported(): NodeReport["unreachable"] {
    const entries = this.membership.names.flatMap((name) => {
      const peer = this.membership.peer(name);
      return peer.kind === "silent" ? [[name, peer.generation] as const] : [];
    });
    const current = entries.length === 0 ? undefined : Object.fromEntries(entries);
    if (JSON.stringify(current) !== JSON.stringify(this.#reported)) this.#reported = current;
    return this.#reported;
  }

  /** The latest generation of `node` that this node or a reachable peer has seen; 0 if there is none. */
  of(node: NodeName): number {
    return Math.max(
      this.leadership.generationOf(node),
      ...this.membership.names.map((peer) => this.reports.of(peer)?.unreachable?.[node] ?? 0),
    );
  }
}
