/**
 * A placeholder is a manual fence device for a node that has no real one yet. Administrators add
 * the devices one node at a time, but hb requires one for every node. As in Pacemaker, a failover
 * from such a node waits for a confirmation.
 */
import { arrayItemsOf, readTomlTables, readTomlValue } from "../toml/document.ts";
import { insertTomlItem } from "../toml/edits.ts";
import type { ConfigTextTransform } from "./config_edit.ts";
import { namesIn } from "./nodes.ts";

export interface FencePlaceholder {
  readonly name: string;
  readonly node: string;
}

/** All devices of a level must succeed, so a placeholder must not share one with a later device. */
const LAST_LEVEL = 9;

/** Returns null if an existing device can fence all nodes. */
export function placeholderFor(node: string, text: string): FencePlaceholder | null {
  const devices = readTomlTables(text, ["fence"]);
  if (devices.some(({ nodes }) => nodes === undefined)) return null;
  let name = `manual-${node}`;
  for (let number = 2; devices.some((device) => device.name === name); number++) {
    name = `manual-${node}-${number}`;
  }
  return { name, node };
}

export const addPlaceholder = ({ name, node }: FencePlaceholder): ConfigTextTransform =>
  insertTomlItem(["fence"], { name, agent: "manual", nodes: [node], level: LAST_LEVEL });

export const describePlaceholder = ({ name, node }: FencePlaceholder): string =>
  `${node} has no fence device yet, so a failover from it waits for hb fence confirm. The ` +
  `manual device ${name} stands in until you create one`;

export const placeholdersIn = (text: string): readonly FencePlaceholder[] =>
  readTomlTables(text, ["fence"]).flatMap(({ name, agent, nodes, level }) => {
    const node = arrayItemsOf(nodes).join();
    const isPlaceholder = agent === "manual" && level === LAST_LEVEL && name === `manual-${node}`;
    return isPlaceholder ? [{ name, node }] : [];
  });

export function missingPlaceholders(text: string): readonly FencePlaceholder[] {
  if (readTomlValue(text, ["fencing", "enabled"]) === false) return [];
  const covered = readTomlTables(text, ["fence"]).flatMap(({ nodes }) => namesIn(nodes));
  return readTomlTables(text, ["node"]).filter(({ witness }) => !witness)
    .map(({ name }) => String(name)).filter((node) => !covered.includes(node))
    .flatMap((node) => placeholderFor(node, text) ?? []);
}

/** The placeholders that remain after the last real device. Those of all nodes are deliberate. */
export function leftoverPlaceholders(text: string): readonly FencePlaceholder[] {
  const found = placeholdersIn(text);
  const hasRealDevice = found.length < readTomlTables(text, ["fence"]).length;
  return hasRealDevice || missingPlaceholders(text).length === 0 ? [] : found;
}
