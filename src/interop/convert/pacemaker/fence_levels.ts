/** Computes the fencing levels: the order in which devices are tried for each node. */
import {
  childElementsNamed,
  matchResourcePattern,
  readCibInteger,
  type XmlElement,
} from "../../cib/mod.ts";
import type { SourceStatement } from "../statement.ts";
import type { CibConversionTracker, EffectiveNvPair } from "./configuration.ts";
import type { PacemakerNode } from "./nodes.ts";

/** The highest fencing level that cluster.toml allows. */
const MAX_LEVEL = 9;

/** The properties of a fence device that determine its levels. */
export interface FenceDeviceTargets {
  readonly id: string;
  readonly pairs: readonly EffectiveNvPair[];
  /**
   * Maps each node that the device can fence to the node's plug on the device. If the device has no
   * host list, the map contains all nodes.
   */
  readonly plugs: ReadonlyMap<string, string>;
}

export interface FencingLevelsByDevice {
  /** Returns the target nodes of a device, by level. */
  readonly of: (device: FenceDeviceTargets) => ReadonlyMap<number, readonly string[]>;
  /**
   * Returns the `fencing-level` attributes of the CIB that put the device on this level. Empty if
   * the level does not come from a fencing topology.
   */
  readonly statementsFor: (device: FenceDeviceTargets, level: number) => readonly SourceStatement[];
  /** The highest level in use, or 0 if there are no devices. */
  readonly last: number;
}

interface LevelAssignment {
  readonly node: string;
  readonly device: string;
  readonly level: number;
  readonly element: XmlElement | null;
}

/**
 * Assigns devices to levels. In both Pacemaker and hb, all devices of a level must succeed. For a
 * node without a topology, Pacemaker tries the devices by priority until one succeeds, so each gets
 * its own level.
 */
export function assignFencingLevels(
  configuration: CibConversionTracker,
  devices: readonly FenceDeviceTargets[],
  nodes: readonly PacemakerNode[],
): FencingLevelsByDevice {
  const written = childElementsNamed(configuration.section("fencing-topology"), "fencing-level")
    .flatMap((element) => expandFencingLevel(element, nodes));
  const places = nodes.flatMap(({ name }): readonly LevelAssignment[] => {
    const its = written.filter(({ node }) => node === name);
    if (its.length > 0) return its;
    return devices.filter(({ plugs }) => plugs.has(name))
      .toSorted((one, other) => priorityOf(other) - priorityOf(one))
      .map(({ id }, index) => ({ node: name, device: id, level: index + 1, element: null }));
  });
  const of = ({ id }: FenceDeviceTargets) =>
    new Map(
      [...Map.groupBy(places.filter(({ device }) => device === id), ({ level }) => level)]
        .map(([level, its]) => [Math.min(level, MAX_LEVEL), its.map(({ node }) => node)] as const),
    );
  return {
    of,
    statementsFor: ({ id }, level) =>
      places.filter((place) => place.device === id && place.level === level)
        .flatMap(({ element }) => element === null ? [] : configuration.of(element)),
    last: Math.min(MAX_LEVEL - 1, Math.max(0, ...places.map(({ level }) => level))),
  };
}

export function expandFencingLevel(
  element: XmlElement,
  nodes: readonly PacemakerNode[],
): readonly LevelAssignment[] {
  const { index, devices = "" } = element.attributes;
  const level = readCibInteger(index) ?? 1;
  return nodes.filter((node) => targetsNode(element, node)).flatMap(({ name }) =>
    devices.split(/[\s,]+/).filter((device) => device !== "")
      .map((device) => ({ node: name, device, level, element }))
  );
}

function targetsNode(
  { attributes }: XmlElement,
  { name, attributes: its }: PacemakerNode,
): boolean {
  const { target, "target-pattern": pattern, "target-attribute": attribute } = attributes;
  if (target !== undefined) return target.toLowerCase() === name.toLowerCase();
  if (pattern !== undefined) return matchResourcePattern(pattern, [name])?.has(name) ?? false;
  return attribute !== undefined && its.get(attribute) === attributes["target-value"];
}

const priorityOf = ({ pairs }: FenceDeviceTargets): number =>
  readCibInteger(pairs.find(({ name }) => name === "priority")?.value) ?? 0;
