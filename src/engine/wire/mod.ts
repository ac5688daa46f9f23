/**
 * The wire protocol: messages, signed datagrams, fragmentation and replay protection.
 *
 * To send a message (`message.ts`), `MessageCodec`:
 * 1. abbreviates it if it is an unchanged heartbeat (`short_heartbeat.ts`);
 * 2. encodes it as JSON at a level that all peers read (`addressed_message.ts`, `levels.ts`);
 * 3. splits it into fragments that fit an MTU of 1280;
 * 4. signs each fragment (`envelope.ts`).
 *
 * To turn a datagram into a `ReceivedDatagram`, it:
 * 1. removes the relay header, if there is one (`relayed.ts`);
 * 2. verifies the signature (`envelope.ts`);
 * 3. checks the sender's generation and rejects replays (`replay_window.ts`);
 * 4. reassembles the fragments (`assembler.ts`) and decodes the message (`addressed_message.ts`).
 *
 * A level is a version of this protocol. A sender is *verified* once its current daemon has proved
 * that its messages are not replays. Rejected datagrams are counted by `DatagramRejectionReason`.
 * Any other message from a verified sender proves that the sender is alive, even if this version of
 * hb cannot decode it.
 *
 * Invariants
 * - No input causes an exception.
 * - A node ignores messages that are unsigned, replayed or addressed to another generation.
 * - A message from an unverified sender cannot grant a lease or request a resource action.
 * - A duplicate that arrives on another link only shows that the link works.
 *
 * Messages are JSON because the traffic is low and packet captures stay readable.
 * `src/protocol-versions.md` has the rules for changing them.
 */
export type { DatagramEnvelope, DatagramRejectionReason } from "./envelope.ts";
export {
  datagramBodyCapacity,
  encodeAndSignDatagram,
  MAX_DATAGRAM_BYTES,
  MAX_PACKET_BYTES,
  verifyAndParseDatagram,
} from "./envelope.ts";
export {
  type AddressedMessage,
  decodeMessage,
  encodeMessage,
  type MessageDecodeError,
} from "./addressed_message.ts";
export { equalsIgnoringHeartbeatCounters } from "./short_heartbeat.ts";
export {
  EVENT_CHUNK_LENGTH,
  type EventChunk,
  type EventHistoryMessage,
  type GetEventsRequest,
  isEventHistoryMessageKind,
} from "./event_transfer.ts";
export { haveCommonProtocolLevel, PROTOCOL_LEVELS } from "./levels.ts";
export type * from "./message.ts";
export { MessageCodec, type ReceivedDatagram } from "./message_codec.ts";
export { wrapForRelay } from "./relayed.ts";
export { ReplayWindow } from "./replay_window.ts";
