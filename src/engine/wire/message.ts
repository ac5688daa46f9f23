/**
 * The schemas of the messages between nodes. Any message may be lost, duplicated, delayed,
 * reordered or replayed. Unknown fields are ignored, so that a later version can add some.
 */
import * as v from "valibot";
import {
  ADVERTISED_QUORUM_CONFIG_SCHEMA,
  brandedNameSchema,
  DISPATCHED_ACTION_NAME_SCHEMA,
  EPOCH_SCHEMA,
  FENCE_ORDER_SCHEMA,
  GENERATION_SCHEMA,
  type Infer,
  LENGTH_LIMITED_NAME_SCHEMA,
  LENGTH_LIMITED_TEXT_SCHEMA,
  MAX_EPOCH,
  MAX_RESOURCE_INSTANCES,
  MAX_TRANSIENT_ATTRIBUTES,
  nameKeyedRecordSchema,
  NODE_REPORT_SCHEMA,
  type NodeName,
  PENDING_FENCING_SCHEMA,
  type ResourceId,
  SETTINGS_SCHEMA,
  STOP_PURPOSES,
  type UnitName,
  WHOLE_NUMBER_SCHEMA,
  wholeNumberSchemaUpTo,
} from "../../model/mod.ts";
import { EVENT_CHUNK_SCHEMA, GET_EVENTS_SCHEMA } from "./event_transfer.ts";
import { ADVERTISED_HB_VERSION_SCHEMA } from "./levels.ts";

const node = brandedNameSchema<NodeName>();

/** Identifies one run of a node's daemon. */
export const NODE_GENERATION_SCHEMA = v.object({ node, generation: GENERATION_SCHEMA });
export interface NodeGeneration extends Infer<typeof NODE_GENERATION_SCHEMA> {}

/**
 * The sender's lifecycle phase:
 * - `starting`: it waits for its peers.
 * - `ready`: it may become DC.
 * - `releasing`: it is stopping all resources. For compatibility, this is sent as `lettingGo`.
 * - `leaving`: it is shutting down.
 * - `left`: this is the daemon's last heartbeat.
 */
const PHASE = v.pipe(
  v.picklist(["starting", "ready", "lettingGo", "leaving", "left"]),
  v.transform((phase) => phase === "lettingGo" ? "releasing" as const : phase),
);
export type SenderLifecyclePhase = Infer<typeof PHASE>;
/** Converts a phase to its spelling on the wire. */
export const encodePhaseForWire = (phase: SenderLifecyclePhase): v.InferInput<typeof PHASE> =>
  phase === "releasing" ? "lettingGo" : phase;

/**
 * An acknowledgement in a heartbeat. It identifies the last message that the sender received from a
 * peer, by the peer's name, generation and sequence number.
 */
const PEER_ECHO = v.object({
  ...NODE_GENERATION_SCHEMA.entries,
  seq: WHOLE_NUMBER_SCHEMA,
  /**
   * True if the sender considers this peer alive. Only then does the acknowledgement renew the
   * peer's lease. If false, the peer uses the acknowledgement only to detect replayed messages.
   */
  alive: v.boolean(),
  /** True if the acknowledged node's datagrams reach the sender directly, without a relay. */
  direct: v.boolean(),
  /**
   * True if the sender has received messages from two hosts with the same node name and generation.
   * This happens if a running virtual machine is cloned.
   */
  twins: v.boolean(),
});
export interface PeerEcho extends Infer<typeof PEER_ECHO> {}

/**
 * The compact wire form of `PeerEcho`, which acknowledges the last message from a peer. It is the
 * tuple [node, generation, seq, flags]. `flags` is a string of these letters:
 * - `d`: the sender does not consider the peer alive.
 * - `i`: the peer's datagrams reach the sender only indirectly, through another node.
 * - `t`: two hosts use the peer's name and generation.
 */
