/**
 * The language of the nodes: messages, their signed datagrams, and what is thrown away and why.
 *
 *     out:  Message ─► news? ─► JSON in a level that all read ─► parts for an MTU of 1280 ────► signed datagrams
 *           message    beat     addressed_message, levels        message_codec                  envelope
 *
 *     in:   datagram ─► signature ─► life believed? ─► new? ─────────► all parts? ─► JSON ─► Received
 *           relayed     envelope     message_codec     replay_window   assembler     addressed_message
 *
 * A datagram that is refused on this way is `Junk`, and is counted by its kind. Any other one of a life that
 * is believed is a sign of life, though its message may not be understood.
 *
 * Invariants:
 * - Nothing that comes in throws.
 * - Nothing unsigned or seen before is acted on, nor what is for another life than this one.
 * - Of a life that has not answered this one nothing is believed.
 * - A copy that came another way only shows that the way works.
 *
 * Messages are JSON, because they are few, and a person with a packet capture can read them.
 */
export type { Envelope, Junk } from "./envelope.ts";
export {
  bodyCapacity,
  DATAGRAM_LIMIT,
  openEnvelope,
  PACKET_LIMIT,
  sealEnvelope,
} from "./envelope.ts";
export {
  type AddressedMessage,
  decodeMessage,
  encodeMessage,
  type Refused,
} from "./addressed_message.ts";
export { saysTheSame } from "./beat.ts";
export { haveCommon, LEVELS } from "./levels.ts";
export type * from "./message.ts";
export { MessageCodec, type Received } from "./message_codec.ts";
export { handOn } from "./relayed.ts";
export { ReplayWindow } from "./replay_window.ts";
