/** Warnings about committed configuration revisions that a node does not use. */
import type { Snapshot } from "../node/mod.ts";
import { type Warning, warning } from "./document.ts";

export const describeFork = (number: number, backup: string): string =>
  `Configuration change discarded: revision ${number} conflicts with a change that was made in ` +
  `another partition. This node saved it as cluster.toml${backup}. Compare the files and repeat ` +
  "the change if you need it";

export function warnOfRevisions({ revisions }: Snapshot): readonly Warning[] {
  if (revisions === undefined) return [];
  const { installs, discarded } = revisions;
  return [
    ...installs.filter(({ state }) => state === "failed").map(({ node, number, why }) =>
      `Configuration revision ${number} not installed on ${node}: ${why}`
    ),
    ...discarded === null ? [] : [describeFork(discarded.number, discarded.backup)],
  ].map(warning);
}