const COMPACT_ECHO = v.pipe(
  v.tuple([node, GENERATION_SCHEMA, WHOLE_NUMBER_SCHEMA, v.string()]),
  v.transform(([node, generation, seq, flags]): PeerEcho => ({
    node,
    generation,
    seq,
    alive: !flags.includes("d"),
    direct: !flags.includes("i"),
    twins: flags.includes("t"),
  })),
);
/**
 * Encodes the acknowledgement of a peer's message as a compact tuple. This form requires version 2
 * of hb's protocol (protocol level 2).
 */
export const toCompactEcho = (
  { node, generation, seq, alive, direct, twins }: PeerEcho,
): v.InferInput<typeof COMPACT_ECHO> => [
  node,
  generation,
  seq,
  `${alive ? "" : "d"}${direct ? "" : "i"}${twins ? "t" : ""}`,
];

const duration = v.pipe(v.number(), v.minValue(0));

/**
 * The schema of a heartbeat. A node sends one at every `keepalive` interval, and immediately if its
 * content changes.
 *
 * A heartbeat reports the sender's role. Its field `hears` acknowledges the last message from each
 * peer. From these acknowledgements, a node learns which peers receive its messages, and how
 * recently.
 */
const HEARTBEAT = v.object({
  kind: v.literal("keepalive"),
  phase: PHASE,
  /**
   * The latest epoch that the sender has accepted since its daemon started, or null if there is
   * none.
   */
  epoch: v.nullable(EPOCH_SCHEMA),
  /** The DC that the sender follows, which may be itself. Null if it follows none. */
  coordinator: v.nullable(node),
  /** The highest epoch counter that the sender has ever seen. */
  highest: wholeNumberSchemaUpTo(MAX_EPOCH),
  /**
   * If the sender is the DC, the members of its partition and whether that partition has quorum.
   * Otherwise null.
   */
  leads: v.nullable(v.object({ members: v.array(node), quorum: v.boolean() })),
  configDigest: LENGTH_LIMITED_NAME_SCHEMA,
  /** The version number of the sender's latest report. */
  report: WHOLE_NUMBER_SCHEMA,
  hears: v.array(v.union([COMPACT_ECHO, PEER_ECHO])),
  /**
   * How long the sender has been listening for heartbeats without interruption. The sender may have
   * no record of messages that arrived before that period.
   */
  listening: duration,
  /**
   * The generation of the daemon that ran on the sender's host before the current one. Null if it
   * is unknown, or if the current daemon is the first since boot.
   */
  succeeds: v.nullable(GENERATION_SCHEMA),
  /**
   * The node that owns the arbiter's vote shares it with the peers that it considers alive. This is
   * how much longer they may count the vote towards their quorum. Null if the sender does not own
   * the vote, or if no node needs it.
   */
  lent: v.optional(v.nullable(duration), null),
  /** The sender's quorum configuration. Null if its version does not send one. */
  terms: v.optional(v.nullable(ADVERTISED_QUORUM_CONFIG_SCHEMA), null),
  /**
   * The fingerprints of the keys that the sender accepts, with its signing key first. Null if its
   * version does not send them.
   */
  keys: v.optional(v.nullable(v.array(LENGTH_LIMITED_NAME_SCHEMA)), null),
  /** Peers whose heartbeats reach the sender but whose reports do not. Absent if there are none. */
  missingReports: v.optional(v.array(node)),
  /**
   * Present if an administrator has overridden quorum. It lists the absent nodes whose votes the
   * sender counts as its own.
   */
  proxyFor: v.optional(v.array(node)),
  /** True if the sender cannot plan with its cluster.toml. Absent otherwise. */
  lacksRevision: v.optional(v.boolean()),
  /**
   * True if the sender receives neither heartbeats nor ping replies. The sender then guarantees
   * that it will not claim quorum on its own during the next `deadtime`. Only two-node clusters use
   * this field.
   */
  isolated: v.optional(v.boolean(), false),
  /**
   * How much longer than `deadtime` after the echoed message the sender waits before it takes over
   * from its only peer, because the sender has stalled or was isolated. Absent if 0.
   */
  grace: v.optional(duration),
  /**
   * The virtual IPs and their services that the sender leaves on its only peer, because they answer
   * its checks. Absent if there are none.
   */
  spares: v.optional(v.pipe(v.array(brandedNameSchema<ResourceId>()), v.readonly())),
  /** The sender's hb version and protocol levels. */
  release: ADVERTISED_HB_VERSION_SCHEMA,
});
export interface FullHeartbeatMessage extends Infer<typeof HEARTBEAT> {}
export type DcPartitionStatus = NonNullable<FullHeartbeatMessage["leads"]>;

