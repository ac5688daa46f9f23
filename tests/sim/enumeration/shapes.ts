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
  type ResourceId,
} from "../../../src/model/mod.ts";
import { parseConfigLines } from "../generate/config.ts";
import { LINK_TOML } from "../generate/shape.ts";

export const DEADTIME: Millis = 5000;
export const INITDEAD: Millis = 6000;
export const MONITOR_INTERVAL: Millis = 2000;
export const START_TIMEOUT: Millis = 20_000;
export const DATA = asResourceId("data");
export const FS = asResourceId("fs");
export const VIP = asResourceId("vip");
export const DB = asResourceId("db");
/** The name that the step `rename` gives to the lowest resource of the stack. */
export const RENAMED = asResourceId("renamed");
export const GROUP = "service";
export const CLONE = "replicas";
export const PINGS: readonly string[] = ["10.0.0.1", "10.0.0.2"];
export const HOSTS: readonly NodeName[] = ["n1", "n2", "n3"].map(asNodeName);

/**
 * One resource, an address with a stateless server, a group with storage, or that group on a primary
 * with one of two agents.
 */
type Service = "single" | "stateless" | "group" | "pgsql" | "redis";

/** A stack lists the resources of a service. Unless stateless, each needs the one before it. */
export const STACKS: Readonly<Record<Service, readonly [ResourceId, ...ResourceId[]]>> = {
  single: [DB],
  stateless: [VIP, DB],
  group: [FS, DB],
  pgsql: [DATA, FS, DB],
  redis: [DATA, FS, DB],
};

/** The settings that vary between the tested configurations. */
export interface ConfigVariant {
  readonly service: Service;
  readonly isRenamed: boolean;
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
  { service: "single", isRenamed: false, nodes: HOSTS.slice(0, count), witness, fencing, edit: 0 }
);

export const INITIAL_CLUSTERS: Readonly<Record<string, ConfigVariant>> = {
  "two": shape(2, null, false),
  "two-fenced": shape(2, null, true),
  "witness": shape(3, asNodeName("n3"), false),
  "witness-fenced": shape(3, asNodeName("n3"), true),
  "three": shape(3, null, false),
  "three-fenced": shape(3, null, true),
  "stateless-two": { ...shape(2, null, false), service: "stateless" },
  "stateless-three-fenced": { ...shape(3, null, true), service: "stateless" },
  "group-two-fenced": { ...shape(2, null, true), service: "group" },
  "group-three": { ...shape(3, null, false), service: "group" },
  "pgsql-two-fenced": { ...shape(2, null, true), service: "pgsql" },
  "pgsql-three-fenced": { ...shape(3, null, true), service: "pgsql" },
  "pgsql-witness-fenced": { ...shape(3, asNodeName("n3"), true), service: "pgsql" },
  "redis-two-fenced": { ...shape(2, null, true), service: "redis" },
  "redis-three": { ...shape(3, null, false), service: "redis" },
};

export const fenceDeviceOf = (node: NodeName): string => `ipmi-${node}`;

const FILES = new Map<string, ClusterConfig>();

export function configForVariant(variant: ConfigVariant): ClusterConfig {
  const { service, nodes, witness, fencing } = variant;
  const runners = nodes.filter((name) => name !== witness);
  const lines = [
    `[cluster]\nname = "${service}"\nkeepalive = "1s"\ndeadtime = "${DEADTIME}ms"`,
    `initdead = "${INITDEAD}ms"`,
    ...nodes.map((name) => `[[node]]\nname = "${name}"\nwitness = ${name === witness}`),
    LINK_TOML,
    ...serviceTables(variant),
    // Fence with "off", so that a fenced host returns only when the test sequence starts it.
    ...fencing ? ['[fencing]\naction = "off"', ...runners.map(deviceTable)] : [],
  ];
  const key = lines.join();
  const file = FILES.get(key) ?? parseConfigLines(lines);
  FILES.set(key, file);
  return file;
}

function serviceTables({ service, isRenamed, edit, nodes }: ConfigVariant): readonly string[] {
  const nameOf = (id: ResourceId): string => isRenamed && id === STACKS[service][0] ? RENAMED : id;
  const isPgsql = service === "pgsql";
  const agentOf = (id: ResourceId): string =>
    id === DATA && isPgsql
      ? '"ocf:heartbeat:pgsql"\nparams = { rep_mode = "sync" }'
      // hb permits a planned switchover only with an agent that it knows.
      : `"ocf:sim:${id === DATA ? "Stateful" : id}"`;
  const resource = (id: ResourceId): string =>
    `[[resource]]\nname = "${nameOf(id)}"\nagent = ${agentOf(id)}`;
  const monitor = (interval: Millis, more = ""): string =>
    `[[resource.operation]]\nname = "monitor"\ninterval = "${interval}ms"\n${more}`;
  const start = `[[resource.operation]]\nname = "start"\ntimeout = "${START_TIMEOUT + edit}ms"`;
  if (service === "single") return [resource(DB), start];
  const base = service === "stateless" ? VIP : FS;
  const group = [
    `[[group]]\nname = "${GROUP}"\nmembers = ["${nameOf(base)}", "${DB}"]`,
    resource(DB),
    ...service === "stateless" ? ["stateless = true"] : [],
    `check = { command = ["/usr/local/bin/check-db"], interval = "${MONITOR_INTERVAL}ms" }`,
    start,
    monitor(MONITOR_INTERVAL),
    resource(base),
  ];
  if (service === "stateless") return [...group, start, monitor(MONITOR_INTERVAL)];
  if (service === "group") return [...group, monitor(MONITOR_INTERVAL, 'on_fail = "stop"')];
  // With two nodes, ping nodes would also decide the quorum.
  const pings = isPgsql && nodes.length > 2 ? PINGS : [];
  return [
    ...group,
    resource(DATA),
    monitor(MONITOR_INTERVAL, 'role = "unpromoted"'),
    monitor(MONITOR_INTERVAL - 100, 'role = "promoted"'),
    `[[clone]]\nname = "${CLONE}"\nof = "${nameOf(DATA)}"\npromotable = true`,
    ...isPgsql ? ["notify = true", "auto_rejoin = true"] : [],
    `[[colocation]]\nresource = "${GROUP}"\nwith = "${CLONE}:promoted"`,
    `[[order]]\nfirst = "${CLONE}:promote"\nthen = "${GROUP}:start"`,
    ...pings.map((one) =>
      `[[ping]]\naddress = "${one}"\ninterval = "2s"\ndeadping = "${DEADTIME}ms"`
    ),
  ];
}

const deviceTable = (node: NodeName): string =>
  `[[fence]]\nname = "${fenceDeviceOf(node)}"\nagent = "fence_ipmilan"\nnodes = ["${node}"]\n` +
  'monitor = "off"\nretries = 0';

export const editNumberOf = ({ timeouts }: ResourceConfig): number =>
  (timeouts.start ?? START_TIMEOUT) - START_TIMEOUT;

export const variantOf = ({ name, nodes, fencing, resources }: ClusterConfig): ConfigVariant => ({
  service: name as Service,
  isRenamed: resources.some(({ id }) => id === RENAMED),
  nodes: nodes.map(({ name }) => name),
  witness: nodes.find(({ witness }) => witness)?.name ?? null,
  fencing: fencing.devices.length > 0,
  edit: Math.max(...resources.map(editNumberOf)),
});
