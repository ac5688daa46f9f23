/** The contents of cluster.toml, read and without problems. The file is the same on every node. */
import type { NotifyScript } from "./notify.ts";
import type {
  ColocationConstraint,
  ColocationSets,
  LocationConstraint,
  OrderConstraint,
  OrderSets,
} from "./constraint.ts";
import type { FencingConfig } from "../fencing.ts";
import type { LinkConfig } from "./link_config.ts";
import type { NodeName, PingName, ResourceId, UnitName } from "../names.ts";
import type { ResourceConfig } from "./resource_config.ts";
import type { ResourceMeta } from "./resource_options.ts";
import { INFINITY, type Score } from "../score.ts";
import type { Millis } from "../time.ts";
import type { WatchdogConfig } from "./watchdog.ts";

export interface ClusterConfig {
  readonly name: string;
  /** ha.cf `keepalive`: how often a node sends a keepalive. */
  readonly keepalive: Millis;
  /** ha.cf `warntime`: silence after which a peer is called late. */
  readonly warntime: Millis;
  /** ha.cf `deadtime`: silence after which a peer is taken for dead. */
  readonly deadtime: Millis;
  /** ha.cf `initdead`: the same for a peer that has not been heard since this node started. */
  readonly initdead: Millis;
  readonly udpport: number;
  /** True: a unit goes back to its preferred node when that returns. False: it stays. */
  readonly autoFailback: boolean;
  /** How long the nodes must be stable before a failback. Null: it is immediate. */
  readonly failbackDelay: Millis | null;
  /** If true, a resource that no node can run because of earlier failures is retried with back-off. */
  readonly retryFailed: boolean;
  /** The file with the shared keys. */
  readonly keysFile: string;
  /** Whether messages are encrypted, beside being signed. */
  readonly encrypt: boolean;
  readonly noQuorum: NoQuorumPolicy;
  /** True: there is no quorum before all nodes have been there at once (votequorum: wait_for_all). */
  readonly waitForAll: boolean;
  readonly options: ClusterOptionsConfig;
  /** In the file's order, which breaks ties. At least one. */
  readonly nodes: readonly NodeConfig[];
  readonly links: readonly LinkConfig[];
  readonly groups: readonly GroupConfig[];
  readonly resources: readonly ResourceConfig[];
  readonly clones: readonly CloneConfig[];
  readonly locations: readonly LocationConstraint[];
  readonly colocations: readonly ColocationConstraint[];
  readonly colocationSets: readonly ColocationSets[];
  readonly orders: readonly OrderConstraint[];
  readonly orderSets: readonly OrderSets[];
  /**
   * The meta attributes of [defaults]. migrationThreshold, failureTimeout and stickiness are not here: each
   * resource has its own, with the defaults already in it.
   */
  readonly defaults: ResourceMeta;
  readonly fencing: FencingConfig;
  readonly watchdog: WatchdogConfig | null;
  readonly arbiter: ArbiterConfig | null;
  readonly pings: readonly PingConfig[];
  readonly alerts: readonly AlertConfig[];
  readonly notifyScripts: readonly NotifyScript[];
  readonly runs: readonly RunConfig[];
  /** The Heartbeat 3 cluster whose protocol the nodes speak; null: they speak hb's own. */
  readonly heartbeat: HeartbeatConfig | null;
  readonly log: LogConfig;
  readonly status: StatusConfig;
}

export const ALERT_KINDS = ["node", "fencing", "resource"] as const;

/** Who is told of events. Exactly one of command, webhook and mail is not null. */
export interface AlertConfig {
  readonly name: string;
  /** A program; Pacemaker: alert agent. */
  readonly command: string | null;
  /** An address that gets a POST. It is a secret, as chat systems have no other password. */
  readonly webhook: string | null;
  /** Further header fields for the webhook. Their values are secrets. */
  readonly headers: Readonly<Record<string, string>>;
  /** Addresses that get a mail from this host's sendmail. */
  readonly mail: readonly string[] | null;
  /** The program is called once for each; for none once. */
  readonly recipients: readonly string[];
  /** The kinds of events. */
  readonly on: readonly (typeof ALERT_KINDS)[number][];
  /** For one run of the program, or one answer. */
  readonly timeout: Millis;
}

/** Where every mail system of Linux has its own. Source: Linux Standard Base 5, sendmail. */
export const SENDMAIL = "/usr/sbin/sendmail";

/** A program that hb keeps running on each node, beside itself and whatever the cluster does (ha.cf: respawn). */
export interface RunConfig {
  readonly name: string;
  /** The program's path and its arguments. */
  readonly command: readonly string[];
  readonly user: string;
}

/** The treatment of resources in a partition without quorum (Pacemaker: no-quorum-policy). */
export type NoQuorumPolicy = "stop" | "freeze" | "ignore" | "demote" | "fence";

/** Whether a node without a quorum must stop its resources and may give no orders. */
export const isQuorumBound = ({ noQuorum }: Pick<ClusterConfig, "noQuorum">): boolean =>
  noQuorum === "stop" || noQuorum === "demote" || noQuorum === "fence";

export interface NodeConfig {
  readonly name: NodeName;
  readonly votes: number;
  /** The node votes and runs no resources. */
  readonly witness: boolean;
  /** Permanent attributes, for rules and node health. */
  readonly attributes: Readonly<Record<string, string>>;
  /** The node's capacity of each kind that resources use: `cpu`, `memory`, … */
  readonly utilization: Readonly<Record<string, number>>;
}

