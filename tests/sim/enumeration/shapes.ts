/**
 * Defines the clusters on which the simulator runs every short sequence of faults and commands. It
 * also generates the cluster.toml for each configuration that those commands can produce.
 */
import {
  asNodeName,
  asResourceId,
  type ClusterConfig,
  type Millis,
  type NodeName,
  type ResourceConfig,
} from "../../../src/model/mod.ts";
import { parseConfigLines } from "../generate/config.ts";
import { LINK_TOML } from "../generate/shape.ts";

export const DEADTIME: Millis = 5000;
export const INITDEAD: Millis = 6000;
export const DB = asResourceId("db");
export const HOSTS: readonly NodeName[] = ["n1", "n2", "n3"].map(asNodeName);

/** The settings that vary between the tested configurations. */
export interface ConfigVariant {
  readonly nodes: readonly NodeName[];
  readonly witness: NodeName | null;
  readonly fencing: boolean;
  /**
   * The number of configuration edits so far. It is added to the start timeout in the generated
   * cluster.toml. The timeout of a start operation thus reveals which version of the file was used.
   */
  readonly edit: number;
}

const shape = (count: number, witness: NodeName | null, fencing: boolean): ConfigVariant => (
  { nodes: HOSTS.slice(0, count), witness, fencing, edit: 0 }
);

export const INITIAL_CLUSTERS: Readonly<Record<string, ConfigVariant>> = {
  "two": shape(2, null, false),
  "two-fenced": shape(2, null, true),
  "witness": shape(3, asNodeName("n3"), false),
  "witness-fenced": shape(3, asNodeName("n3"), true),
  "three": shape(3, null, false),
  "three-fenced": shape(3, null, true),
};

const START_TIMEOUT: Millis = 20_000;

export const fenceDeviceOf = (node: NodeName): string => `ipmi-${node}`;

const FILES = new Map<string, ClusterConfig>();

export function configForVariant({ nodes, witness, fencing, edit }: ConfigVariant): ClusterConfig {
  const runners = nodes.filter((name) => name !== witness);
  const lines = [
    `[cluster]\nname = "sim"\nkeepalive = "1s"\ndeadtime = "${DEADTIME}ms"`,
    `initdead = "${INITDEAD}ms"`,
    ...nodes.map((name) => `[[node]]\nname = "${name}"\nwitness = ${name === witness}`),
    LINK_TOML,
    `[[resource]]\nname = "${DB}"\nagent = "ocf:sim:db"`,
    `[[resource.operation]]\nname = "start"\ntimeout = "${START_TIMEOUT + edit}ms"`,
    // Fence with "off", so that a fenced host returns only when the test sequence starts it.
    ...fencing ? ['[fencing]\naction = "off"', ...runners.map(deviceTable)] : [],
  ];
  const key = lines.join();
  const file = FILES.get(key) ?? parseConfigLines(lines);
  FILES.set(key, file);
  return file;
}

const deviceTable = (node: NodeName): string =>
  `[[fence]]\nname = "${fenceDeviceOf(node)}"\nagent = "fence_ipmilan"\nnodes = ["${node}"]\n` +
  'monitor = "off"\nretries = 0';

export const editNumberOf = ({ timeouts }: ResourceConfig): number =>
  (timeouts.start ?? START_TIMEOUT) - START_TIMEOUT;

export const variantOf = ({ nodes, fencing, resources }: ClusterConfig): ConfigVariant => ({
  nodes: nodes.map(({ name }) => name),
  witness: nodes.find(({ witness }) => witness)?.name ?? null,
  fencing: fencing.devices.length > 0,
  edit: Math.max(...resources.map(editNumberOf)),
});
