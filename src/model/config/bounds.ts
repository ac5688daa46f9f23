/**
 * Size limits for a cluster's configuration and state. hb rejects larger input when it is
 * submitted, so that messages between nodes always fit into their datagrams.
 */

/** The maximum number of nodes in a cluster. */
export const MAX_NODES = 64;

/**
 * The maximum number of resources, counting each clone instance. Every node reports on all of them.
 */
export const MAX_RESOURCE_INSTANCES = 10_000;

/**
 * The largest number of resource instances that hb is tested with. A configuration with more gets a
 * warning; see docs/reference/limitations.md.
 */
export const MAX_TESTED_RESOURCE_INSTANCES = 2000;

/** The maximum length of an attribute's or setting's name. Receivers reject longer ones. */
export const MAX_NAME_LENGTH = 255;

/**
 * The maximum length of a text that nodes exchange: the value of an attribute or runtime setting,
 * or an error message. Receivers reject longer texts.
 */
export const MAX_VALUE_OR_MESSAGE_LENGTH = 4096;

/** The maximum number of transient attributes per node. */
export const MAX_TRANSIENT_ATTRIBUTES = 500;

/**
 * The maximum encoded size of a node's transient attributes, which its report carries to all nodes.
 */
export const MAX_TRANSIENT_ATTRIBUTE_BYTES = 64 * 1024;

/**
 * The maximum encoded size of all permanent attributes and properties, which are always sent
 * together.
 */
export const MAX_PERMANENT_ATTRIBUTE_BYTES = 64 * 1024;

/**
 * The maximum encoded size of all runtime settings. It is large enough to hold the merged settings
 * of both sides after a network partition.
 */
export const MAX_SETTINGS_BYTES = 4 * 1024 * 1024;

/**
 * The maximum size of an HTTP request body. It allows 64 KiB for a cluster.toml and 2 KiB for the
 * request's other fields.
 */
export const MAX_HTTP_REQUEST_BODY_BYTES = 66 * 1024;

/**
 * The maximum length of an error message or explanation that is sent to other nodes. The
 * originating node logs the full text.
 */
export const MAX_SENT_EXPLANATION_LENGTH = 1000;

/**
 * The upper limits of the epoch counter. A state file with a value above `MAX_SAVED_EPOCH` is
 * corrupt. A message with a value above `MAX_EPOCH` is rejected. A counter that starts from a valid
 * saved value never reaches `MAX_EPOCH`: at 1,000 increments per second, that would take millennia.
 */
export const MAX_SAVED_EPOCH = 2 ** 40;
export const MAX_EPOCH = 2 ** 48;

/**
 * The upper limits of a logical timestamp, which orders the writes to a replicated value such as a
 * runtime setting. The first limit applies to timestamps on disk, and the second to those in
 * messages.
 *
 * A new timestamp is normally the time in seconds since 1970, but it always exceeds the highest
 * known timestamp. 2^40 seconds are about 34,000 years.
 */
export const MAX_SAVED_LOGICAL_TIMESTAMP = 2 ** 40;
export const MAX_LOGICAL_TIMESTAMP = 2 ** 48;

/**
 * The upper limit of a generation number. Generations are milliseconds since 1970, so the limit
 * corresponds to the year 10889. A generation on disk must be strictly below the limit, because the
 * next daemon needs a higher number.
 */
export const MAX_GENERATION = 2 ** 48;

/** Truncates text to `maxLength` characters, ending with `…` if it was longer. */
export const truncateWithEllipsis = (text: string, maxLength: number): string =>
  text.length <= maxLength ? text : `${text.slice(0, maxLength - 1)}…`;

/** Returns the size of a value in bytes, when it is encoded as UTF-8 JSON for a message. */
export const jsonByteLength = (value: unknown): number =>
  ENCODER.encode(JSON.stringify(value)).length;

const ENCODER = new TextEncoder();
