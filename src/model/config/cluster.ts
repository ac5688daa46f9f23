/** The parsed and validated contents of cluster.toml. The file is the same on every node. */
import type { MariadbKind } from "../databases/mariadb_client.ts";
import type { NotifyScript } from "./notify.ts";
import type {
  ColocationConstraint,
  ColocationSetConstraint,
  LocationConstraint,
  OrderConstraint,
  OrderSetConstraint,
} from "./constraint.ts";
import type { FencingConfig } from "../fencing.ts";
import type { LinkConfig } from "./link_config.ts";
import type { NodeName, PingNodeName, ResourceId, UnitName } from "../names.ts";
import type { ResourceConfig } from "./resource_config.ts";
import type { ResourceMetaAttributes } from "./resource_options.ts";
import { INFINITY, type Score } from "../score.ts";
import type { Millis } from "../time.ts";
import type { WatchdogConfig } from "./watchdog.ts";

export interface ClusterConfig {
  readonly name: string;
  /** The interval between heartbeats (ha.cf: `keepalive`). */
  readonly keepalive: Millis;
  /** The time without heartbeats after which a peer is reported late (ha.cf: `warntime`). */
  readonly warntime: Millis;
  /** The time without heartbeats after which a peer is declared dead (ha.cf: `deadtime`). */
  readonly deadtime: Millis;
  /**
   * The deadtime for a peer that has sent no heartbeat since this node started (ha.cf: `initdead`).
   */
  readonly initdead: Millis;
  readonly udpport: number;
  /** If true, a resource moves back to its preferred node when that node returns. */
  readonly autoFailback: boolean;
  /**
   * How long the nodes must have been stable before resources move back to their preferred node. If
   * null, they move back immediately.
   */
  readonly failbackDelay: Millis | null;
  /**
   * If true, hb retries a resource, with back-off, when its failures have excluded it from every
   * node.
   */
  readonly retryFailed: boolean;
  /** The path of the file with the shared cluster keys. */
  readonly keysFile: string;
  /** If true, messages are encrypted as well as signed. */
  readonly encrypt: boolean;
  readonly noQuorum: NoQuorumPolicy;
  /**
   * If true, there is no quorum until all nodes have been online together (votequorum:
   * wait_for_all).
   */
  readonly waitForAll: boolean;
  readonly options: ClusterOptionsConfig;
  /**
   * The cluster's nodes, at least one. They are in the order of cluster.toml, which breaks ties
   * between nodes.
   */
  readonly nodes: readonly NodeConfig[];
  readonly links: readonly LinkConfig[];
  readonly groups: readonly GroupConfig[];
  readonly resources: readonly ResourceConfig[];
  readonly clones: readonly CloneConfig[];
  readonly locations: readonly LocationConstraint[];
  readonly colocations: readonly ColocationConstraint[];
  readonly colocationSets: readonly ColocationSetConstraint[];
  readonly orders: readonly OrderConstraint[];
  readonly orderSets: readonly OrderSetConstraint[];
  /**
   * The default meta attributes from the [defaults] table. `migrationThreshold`, `failureTimeout`
   * and `stickiness` are left out, because the parser has already copied them to each resource.
   */
  readonly defaults: ResourceMetaAttributes;
  readonly fencing: FencingConfig;
  readonly watchdog: WatchdogConfig | null;
  readonly arbiter: ArbiterConfig | null;
  readonly pings: readonly PingConfig[];
  readonly alerts: readonly AlertConfig[];
  readonly notifyScripts: readonly NotifyScript[];
  readonly runs: readonly SupervisedProgramConfig[];
  /** Set if the nodes use the Heartbeat 3 protocol. Null if they use hb's own. */
  readonly heartbeat: Heartbeat3CompatConfig | null;
  readonly log: LogConfig;
  readonly status: HttpStatusEndpointConfig;
}

export const ALERT_KINDS = ["node", "fencing", "resource", "condition", "incident"] as const;

