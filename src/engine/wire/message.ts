/**
 * The schemas of the messages between nodes. Any message may be lost, duplicated, delayed,
 * reordered or replayed. Unknown fields are ignored, so that a later version can add some.
 */
import * as v from "valibot";
import {
  ADVERTISED_QUORUM_CONFIG,
  byName,
  EPOCH,
  FENCE_ORDER,
  FENCE_PENDING,
  GENERATION,
  MAX_ATTRIBUTES,
  MAX_EPOCH,
  MAX_INSTANCES,
  NAME,
  named,
  NODE_REPORT,
  type NodeName,
  ORDER_ACTION,
  type Read,
  type ResourceId,
  SENTENCE,
  SETTINGS,
  type UnitName,
  upTo,
  WHOLE,
} from "../../model/mod.ts";
import { EVENT_CHUNK, GET_EVENTS } from "./event_transfer.ts";
import { RELEASE_SAID } from "./levels.ts";

const node = named<NodeName>();

/** Identifies one run of a node's daemon. */
export const LIFE = v.object({ node, generation: GENERATION });
export interface NodeGeneration extends Read<typeof LIFE> {}

/**
 * The sender's lifecycle phase. A `starting` node waits for its peers, a `ready` node may become
 * DC, and `left` marks a generation's final heartbeat. `releasing` (stopping all resources) is
 * spelled `lettingGo` on the wire, for compatibility.
 */
const PHASE = v.pipe(
  v.picklist(["starting", "ready", "lettingGo", "leaving", "left"]),
  v.transform((word) => word === "lettingGo" ? "releasing" as const : word),
);
export type SenderPhase = Read<typeof PHASE>;
/** Converts a phase to its spelling on the wire. */
export const phaseOnWire = (phase: SenderPhase): v.InferInput<typeof PHASE> =>
  phase === "releasing" ? "lettingGo" : phase;

/** An echo: the last message that the sender received from one generation of another node. */
const HEARD = v.object({
  ...LIFE.entries,
  seq: WHOLE,
  /**
   * Whether the sender considers that generation alive. If not, the echo grants no lease and serves
   * only to verify identities.
   */
  alive: v.boolean(),
  /** Whether the sender receives that node's datagrams directly, without a relay. */
  direct: v.boolean(),
  /** Whether two hosts have sent as that generation, as after the cloning of a virtual machine. */
  twins: v.boolean(),
});
export interface PeerEcho extends Read<typeof HEARD> {}

/**
 * The compact form of an echo: node, generation, seq and flags. The flags are `d` (not alive), `i`
 * (indirect) and `t` (cloned host).
 */
const SHORT_HEARD = v.pipe(
  v.tuple([node, GENERATION, WHOLE, v.string()]),
  v.transform(([node, generation, seq, unusual]): PeerEcho => ({
    node,
    generation,
    seq,
    alive: !unusual.includes("d"),
    direct: !unusual.includes("i"),
    twins: unusual.includes("t"),
  })),
);
/** Converts an echo to its compact form, which protocol level 2 introduced. */
export const shortHeard = (
  { node, generation, seq, alive, direct, twins }: PeerEcho,
): v.InferInput<typeof SHORT_HEARD> => [
  node,
  generation,
  seq,
  `${alive ? "" : "d"}${direct ? "" : "i"}${twins ? "t" : ""}`,
];

const duration = v.pipe(v.number(), v.minValue(0));

/**
 * A heartbeat, sent every `keepalive` and immediately when its content changes. It states the
 * sender's role and echoes the last message from each peer (`hears`). Each node thus learns which
 * peers receive its messages, and how recently.
 */
const KEEPALIVE = v.object({
  kind: v.literal("keepalive"),
  phase: PHASE,
  /** The latest epoch that this generation of the sender has accepted, or null. */
  epoch: v.nullable(EPOCH),
  /** The DC that the sender follows, which may be itself. Null if it follows none. */
  coordinator: v.nullable(node),
  /** The highest epoch counter that the sender has ever seen. */
  highest: upTo(MAX_EPOCH),
  /**
   * The members and quorum of the sender's partition if it is the DC of `epoch`, otherwise null.
   */
  leads: v.nullable(v.object({ members: v.array(node), quorum: v.boolean() })),
  configDigest: NAME,
  /** The version of the sender's own report. */
  report: WHOLE,
  hears: v.array(v.union([SHORT_HEARD, HEARD])),
  /**
   * How long the sender has been listening without a break. It may have forgotten earlier messages.
   */
  listening: duration,
  /**
   * The generation that the sender directly succeeds in the same boot. Null if there is none or it
   * is unknown.
   */
  succeeds: v.nullable(GENERATION),
  /**
   * The remaining time for which the sender lends the arbiter's vote to the peers that it considers
   * alive. Null if it does not have the vote or no node needs it.
   */
  lent: v.optional(v.nullable(duration), null),
  /** The sender's quorum configuration. Null if its version does not send one. */
  terms: v.optional(v.nullable(ADVERTISED_QUORUM_CONFIG), null),
  /**
   * The fingerprints of the keys that the sender accepts, with its signing key first. Null if its
   * version does not send them.
   */
  keys: v.optional(v.nullable(v.array(NAME)), null),
  /** Peers whose heartbeats reach the sender but whose reports do not. Absent if there are none. */
  missingReports: v.optional(v.array(node)),
  /** The nodes whose votes the sender casts in a quorum override. Absent if there are none. */
  proxyFor: v.optional(v.array(node)),
  /** True if the sender cannot install the latest configuration revision. Absent otherwise. */
  lacksRevision: v.optional(v.boolean()),
  /**
   * In a two-node cluster, the sender is isolated and will not claim quorum alone for one deadtime.
   */
  isolated: v.optional(v.boolean(), false),
  /** The sender's hb version and protocol levels. */
  release: RELEASE_SAID,
});
export interface Heartbeat extends Read<typeof KEEPALIVE> {}
export type Leads = NonNullable<Heartbeat["leads"]>;