export const isWitness = ({ nodes }: Pick<ClusterConfig, "nodes">, name: string): boolean =>
  nodes.some((node) => node.name === name && node.witness);

/** Started in the order of `members`, stopped in reverse, always on one node together. */
export interface GroupConfig {
  readonly name: UnitName;
  readonly prefer: readonly NodeName[];
  readonly members: readonly ResourceId[];
  /** Only those that the file sets; the members inherit them. */
  readonly meta: ResourceMeta;
}

/** A resource or a group that runs in several instances. */
export interface CloneConfig {
  readonly name: UnitName;
  readonly of: ResourceId | UnitName;
  readonly prefer: readonly NodeName[];
  /** Only those that the file sets; the cloned resource or group inherits them. */
  readonly meta: ResourceMeta;
}

export interface LogConfig {
  /** Absent: standard error only. */
  readonly file?: string;
  /** Syslog facility, e.g. `local0`; absent: no syslog. */
  readonly facility?: string;
  readonly level: "debug" | "info" | "warning" | "error";
}

export interface StatusConfig {
  /** Where the read-only HTTP endpoint listens; absent: `listen = "off"`. */
  readonly listen?: { readonly hostname: string; readonly port: number };
  /** Names in a request's `Host` that are answered, besides addresses and the nodes' names. */
  readonly hosts?: readonly string[];
  /** Networks whose requests are answered besides this host's, e.g. `10.0.0.0/24`; absent: all. */
  readonly allow?: readonly string[];
  /** PEM files: the certificate with those between it and its authority, and its key. Absent: no TLS. */
  readonly tls?: { readonly certificate: string; readonly key: string };
  /** A file with the token that requests must have. Absent: whoever may connect may read. */
  readonly tokenFile?: string;
}

/** Options of [cluster] for the whole cluster's behaviour, by the names of Pacemaker's properties. */
export interface ClusterOptionsConfig {
  /** False: a resource runs only where a location or `prefer` allows it (an opt-in cluster). */
  readonly symmetric: boolean;
  readonly stopAllResources: boolean;
  /** Nothing is started, stopped or monitored. */
  readonly maintenanceMode: boolean;
  /** Whether a node that joins is probed for resources that run already. */
  readonly enableStartupProbes: boolean;
  /** A failed start is not tried again on that node before a cleanup. */
  readonly startFailureIsFatal: boolean;
  readonly nodeHealth: NodeHealthConfig;
  readonly placementStrategy: "default" | "utilization" | "minimal" | "balanced";
  /** The most actions at a time in the cluster; 0: no limit but the nodes' own. */
  readonly batchLimit: number;
  /** The most actions at a time on one node; 0: twice its processors. */
  readonly nodeActionLimit: number;
}

/** The effect of node attributes named `#health…`, which hold a score or `red`, `yellow`, `green`. */
export interface NodeHealthConfig {
  readonly strategy: "none" | "only-green" | "migrate-on-red" | "progressive" | "custom";
  /** The score to which `progressive` adds. */
  readonly base: Score;
  readonly red: Score;
  readonly yellow: Score;
  readonly green: Score;
}

/** Source: Pacemaker Explained 2.1, "Cluster Options". */
export const DEFAULT_OPTIONS: ClusterOptionsConfig = {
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

/** A store outside of the cluster that lends its vote to one partition at a time. */
export interface ArbiterConfig {
  readonly kind: "etcd";
  /** `http://host:2379`. Where one does not answer, the next is asked. */
  readonly endpoints: readonly string[];
  /** The key whose value is the node that has the vote; `KEY/turn` has the node that had it last. */
  readonly key: string;
  /**
   * The time that other nodes wait, after the store has ended a node's lease, before one takes the vote. The
   * node counts on the vote for ¾ of this time, and the store ends a lease after half of it.
   */
  readonly ttl: Millis;
  /** How long one answer may take. */
  readonly timeout: Millis;
  readonly username: string | null;
  /** A file with the password alone. */
  readonly passwordFile: string | null;
  /** PEM files: the authority of the store's certificate, then this node's certificate and key. */
  readonly caFile: string | null;
  readonly certFile: string | null;
  readonly keyFile: string | null;
}

/** Hosts outside of the cluster by which a node judges its own connection (ha.cf: ping, ping_group; ipfail). */
export interface PingConfig {
  readonly name: PingName;
  /** IPv4 or IPv6. In a ping group one address that answers is enough. */
  readonly addresses: readonly string[];
  /** How often each address is asked. */
  readonly interval: Millis;
  /** Silence after which the ping node counts as not reached (ha.cf: deadping). */
  readonly deadping: Millis;
}

/** A cluster of Heartbeat 3 nodes in haresources mode (ha.cf: `crm off`). */
export interface HeartbeatConfig {
  /** The path of Heartbeat's file authkeys. */
  readonly authkeys: string;
  /** True: the other node's ha.cf has `auto_failback legacy`, or no auto_failback. */
  readonly legacyFailback: boolean;
  /**
   * By group the first resource of its line in haresources, which is Heartbeat's name for the line. Absent:
   * that name is as hb writes it.
   */
  readonly lines: Readonly<Record<UnitName, string>>;
}
