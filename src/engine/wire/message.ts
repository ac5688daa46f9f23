/**
 * What nodes say to each other. Every message may be lost, doubled, delayed, overtaken or replayed.
 * Fields that this version does not know are ignored, so that a later one may say more.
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

/** A life of a node: its daemon's, from one start to the next. */
export const LIFE = v.object({ node, generation: GENERATION });
export interface NodeGeneration extends Read<typeof LIFE> {}

/**
 * starting: waits for its peers. ready: may coordinate. left: the last word of this life. `releasing`
 * has an older name on the wire, which every hb reads.
 */
const PHASE = v.pipe(
  v.picklist(["starting", "ready", "lettingGo", "leaving", "left"]),
  v.transform((word) => word === "lettingGo" ? "releasing" as const : word),
);
export type SenderPhase = Read<typeof PHASE>;
/** The inverse: what stands in a datagram. */
export const phaseOnWire = (phase: SenderPhase): v.InferInput<typeof PHASE> =>
  phase === "releasing" ? "lettingGo" : phase;

/** The last message that the sender heard of a life of another node. */
const HEARD = v.object({
  ...LIFE.entries,
  seq: WHOLE,
  /** Whether it counts that life as alive; else it only answers, for an answer is what proves a life. */
  alive: v.boolean(),
  /** Whether it hears that node itself, and not through another one only. */
  direct: v.boolean(),
  /** Whether two hosts have spoken as that life. */
  twins: v.boolean(),
});
export interface PeerEcho extends Read<typeof HEARD> {}

/** Node, generation, seq, and letters for what is unusual: `d` not alive, `i` not direct, `t` twins. */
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
/** The inverse, written from level 2 on. */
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
 * Sent every `keepalive` and at once when something in it changes: who the sender is to the
 * cluster, and by which of their messages it last heard the others (`hears`), so that each node
 * knows not only whom it hears but also who hears it, and since when.
 */
const KEEPALIVE = v.object({
  kind: v.literal("keepalive"),
  phase: PHASE,
  /** The latest epoch that it has accepted; null: none yet in this life. */
  epoch: v.nullable(EPOCH),
  /** Whom it follows now, itself included; null: no one. */
  coordinator: v.nullable(node),
  /** The highest epoch counter it has ever seen. */
  highest: upTo(MAX_EPOCH),
  /** What the sender knows as coordinator of `epoch`; null where another is. */
  leads: v.nullable(v.object({ members: v.array(node), quorum: v.boolean() })),
  configDigest: NAME,
  /** The version of the sender's own report. */
  report: WHOLE,
  hears: v.array(v.union([SHORT_HEARD, HEARD])),
  /** For how long it has listened without a break: what it heard before that it may have forgotten. */
  listening: duration,
  /** The life of this node that this one takes up, in the same boot; null: none, or not known. */
  succeeds: v.nullable(GENERATION),
  /**
   * For how long the sender still has the arbiter's vote, which the nodes that it counts as alive may
   * count, too; null: it does not have it, or nobody needs it.
   */
  lent: v.optional(v.nullable(duration), null),
  /** By which terms the sender counts votes; null: it is of a version that does not say so. */
  terms: v.optional(v.nullable(ADVERTISED_QUORUM_CONFIG), null),
  /** Fingerprints of the keys that it takes, first the one it signs with; null: as `terms`. */
  keys: v.optional(v.nullable(v.array(NAME)), null),
  /** Peers whose keepalives reach the sender but whose reports do not. Absent if there are none. */
  missingReports: v.optional(v.array(node)),
  /** The nodes whose votes the sender casts in a quorum override. Absent if there are none. */
  proxyFor: v.optional(v.array(node)),
  /** True if the sender cannot install the latest configuration revision. Absent otherwise. */
  lacksRevision: v.optional(v.boolean()),
  /** Of two nodes: the sender is isolated, and claims no quorum alone for one deadtime from now. */
  isolated: v.optional(v.boolean(), false),
  /** The sender's hb. */
  release: RELEASE_SAID,
});
export interface Heartbeat extends Read<typeof KEEPALIVE> {}
export type Leads = NonNullable<Heartbeat["leads"]>;

/**
 * A keepalive that says what an earlier one of the same life has said, but for the numbers that always
 * rise. In a cluster at rest nearly all do. From level 3 on; `beat.ts` makes keepalives of them.
 */