/**
 * A short heartbeat, which repeats an earlier full one of the same generation with new counters. In
 * an idle cluster nearly all heartbeats are short. It needs protocol level 3.
 */
const BEAT = v.object({
  kind: v.literal("beat"),
  /** The sequence number of the full heartbeat's first datagram. */
  as: WHOLE,
  /** The new `seq` of each echo, in the order of the full heartbeat. */
  hears: v.array(WHOLE),
  listening: duration,
  lent: v.optional(v.nullable(duration), null),
});
export interface ShortHeartbeat extends Read<typeof BEAT> {}

const BLOCKED = v.object({
  unit: named<UnitName>(),
  why: SENTENCE,
  /** The node whose unknown state blocks the unit, or null if there is another reason. */
  unsureOf: v.optional(v.nullable(node), null),
});
export interface Blocked extends Read<typeof BLOCKED> {}

/** The sender's report, as a delta from version `base`. If `base` is 0, it is the full report. */
const REPORT = v.object({
  kind: v.literal("report"),
  base: WHOLE,
  report: v.object({
    ...NODE_REPORT.entries,
    /** The node attributes that changed since `base`. Null marks a deleted attribute. */
    attributes: byName(v.nullable(SENTENCE)),
    /** Null if unchanged since `base`, because the fencing report is long and seldom changes. */
    fencing: v.nullable(NODE_REPORT.entries.fencing),
  }),
  /** Resources that are no longer in the report. */
  gone: v.array(named<ResourceId>()),
  /** All runtime settings if any has changed, otherwise empty. */
  settings: SETTINGS,
  /** The blocked units and their reasons, if the sender is the DC. */
  blocked: v.array(BLOCKED),
  /** The nodes that await fencing, if the sender is the DC. */
  pending: v.array(FENCE_PENDING),
});
export interface ReportMessage extends Read<typeof REPORT> {}
export type SentReport = ReportMessage["report"];

const ORDER = v.object({
  serial: WHOLE,
  /** The resource ID, with the suffix `:N` for an instance of a globally unique clone. */
  resource: named<ResourceId>(),
  action: ORDER_ACTION,
  /**
   * The values that OCF agents receive as `OCF_RESKEY_CRM_meta_NAME`, usually none. For a
   * notification they list all affected resources and nodes.
   */
  meta: byName(v.pipe(v.string(), v.maxLength(MAX_INSTANCES * 100))),
});
export interface Order extends Read<typeof ORDER> {}

/**
 * The DC's orders to one generation of a node. They are resent until its report acknowledges them.
 */
const INSTRUCT = v.object({ kind: v.literal("instruct"), epoch: EPOCH, orders: v.array(ORDER) });
export interface Instruct extends Read<typeof INSTRUCT> {}

/**
 * The DC's orders to call fence devices. They are resent until the node's report acknowledges them.
 */
const FENCE = v.object({ kind: v.literal("fence"), epoch: EPOCH, orders: v.array(FENCE_ORDER) });
export interface Fence extends Read<typeof FENCE> {}

const ATTRIBUTE_WRITE = v.object({
  /** Increases with each write within one generation of the sender. */
  serial: WHOLE,
  name: NAME,
  /** Null deletes the attribute. */
  value: v.nullable(SENTENCE),
  /** The new dampening in milliseconds. Absent if unchanged. */
  delay: v.optional(WHOLE),
});
export interface AttributeWrite extends Read<typeof ATTRIBUTE_WRITE> {}

/**
 * Transient attributes that agents on the sender set for one generation of the receiver. They are
 * resent until the receiver's report lists them in `written`.
 */
const WRITE = v.object({
  kind: v.literal("write"),
  attributes: v.pipe(v.array(ATTRIBUTE_WRITE), v.maxLength(2 * MAX_ATTRIBUTES)),
});

/** The number of sequence numbers that fit into a retransmission request of one datagram. */
export const MAX_ASKED = 100;

/**
 * Requests the receiver's full report, or the retransmission of lost fragments of a report or
 * heartbeat.
 */
const WANT = v.object({
  kind: v.literal("want"),
  /** The sequence numbers of the lost datagrams. If empty, the full report is requested. */
  lost: v.optional(v.pipe(v.array(WHOLE), v.maxLength(MAX_ASKED)), []),
  /** Requests an immediate heartbeat instead. An older node sends its report. */
  heartbeat: v.optional(v.boolean()),
  /**
   * The highest sequence number received from each queried node. It shows whether the request
   * crossed a full report in transit. An older node omits it.
   */
  received: v.optional(byName(WHOLE)),
});

export interface Want extends Read<typeof WANT> {}

/** The schema of all message kinds. `tests/golden/schema` holds a snapshot of it. */
export const MESSAGE = v.variant("kind", [
  KEEPALIVE,
  BEAT,
  REPORT,
  WANT,
  INSTRUCT,
  FENCE,
  WRITE,
  GET_EVENTS,
  EVENT_CHUNK,
]);
export type SentMessage = Read<typeof MESSAGE>;
/** A message as the engine sees it, with short heartbeats already expanded. */
export type Message = Exclude<SentMessage, ShortHeartbeat>;
