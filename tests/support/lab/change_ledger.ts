/**
 * Records whether hb accepted each configuration change that a test makes, and checks the nodes'
 * configurations against that record. Each change adds a node attribute with a unique name, called
 * its marker. A later change therefore cannot hide the loss of an earlier one.
 */
import type { LabClusterNode } from "../../../src/cli/demo/lab/cluster_node.ts";
import type { LabCommandResult } from "../../../src/cli/demo/lab/mod.ts";

/**
 * The result of a configuration change.
 * - unknown: the command was interrupted or timed out, so the change may or may not take effect.
 * - superseded: another cluster.toml without this change replaced it. That file was either
 *   installed by force, or was chosen after the nodes' configurations had diverged.
 */
export type ChangeResult = "acknowledged" | "refused" | "unknown" | "superseded";

export const pathOfMarker = (marker: string): string => `node.n1.attributes.${marker}`;

export const markersIn = (text: string): readonly string[] =>
  [...new Set(text.match(/\bchange_\d+\b/g))].sort();

export class ChangeLedger {
  readonly #results = new Map<string, ChangeResult>();

  /**
   * Records a new configuration change. Returns its marker, the unique name of the node attribute
   * that the change must add.
   */
  begin(): string {
    const marker = `change_${this.#results.size + 1}`;
    this.#results.set(marker, "unknown");
    return marker;
  }

  finish(marker: string, result: ChangeResult): void {
    this.#results.set(marker, result);
  }

  /**
   * Adds a uniquely named node attribute with `hb set`, and records whether hb acknowledged or
   * refused the change.
   */
  async set(
    node: LabClusterNode,
    ...options: readonly string[]
  ): Promise<LabCommandResult & { marker: string }> {
    const marker = this.begin();
    const ended = await node.hb("set", pathOfMarker(marker), "yes", ...options);
    if (ended.code === 0) this.finish(marker, "acknowledged");
    else if (/nothing was changed/i.test(ended.output)) this.finish(marker, "refused");
    return { ...ended, marker };
  }

  markers(result: ChangeResult): readonly string[] {
    return [...this.#results].filter(([, each]) => each === result).map(([marker]) => marker);
  }

  /**
   * Checks that the cluster.toml in `text` contains every change that hb acknowledged, and no
   * change that hb refused. Returns an error message, or null if the check passes.
   */
  mismatch(where: string, text: string): string | null {
    const present = markersIn(text);
    const lost = this.markers("acknowledged").filter((marker) => !present.includes(marker));
    if (lost.length > 0) return `Acknowledged change lost: ${where} lacks ${lost.join(", ")}`;
    return this.refusedIn(where, text);
  }

  refusedIn(where: string, text: string): string | null {
    const refused = markersIn(text).filter((marker) => this.#results.get(marker) === "refused");
    return refused.length > 0 ? `Refused change present: ${where} has ${refused.join(", ")}` : null;
  }

  /**
   * Checks that all nodes have the same cluster.toml and have loaded it. The file must contain
   * every acknowledged change and no refused change. Returns an error message, or null if all
   * checks pass.
   */
  async divergence<Host extends LabClusterNode>(
    hosts: readonly Host[],
    readFile: (host: Host) => Promise<string>,
  ): Promise<string | null> {
    let first: string | undefined;
    for (const host of hosts) {
      const [file, active] = await Promise.all([readFile(host), host.hb("config")]);
      const mismatch = this.mismatch(`cluster.toml on ${host.name}`, file);
      if (mismatch !== null) return mismatch;
      if (file !== (first ??= file)) return `cluster.toml differs on ${host.name}`;
      if (active.code !== 0 || markersIn(active.output).join() !== markersIn(file).join()) {
        return `cluster.toml is not active on ${host.name}`;
      }
    }
    return null;
  }
}
