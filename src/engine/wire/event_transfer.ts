/**
 * The messages by which a node fetches a peer's recent events for an administrator. The engine only
 * forwards them, so no decision depends on them. They are always encrypted, because events contain
 * user names and configuration changes, and they are never sent on a serial link.
 */
import * as v from "valibot";
import { type Infer, WALL_TIME, WHOLE_NUMBER, wholeNumberUpTo } from "../../model/mod.ts";

/**
 * The length of a chunk in characters. It fits into one datagram unless the cluster and node names
 * are very long.
 */
export const EVENT_CHUNK_LENGTH = 880;
/** The maximum length of a whole transfer, in characters. */
const MAX_EVENT_TRANSFER = 512 * 1024;

export const GET_EVENTS = v.object({
  kind: v.literal("getEvents"),
  /** Identifies the transfer. The peer serves all its chunks from one copy of the history. */
  id: WHOLE_NUMBER,
  /** The size of the most recent part of the history that is requested. */
  bytes: WHOLE_NUMBER,
  offset: wholeNumberUpTo(MAX_EVENT_TRANSFER),
});
export interface GetEvents extends Infer<typeof GET_EVENTS> {}

export const EVENT_CHUNK = v.object({
  kind: v.literal("events"),
  id: WHOLE_NUMBER,
  offset: wholeNumberUpTo(MAX_EVENT_TRANSFER),
  /** The chunks form the history's lines, deflated and in base64. The last chunk is empty. */
  data: v.pipe(v.string(), v.maxLength(EVENT_CHUNK_LENGTH)),
  /** True if the sender has earlier events. */
  truncated: v.boolean(),
  /** The sender's wall clock, from which the receiver estimates the clock offset. */
  wall: WALL_TIME,
});
export interface EventChunk extends Infer<typeof EVENT_CHUNK> {}

export type EventTransfer = GetEvents | EventChunk;

export const isEventTransfer = (kind: string | undefined): kind is EventTransfer["kind"] =>
  kind === "getEvents" || kind === "events";
