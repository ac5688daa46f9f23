/** The order in which devices are tried for each node. */
import { childrenOf, type Element, matchesOf, readInteger } from "../../cib/mod.ts";
import type { Statement } from "../statement.ts";
import type { Configuration, Pair } from "./configuration.ts";
import type { OldNode } from "./nodes.ts";

/** The greatest level in cluster.toml. */
const HIGHEST = 9;

/** What of a device says when it is tried. */
export interface TriedDevice {
  readonly id: string;
  readonly pairs: readonly Pair[];
  /** By node what the device calls it; of all nodes where it does not say whom it fences. */
  readonly plugs: ReadonlyMap<string, string>;
}

export interface Levels {
  /** By level the nodes for which it is tried then. */
  readonly of: (device: TriedDevice) => ReadonlyMap<number, readonly string[]>;
  /** The statements that it comes from; empty: it is the default. */
  readonly said: (device: TriedDevice, level: number) => readonly Statement[];
  /** 0: there are no devices. */
  readonly last: number;
}

interface Place {
  readonly node: string;
  readonly device: string;
  readonly level: number;
  readonly element: Element | null;
}

/**
 * All devices of a level must succeed, in Pacemaker as here. Where a node has no levels Pacemaker is
 * content with any one device, by priority, so each gets a level of its own.
 */
export function levelsOf(
  configuration: Configuration,
  devices: readonly TriedDevice[],
  nodes: readonly OldNode[],
): Levels {
  const written = childrenOf(configuration.section("fencing-topology"), "fencing-level")
    .flatMap((element) => placesOf(element, nodes));
  const places = nodes.flatMap(({ name }): readonly Place[] => {
    const its = written.filter(({ node }) => node === name);
    if (its.length > 0) return its;
    return devices.filter(({ plugs }) => plugs.has(name))
      .toSorted((one, other) => priorityOf(other) - priorityOf(one))
      .map(({ id }, index) => ({ node: name, device: id, level: index + 1, element: null }));
  });
  const of = ({ id }: TriedDevice) =>
    new Map(
      [...Map.groupBy(places.filter(({ device }) => device === id), ({ level }) => level)]
        .map(([level, its]) => [Math.min(level, HIGHEST), its.map(({ node }) => node)] as const),
    );
  return {
    of,
    said: ({ id }, level) =>
      places.filter((place) => place.device === id && place.level === level)
        .flatMap(({ element }) => element === null ? [] : configuration.of(element)),
    last: Math.min(HIGHEST - 1, Math.max(0, ...places.map(({ level }) => level))),
  };
}

export function placesOf(element: Element, nodes: readonly OldNode[]): readonly Place[] {
  const { index, devices = "" } = element.attributes;
  const level = readInteger(index) ?? 1;
  return nodes.filter((node) => isMeant(element, node)).flatMap(({ name }) =>
    devices.split(/[\s,]+/).filter((device) => device !== "")
      .map((device) => ({ node: name, device, level, element }))
  );
}

function isMeant({ attributes }: Element, { name, attributes: its }: OldNode): boolean {
  const { target, "target-pattern": pattern, "target-attribute": attribute } = attributes;
  if (target !== undefined) return target.toLowerCase() === name.toLowerCase();
  if (pattern !== undefined) return matchesOf(pattern, [name])?.has(name) ?? false;
  return attribute !== undefined && its.get(attribute) === attributes["target-value"];
}

const priorityOf = ({ pairs }: TriedDevice): number =>
  readInteger(pairs.find(({ name }) => name === "priority")?.value) ?? 0;