/**
 * A compressed heartbeat, which carries only updated counters and a reference to the sender's
 * earlier full heartbeat. Both must come from the same daemon run. In an idle cluster, nearly all
 * heartbeats have this form. It requires version 3 of hb's protocol (protocol level 3).
 */
const SHORT_HEARTBEAT = v.object({
  kind: v.literal("beat"),
  /**
   * A reference to the earlier full heartbeat: the sequence number of that heartbeat's first
   * datagram.
   */
  as: WHOLE_NUMBER_SCHEMA,
  /**
   * The latest sequence number received from each peer. The peers are in the same order as in the
   * full heartbeat that this short one repeats.
   */
  hears: v.array(WHOLE_NUMBER_SCHEMA),
  listening: duration,
  lent: v.optional(v.nullable(duration), null),
});
export interface AbbreviatedHeartbeatMessage extends Infer<typeof SHORT_HEARTBEAT> {}

const BLOCKED = v.object({
  unit: brandedNameSchema<UnitName>(),
  why: LENGTH_LIMITED_TEXT_SCHEMA,
  /**
   * If the resources are blocked because a node's state is unknown, this is that node. Otherwise
   * null.
   */
  unsureOf: v.optional(v.nullable(node), null),
  isDiskBusy: v.optional(v.literal(true)),
});
export interface BlockedUnit extends Infer<typeof BLOCKED> {}

/**
 * A message that carries the sender's report as a delta. The field `base` is the version of the
 * earlier report to which the delta applies. If `base` is 0, the message carries the full report.
 */
const REPORT = v.object({
  kind: v.literal("report"),
  base: WHOLE_NUMBER_SCHEMA,
  report: v.object({
    ...NODE_REPORT_SCHEMA.entries,
    /**
     * The node attributes that have changed since the earlier report to which this message applies.
     * A null value means that the attribute was deleted.
     */
    attributes: nameKeyedRecordSchema(v.nullable(LENGTH_LIMITED_TEXT_SCHEMA)),
    /**
     * The sender's fencing state, or null if it is the same as in the earlier report to which this
     * message applies. Null saves space, because the state is large and seldom changes.
     */
    fencing: v.nullable(NODE_REPORT_SCHEMA.entries.fencing),
  }),
  /** Resources that are no longer in the report. */
  gone: v.array(brandedNameSchema<ResourceId>()),
  /** The sender's complete runtime settings. Empty if no setting has changed. */
  settings: SETTINGS_SCHEMA,
  /**
   * The resources, groups and clones that are blocked, each with the reason. Only the DC fills in
   * this list.
   */
  blocked: v.array(BLOCKED),
  /** The nodes that await fencing, if the sender is the DC. */
  pending: v.array(PENDING_FENCING_SCHEMA),
});
export interface ReportMessage extends Infer<typeof REPORT> {}
export type NodeReportDelta = ReportMessage["report"];

const ORDER = v.object({
  serial: WHOLE_NUMBER_SCHEMA,
  /** The resource ID, with the suffix `:N` for an instance of a globally unique clone. */
  resource: brandedNameSchema<ResourceId>(),
  action: DISPATCHED_ACTION_NAME_SCHEMA,
  /**
   * Extra values for the OCF agent, which receives each as the variable `OCF_RESKEY_CRM_meta_NAME`.
   * Usually there are none. For a clone notification, they list all affected resources and nodes.
   */
  meta: nameKeyedRecordSchema(v.pipe(v.string(), v.maxLength(MAX_RESOURCE_INSTANCES * 100))),
  purpose: v.optional(v.picklist(STOP_PURPOSES)),
});
export interface DispatchedAction extends Infer<typeof ORDER> {}

