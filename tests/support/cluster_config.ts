/** Builds complete cluster configurations for engine tests from a short description. */
import { parseConfig } from "../../src/config/mod.ts";
import {
  type ArbiterConfig,
  asNodeName,
  type ClusterConfig,
  type NodeName,
  resourcesNeedingProof,
} from "../../src/model/mod.ts";

/** A minimal configuration with two nodes and one link. Tests append their own tables. */
export const TWO_NODES = `[[node]]
name = "n1"
[[node]]
name = "n2"
[[link]]
kind = "bcast"
interface = "eth0"
`;

export interface ClusterShape {
  readonly nodes: number;
  /** Additional TOML lines for a node's table, by node name. */
  readonly node?: Readonly<Record<string, readonly string[]>>;
  /** Additional TOML lines for the `[cluster]` table. */
  readonly cluster?: readonly string[];
  readonly defaults?: readonly string[];
  /** Resource groups, each in the form `NAME: MEMBER … [prefer NODE …]`. */
  readonly groups?: readonly string[];
  /** Additional TOML lines for every group's table. */
  readonly group?: readonly string[];
  /** Resources outside any group. */
  readonly alone?: readonly string[];
  /** The TOML lines of a resource's table, by resource name. The default is a Dummy agent. */
  readonly resource?: Readonly<Record<string, readonly string[]>>;
  readonly interfaces?: readonly string[];
  /** Additional TOML lines for the end of the file. */
  readonly more?: readonly string[];
  /** Keeps the default, with which a takeover waits for proof. See `acceptingTimeouts`. */
  readonly needsProof?: true;
}

/**
 * Sets `[fencing] enabled = false` if a takeover would otherwise wait. The test agents are unknown
 * services, but most tests are about the timeouts that an address or a web server relies on.
 */
export const acceptingTimeouts = (config: ClusterConfig): ClusterConfig =>
  config.fencing.devices.length > 0 || resourcesNeedingProof(config).size === 0
    ? config
    : { ...config, fencing: { ...config.fencing, enabled: false } };

/**
 * Builds a cluster configuration from `shape`, with keepalive 200 ms, warntime 1 s, deadtime 2 s
 * (so a lease lasts 1500 ms) and initdead 5 s.
 */
export function clusterConfig(shape: ClusterShape): ClusterConfig {
  const groups = (shape.groups ?? []).map(readGroup);
  const ids = [...groups.flatMap(({ members }) => members), ...shape.alone ?? []];
  const text = [
    '[cluster]\nname = "test"\nkeepalive = "200ms"\nwarntime = "1s"\ndeadtime = "2s"',
    'initdead = "5s"',
    ...shape.cluster ?? [],
    ...nodes(shape.nodes).flatMap((name) => [
      `[[node]]\nname = "${name}"`,
      ...shape.node?.[name] ?? [],
    ]),
    ...(shape.interfaces ?? ["eth0"]).map((each) =>
      `[[link]]\nkind = "bcast"\ninterface = "${each}"`
    ),
    "[defaults]",
    ...shape.defaults ?? [],
    ...groups.map(({ name, members, prefer }) =>
      `[[group]]\nname = "${name}"\nmembers = ${JSON.stringify(members)}\n` +
      [`prefer = ${JSON.stringify(prefer)}`, ...shape.group ?? []].join("\n")
    ),
    ...ids.map((id) =>
      [
        `[[resource]]\nname = "${id}"`,
        ...shape.resource?.[id] ?? [`agent = "ocf:heartbeat:Dummy"`],
      ].join("\n")
    ),
    ...shape.more ?? [],
  ].join("\n");
  const { config, problems } = parseConfig(text, "test.toml");
  if (config === null) throw new Error(problems.map(({ message }) => message).join("\n"));
  return shape.needsProof ? config : acceptingTimeouts(config);
}

export const nodes = (count: number): readonly NodeName[] =>
  Array.from({ length: count }, (_, index) => asNodeName(`n${index + 1}`));

function readGroup(text: string) {
  const [name = "", rest = ""] = text.split(": ");
  const [members = "", prefer = ""] = rest.split(" prefer ");
  const words = (list: string) => list.split(" ").filter((word) => word !== "");
  return { name, members: words(members), prefer: words(prefer) };
}

/** An etcd arbiter without endpoints, for engine tests that do no I/O. */
export const ETCD_ARBITER: ArbiterConfig = {
  kind: "etcd",
  endpoints: [],
  key: "/hb/test",
  ttl: 3000,
  timeout: 1000,
  username: null,
  passwordFile: null,
  caFile: null,
  certFile: null,
  keyFile: null,
};
