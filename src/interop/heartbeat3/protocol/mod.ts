/**
 * The wire protocol of Heartbeat 3.0.6 on UDP port 694. hb's own protocol is in `wire`.
 *
 * `HeartbeatReliableChannel.read` checks a datagram's framing and signature with
 * `decodeHeartbeat3Datagram`, drops duplicates, and delivers each message as a
 * `ReceivedHeartbeatMessage`. `HeartbeatReliableChannel.write` adds the sequence number, generation
 * and signature to an outgoing message.
 *
 * Invariants
 * - The module is pure: no clock, no I/O.
 * - A parsed message can be serialized again byte for byte.
 * - Any input gives a message or a reason for rejection, never an exception.
 * - No reply reveals the correct signature to the sender of a wrong one.
 *
 * Sources: captures of Heartbeat 3.0.6 (`tests/unit/interop/heartbeat3/protocol/captures`),
 * authkeys(5), ha.cf(5).
 */
export * from "./authentication.ts";
export { parseAuthkeys } from "./authkeys_file.ts";
export * from "./datagram.ts";
export {
  type HeartbeatDatagramReceiveResult,
  HeartbeatReliableChannel,
  type ReceivedHeartbeatMessage,
} from "./reliable_channel.ts";
export * from "./message.ts";