/** A destination for event alerts. Exactly one of `command`, `webhook` and `mail` is set. */
export interface AlertConfig {
  readonly name: string;
  /** The program to run (Pacemaker: alert agent). */
  readonly command: string | null;
  /**
   * The URL that receives a POST. It is a secret, because chat systems use the URL as the
   * credential.
   */
  readonly webhook: string | null;
  /** Extra HTTP headers for the webhook. Their values are secrets. */
  readonly headers: Readonly<Record<string, string>>;
  /** Email addresses, reached through this host's sendmail. */
  readonly mail: readonly string[] | null;
  /** The alert program runs once for each of these recipients, or once if there are none. */
  readonly recipients: readonly string[];
  /** The kinds of events that trigger the alert. */
  readonly on: readonly (typeof ALERT_KINDS)[number][];
  /** The timeout for one run of the program or one webhook request. */
  readonly timeout: Millis;
}

/** The standard path of sendmail. Source: Linux Standard Base 5, sendmail. */
export const SENDMAIL_PATH = "/usr/sbin/sendmail";

/**
 * A program that hb keeps running on every node, independently of the cluster's state (ha.cf:
 * respawn).
 */
export interface SupervisedProgramConfig {
  readonly name: string;
  /** The program's path and its arguments. */
  readonly command: readonly string[];
  readonly user: string;
}

/** The treatment of resources in a partition without quorum (Pacemaker: no-quorum-policy). */
export type NoQuorumPolicy = "stop" | "freeze" | "ignore" | "demote" | "fence";

/**
 * True if the no-quorum policy is `stop`, `demote` or `fence`. A node without quorum must then stop
 * its resources, and may not dispatch actions.
 */
export const mustStopWithoutQuorum = ({ noQuorum }: Pick<ClusterConfig, "noQuorum">): boolean =>
  noQuorum === "stop" || noQuorum === "demote" || noQuorum === "fence";

export interface NodeConfig {
  readonly name: NodeName;
  readonly votes: number;
  /** If true, the node votes but runs no resources. */
  readonly witness: boolean;
  /** Permanent attributes, for rules and node health. */
  readonly attributes: Readonly<Record<string, string>>;
  /** The node's capacities, such as `cpu` and `memory`. */
  readonly utilization: Readonly<Record<string, number>>;
}

export const isWitness = ({ nodes }: Pick<ClusterConfig, "nodes">, name: string): boolean =>
  nodes.some((node) => node.name === name && node.witness);

/** Resources that run on the same node, start in the order of `members`, and stop in reverse. */
export interface GroupConfig {
  readonly name: UnitName;
  readonly prefer: readonly NodeName[];
  readonly members: readonly ResourceId[];
  /** The stateless resources of other groups that it needs. */
  readonly uses?: readonly string[];
  readonly replicated?: MariadbKind | "other";
  /** Derived: present for a replicated group. `client` is shell code that logs in locally. */
  readonly replication?: {
    readonly mariadb?: { readonly check: ResourceId; readonly client: string };
  };
  /** The meta attributes that cluster.toml sets on the group. Its members inherit them. */
  readonly meta: ResourceMetaAttributes;
}

/** A resource or a group that runs in several instances. */
export interface CloneConfig {
  readonly name: UnitName;
  readonly of: ResourceId | UnitName;
  readonly prefer: readonly NodeName[];
  /**
   * The meta attributes that cluster.toml sets on the clone. The cloned resource or group inherits
   * them.
   */
  readonly meta: ResourceMetaAttributes;
}

export interface LogConfig {
  /** The log file. If absent, hb logs only to standard error. */
  readonly file?: string;
  /** The syslog facility, such as `local0`. If absent, syslog is not used. */
  readonly facility?: string;
  readonly level: "debug" | "info" | "warning" | "error";
}

export interface HttpStatusEndpointConfig {
  /** The address of the read-only HTTP endpoint. Absent if `listen = "off"`. */
  readonly listen?: { readonly hostname: string; readonly port: number };
  /** Accepted values of the `Host` header, in addition to IP addresses and node names. */
  readonly hosts?: readonly string[];
  /**
   * The networks that may connect in addition to this host, such as `10.0.0.0/24`. If absent, all
   * may.
   */
  readonly allow?: readonly string[];
  /** PEM files with the certificate chain and its private key. If absent, TLS is off. */
  readonly tls?: { readonly certificate: string; readonly key: string };
  /**
   * A file that contains the token that HTTP requests must present. If absent, requests need no
   * token.
   */
  readonly tokenFile?: string;
}

