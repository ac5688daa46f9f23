/**
 * Lets tests decode any datagram on the simulated network. Unlike a node, it checks neither the
 * recipient nor whether the datagram is a replay.
 */
import type { ClusterKeys, NodeName } from "../../../src/model/mod.ts";
import {
  expandShortHeartbeat,
  type ShortHeartbeatBaseline,
} from "../../../src/engine/wire/short_heartbeat.ts";
import {
  type DecodedPeerMessage,
  decodeMessage,
  PROTOCOL_LEVELS,
  verifyAndParseDatagram,
} from "../../../src/engine/wire/mod.ts";
import { unwrapRelayedDatagram } from "../../../src/engine/wire/relayed.ts";
import { TEST_KEYS } from "./cluster.ts";

export interface SniffedMessage {
  readonly from: NodeName;
  /**
   * The decoded message, or null if it cannot be decoded yet. Either some fragments are missing, or
   * it is a short heartbeat that refers to an earlier heartbeat that was not captured.
   */
  readonly message: DecodedPeerMessage | null;
}

export class MessageSniffer {
  readonly #parts = new Map<string, Uint8Array[]>();
  /**
   * The full heartbeats captured so far, by sender, generation and first sequence number. A short
   * heartbeat refers to an earlier full one, and cannot be decoded without it.
   */
  readonly #fullHeartbeats = new Map<string, ShortHeartbeatBaseline>();

  constructor(private readonly keys: ClusterKeys = TEST_KEYS) {}

  /** Decodes a datagram. Returns null if it is not a valid message of a node. */
  read(datagram: Uint8Array): SniffedMessage | null {
    const opened = verifyAndParseDatagram(
      unwrapRelayedDatagram(datagram).datagram,
      "test",
      this.keys,
    );
    if (!opened.ok) return null;
    const { from, generation, seq, part, parts, body } = opened.value;
    const sender = `${from} ${generation}`;
    const id = `${sender} ${seq - part}`;
    const have = this.#parts.get(id) ?? [];
    have[part] = body;
    this.#parts.set(id, have);
    if (Object.keys(have).length < parts) return { from, message: null };
    const decoded = decodeMessage(
      Uint8Array.from(have.flatMap((one) => [...one])),
      PROTOCOL_LEVELS,
    );
    if (!decoded.ok) return null;
    const { at, message } = decoded.value;
    if (message.kind === "beat") {
      const whole = this.#fullHeartbeats.get(`${sender} ${message.as}`);
      return { from, message: whole === undefined ? null : expandShortHeartbeat(message, whole) };
    }
    if (message.kind === "keepalive") {
      this.#fullHeartbeats.set(id, { seq: seq - part, at, keepalive: message });
    }
    return { from, message };
  }
}
