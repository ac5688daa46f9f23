/** Computes the fencing levels: the order in which devices are tried for each node. */
import { childrenOf, type Element, matchesOf, readInteger } from "../../cib/mod.ts";
import type { Statement } from "../statement.ts";
import type { Configuration, Pair } from "./configuration.ts";
import type { OldNode } from "./nodes.ts";

/** The highest fencing level that cluster.toml allows. */
const HIGHEST = 9;

/** The properties of a fence device that determine its levels. */
export interface TriedDevice {
  readonly id: string;
  readonly pairs: readonly Pair[];
  /** The plug of each target node. It has all nodes if the device has no host list. */
  readonly plugs: ReadonlyMap<string, string>;
}

export interface Levels {
  /** Returns the target nodes of a device, by level. */
  readonly of: (device: TriedDevice) => ReadonlyMap<number, readonly string[]>;
  /** Returns the statements that assign a device to a level. Empty if no topology does. */
  readonly said: (device: TriedDevice, level: number) => readonly Statement[];
  /** The highest level in use, or 0 if there are no devices. */
  readonly last: number;
}

interface Place {
  readonly node: string;
  readonly device: string;
  readonly level: number;
  readonly element: Element | null;
}

/**
 * Assigns devices to levels. In both Pacemaker and hb, all devices of a level must succeed. For a
 * node without a topology, Pacemaker tries the devices by priority until one succeeds, so each gets
 * its own level.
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
