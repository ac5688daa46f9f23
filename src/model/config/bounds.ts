/**
 * The largest cluster, and the longest values in it. Larger ones are refused where they come in, so that a
 * node's messages always fit into their datagrams.
 */

/** Nodes of one cluster. */
export const MAX_NODES = 64;

/** Resources, with each instance of a clone: every node reports on every one of them. */
export const MAX_INSTANCES = 10_000;

/** A configuration with more resources gets a warning; see docs/reference/limitations.md. */
export const TESTED_INSTANCES = 2000;

/** Characters of the name of an attribute or setting; receivers refuse longer ones. */
export const MAX_NAME = 255;

/** Characters of a value or sentence; receivers refuse longer ones. */
export const MAX_TEXT = 4096;

/** Transient attributes of one node. */
export const MAX_ATTRIBUTES = 500;

/** All transient attributes of one node, in bytes on the wire; a report carries them to all nodes. */
export const ATTRIBUTE_BYTES = 64 * 1024;

/** All permanent attributes and properties, in bytes on the wire; they are sent as a whole. */
export const FACT_BYTES = 64 * 1024;

/** All settings together, in bytes on the wire. After a division there may be those of both halves. */
export const SETTINGS_BYTES = 4 * 1024 * 1024;

/** The body of an HTTP request: a cluster.toml of 64 KiB, and the other fields of a change. */
export const REQUEST_BYTES = 66 * 1024;

/** Characters of a reason that other nodes are told. The log of the node that found it has the whole text. */
export const MAX_REASON = 1000;

/**
 * Bounds of counters that only rise. A file with more than `MOST_SAVED_…` is damaged, and a message with more
 * than `MOST_…` is refused. A thousand steps a second take millennia from the one to the other, so no honest
 * node ever reaches a number without a successor.
 */
export const MAX_SAVED_EPOCH = 2 ** 40;
export const MAX_EPOCH = 2 ** 48;

/** Stamps of settings: seconds since 1970, or one more than the highest. 2^40 seconds are 34,000 years. */
export const MAX_SAVED_STAMP = 2 ** 40;
export const MAX_STAMP = 2 ** 48;

/**
 * Generations are milliseconds since 1970: this is the year 10889, and Linux's clock ends in 2262. A saved
 * generation must be smaller, for the next life needs a greater one.
 */
export const MAX_GENERATION = 2 ** 48;

/** The beginning of a text, with `…` where there was more. */
export const clip = (text: string, longest: number): string =>
  text.length <= longest ? text : `${text.slice(0, longest - 1)}…`;

/** The bytes that a value takes in a message: as JSON, in UTF-8. */
export const jsonBytes = (value: unknown): number => ENCODER.encode(JSON.stringify(value)).length;

const ENCODER = new TextEncoder();