/** Cluster-wide options from [cluster], named after Pacemaker's cluster properties. */
export interface ClusterOptionsConfig {
  /**
   * If false, a resource runs only where a location constraint or `prefer` allows it (an opt-in
   * cluster).
   */
  readonly symmetric: boolean;
  readonly stopAllResources: boolean;
  /** If true, hb starts, stops and monitors nothing. */
  readonly maintenanceMode: boolean;
  /** If true, a joining node is probed for resources that are already running. */
  readonly enableStartupProbes: boolean;
  /** If true, a failed start is not retried on that node before a cleanup. */
  readonly startFailureIsFatal: boolean;
  readonly nodeHealth: NodeHealthConfig;
  readonly placementStrategy: "default" | "utilization" | "minimal" | "balanced";
  /** The maximum number of concurrent actions in the cluster, or 0 for no cluster-wide limit. */
  readonly batchLimit: number;
  /** The maximum number of concurrent actions on one node, or 0 for two per processor. */
  readonly nodeActionLimit: number;
}

/**
 * Configures how node health attributes (`#health…`) affect placement, as in Pacemaker. Such an
 * attribute contains a score, `red`, `yellow` or `green`.
 */
export interface NodeHealthConfig {
  readonly strategy: "none" | "only-green" | "migrate-on-red" | "progressive" | "custom";
  /** The base score of the `progressive` strategy. */
  readonly base: Score;
  readonly red: Score;
  readonly yellow: Score;
  readonly green: Score;
}

/**
 * The default cluster options, which are Pacemaker's. Source: Pacemaker Explained 2.1, "Cluster
 * Options".
 */
export const PACEMAKER_DEFAULT_CLUSTER_OPTIONS: ClusterOptionsConfig = {
  symmetric: true,
  stopAllResources: false,
  maintenanceMode: false,
  enableStartupProbes: true,
  startFailureIsFatal: true,
  nodeHealth: { strategy: "none", base: 0, red: -INFINITY, yellow: 0, green: 0 },
  placementStrategy: "default",
  batchLimit: 0,
  nodeActionLimit: 0,
};

/** An external store that grants a tie-breaking vote to one partition at a time. */
export interface ArbiterConfig {
  readonly kind: "etcd";
  /** URLs such as `http://host:2379`. If one does not respond, the next is tried. */
  readonly endpoints: readonly string[];
  /**
   * The etcd key that names the node that currently has the arbiter's vote. A second key,
   * `KEY/turn`, names the node that had the vote most recently.
   */
  readonly key: string;
  /**
   * The time to live (TTL) of the arbiter's vote, which one node has at a time. It determines three
   * periods:
   * - etcd expires that node's etcd lease after half the TTL, unless the node renews it.
   * - The node counts the vote toward quorum for three quarters of the TTL.
   * - After the etcd lease expires, other nodes wait one full TTL before they acquire the vote.
   */
  readonly ttl: Millis;
  /** The timeout for one request. */
  readonly timeout: Millis;
  readonly username: string | null;
  /** A file that contains only the password. */
  readonly passwordFile: string | null;
  /** PEM files: the store's CA certificate, and this node's client certificate and key. */
  readonly caFile: string | null;
  readonly certFile: string | null;
  readonly keyFile: string | null;
}

/**
 * External hosts that a node pings to test its own connectivity (ha.cf: ping, ping_group; ipfail).
 */
export interface PingConfig {
  readonly name: PingNodeName;
  /** IPv4 or IPv6 addresses. A ping group is reachable if any of them replies. */
  readonly addresses: readonly string[];
  /** The interval between pings to each address. */
  readonly interval: Millis;
  /** The time without replies after which the ping node is unreachable (ha.cf: deadping). */
  readonly deadping: Millis;
}

/** A cluster of Heartbeat 3 nodes in haresources mode (ha.cf: `crm off`). */
export interface Heartbeat3CompatConfig {
  /** The path of Heartbeat's authkeys file. */
  readonly authkeys: string;
  /** True if the peer's ha.cf has `auto_failback legacy`, or no auto_failback. */
  readonly legacyFailback: boolean;
  /**
   * Maps each hb group to its name in Heartbeat, which is the first resource on its haresources
   * line. A group is omitted if hb can derive that name.
   */
  readonly lines: Readonly<Record<UnitName, string>>;
}