const BEAT = v.object({
  kind: v.literal("beat"),
  /** The sequence number of the earlier one's first datagram. */
  as: WHOLE,
  /** Of each node in its `hears`: `seq`. */
  hears: v.array(WHOLE),
  listening: duration,
  lent: v.optional(v.nullable(duration), null),
});
export interface ShortHeartbeat extends Read<typeof BEAT> {}

const BLOCKED = v.object({
  unit: named<UnitName>(),
  why: SENTENCE,
  /** The node of which it is not known what runs there, where that is the reason. */
  unsureOf: v.optional(v.nullable(node), null),
});
export interface Blocked extends Read<typeof BLOCKED> {}

/** What runs on the sender: only what has changed since version `base`; all of it where that is 0. */
const REPORT = v.object({
  kind: v.literal("report"),
  base: WHOLE,
  report: v.object({
    ...NODE_REPORT.entries,
    /** Those that have changed since `base`; null: there is none of that name any more. */
    attributes: byName(v.nullable(SENTENCE)),
    /** Null: as it was in version `base`; it is long, and changes seldom. */
    fencing: v.nullable(NODE_REPORT.entries.fencing),
  }),
  /** Resources that are no longer in the report. */
  gone: v.array(named<ResourceId>()),
  /** All of them where one has changed, else none. */
  settings: SETTINGS,
  /** As coordinator: what stands in the way of which unit. */
  blocked: v.array(BLOCKED),
  /** And which nodes are to be fenced. */
  pending: v.array(FENCE_PENDING),
});
export interface ReportMessage extends Read<typeof REPORT> {}
export type SentReport = ReportMessage["report"];

const ORDER = v.object({
  serial: WHOLE,
  /** With `:N` for an instance of a clone whose instances differ. */
  resource: named<ResourceId>(),
  action: ORDER_ACTION,
  /**
   * What OCF agents are handed as `OCF_RESKEY_CRM_meta_NAME`; empty for most. A notification's has
   * lists of all resources and nodes that it is about.
   */
  meta: byName(v.pipe(v.string(), v.maxLength(MAX_INSTANCES * 100))),
});
export interface Order extends Read<typeof ORDER> {}

/** The coordinator's orders to one life of one node; repeated until the report shows them done. */
const INSTRUCT = v.object({ kind: v.literal("instruct"), epoch: EPOCH, orders: v.array(ORDER) });
export interface Instruct extends Read<typeof INSTRUCT> {}

/** The coordinator's orders to run fence devices; repeated as those of `Instruct` are. */
const FENCE = v.object({ kind: v.literal("fence"), epoch: EPOCH, orders: v.array(FENCE_ORDER) });
export interface Fence extends Read<typeof FENCE> {}

const ATTRIBUTE_WRITE = v.object({
  /** Rises with every write of one life of the sender. */
  serial: WHOLE,
  name: NAME,
  /** Null: it is removed. */
  value: v.nullable(SENTENCE),
  /** The new dampening in milliseconds. Absent if unchanged. */
  delay: v.optional(WHOLE),
});
export interface AttributeWrite extends Read<typeof ATTRIBUTE_WRITE> {}

/**
 * Transient attributes of one life of the receiver, set by agents on the sender; repeated until the
 * receiver's report has them in `written`.
 */
const WRITE = v.object({
  kind: v.literal("write"),
  attributes: v.pipe(v.array(ATTRIBUTE_WRITE), v.maxLength(2 * MAX_ATTRIBUTES)),
});

/** So many fit into one datagram. */
export const MAX_ASKED = 100;

/** Asks for the receiver's whole report, or for lost datagrams of one, or of a keepalive. */
const WANT = v.object({
  kind: v.literal("want"),
  /** Their sequence numbers. None: all is wanted. */
  lost: v.optional(v.pipe(v.array(WHOLE), v.maxLength(MAX_ASKED)), []),
  /** Requests an immediate heartbeat instead. An older node sends its report. */
  heartbeat: v.optional(v.boolean()),
  /**
   * The highest sequence number received from each node that is asked. It shows whether the request
   * crossed a whole report on its way. An older node omits it.
   */
  received: v.optional(byName(WHOLE)),
});

export interface Want extends Read<typeof WANT> {}

/** What this hb reads of each kind; `tests/golden/schema` shows it. */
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
/** As nodes understand each other. */
export type Message = Exclude<SentMessage, ShortHeartbeat>;