/**
 * The DC's request to a node to run resource actions. It is valid only for one generation of that
 * node's daemon. The DC resends each action until the node's report acknowledges it.
 */
const INSTRUCT = v.object({
  kind: v.literal("instruct"),
  epoch: EPOCH_SCHEMA,
  orders: v.array(ORDER),
});
export interface ActionDispatchMessage extends Infer<typeof INSTRUCT> {}

/**
 * A message in which the DC tells a node to call fence devices. The DC resends each request until
 * the node acknowledges it in a report.
 */
const FENCE = v.object({
  kind: v.literal("fence"),
  epoch: EPOCH_SCHEMA,
  orders: v.array(FENCE_ORDER_SCHEMA),
});
export interface FenceRequestMessage extends Infer<typeof FENCE> {}

const ATTRIBUTE_WRITE = v.object({
  /**
   * The sequence number of this attribute write. It increases with each write during one run of the
   * sender's daemon.
   */
  serial: WHOLE_NUMBER_SCHEMA,
  name: LENGTH_LIMITED_NAME_SCHEMA,
  /** The attribute's new value, or null to delete the attribute. */
  value: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** The attribute's new dampening delay in milliseconds. Absent if unchanged. */
  delay: v.optional(WHOLE_NUMBER_SCHEMA),
});
export interface TransientAttributeWrite extends Infer<typeof ATTRIBUTE_WRITE> {}

/**
 * A request to set transient attributes on the receiving node, which an agent on the sending node
 * has made. It is valid only for one generation of the receiver's daemon. The sender resends it
 * until the receiver confirms the writes in the field `written` of its report.
 */
const WRITE = v.object({
  kind: v.literal("write"),
  attributes: v.pipe(v.array(ATTRIBUTE_WRITE), v.maxLength(2 * MAX_TRANSIENT_ATTRIBUTES)),
});

/**
 * The maximum number of lost datagrams that one retransmission request lists, so that the request
 * fits into one datagram.
 */
export const MAX_DATAGRAMS_PER_RESEND_REQUEST = 100;

/**
 * Requests the receiver's full report, or the retransmission of lost fragments of a report or
 * heartbeat.
 */
const WANT = v.object({
  kind: v.literal("want"),
  /** The sequence numbers of the lost datagrams. If empty, the full report is requested. */
  lost: v.optional(
    v.pipe(v.array(WHOLE_NUMBER_SCHEMA), v.maxLength(MAX_DATAGRAMS_PER_RESEND_REQUEST)),
    [],
  ),
  /**
   * If true, the receiver should send a heartbeat at once instead of its report. Older hb versions
   * ignore this field and send the report.
   */
  heartbeat: v.optional(v.boolean()),
  /**
   * The highest sequence number that the requester has received, for each node that it sends this
   * request to. The receiver uses it to detect that its full report is already in transit. Older hb
   * versions omit this field.
   */
  received: v.optional(nameKeyedRecordSchema(WHOLE_NUMBER_SCHEMA)),
});

export interface PeerRetransmitRequest extends Infer<typeof WANT> {}

/** The schema of all message kinds. `tests/golden/schema` holds a snapshot of it. */
export const MESSAGE_SCHEMA = v.variant("kind", [
  HEARTBEAT,
  SHORT_HEARTBEAT,
  REPORT,
  WANT,
  INSTRUCT,
  FENCE,
  WRITE,
  GET_EVENTS_SCHEMA,
  EVENT_CHUNK_SCHEMA,
]);
export type WireMessage = Infer<typeof MESSAGE_SCHEMA>;
/** A message as the engine sees it, with short heartbeats already expanded. */
export type DecodedPeerMessage = Exclude<WireMessage, AbbreviatedHeartbeatMessage>;
