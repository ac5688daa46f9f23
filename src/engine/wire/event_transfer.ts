/**
 * The messages with which a node fetches a peer's recent events for an administrator. The engine
 * only forwards these messages, and bases no decision on them. They are always encrypted, because
 * events contain user names and configuration changes. They are never sent on a serial link.
 */
import * as v from "valibot";
import {
  type Infer,
  WALL_CLOCK_TIMESTAMP_SCHEMA,
  WHOLE_NUMBER_SCHEMA,
  wholeNumberSchemaUpTo,
} from "../../model/mod.ts";

/**
 * The length, in characters, of one chunk of a peer's event history. A chunk fits into one datagram
 * unless the cluster and node names are very long.
 */
export const EVENT_CHUNK_LENGTH = 880;
/** The maximum length, in characters, of the event history that one peer transfers. */
const MAX_EVENT_TRANSFER = 512 * 1024;

export const GET_EVENTS_SCHEMA = v.object({
  kind: v.literal("getEvents"),
  /**
   * The ID of this transfer of event history. The peer serves all chunks with the same ID from one
   * copy of its history.
   */
  id: WHOLE_NUMBER_SCHEMA,
  /** How many bytes of the most recent event history are requested. */
  bytes: WHOLE_NUMBER_SCHEMA,
  offset: wholeNumberSchemaUpTo(MAX_EVENT_TRANSFER),
});
export interface GetEventsRequest extends Infer<typeof GET_EVENTS_SCHEMA> {}

export const EVENT_CHUNK_SCHEMA = v.object({
  kind: v.literal("events"),
  id: WHOLE_NUMBER_SCHEMA,
  offset: wholeNumberSchemaUpTo(MAX_EVENT_TRANSFER),
  /**
   * One chunk of the event history, which is compressed with deflate and then encoded in base64. An
   * empty chunk marks the end.
   */
  data: v.pipe(v.string(), v.maxLength(EVENT_CHUNK_LENGTH)),
  /** True if the sender has older events that this transfer omits. */
  truncated: v.boolean(),
  /** The sender's wall clock, from which the receiver estimates the clock offset. */
  wall: WALL_CLOCK_TIMESTAMP_SCHEMA,
});
export interface EventChunk extends Infer<typeof EVENT_CHUNK_SCHEMA> {}

export type EventHistoryMessage = GetEventsRequest | EventChunk;

export const isEventHistoryMessageKind = (
  kind: string | undefined,
): kind is EventHistoryMessage["kind"] => kind === "getEvents" || kind === "events";
