/**
 * The early heartbeat: a restarted daemon sends one heartbeat before it loads most of its code, its
 * configuration and its state.
 *
 * Peers declare a killed daemon dead after `deadtime`. A heartbeat needs little data, and the
 * previous daemon left that data in the file `next-life` in /run. The new daemon locks the state
 * directory, and checks the data against the lease file and the generation file.
 *
 * The heartbeat makes no commitment: it acknowledges no peer, follows no DC and has no report. The
 * daemon then continues with the same generation.
 *
 * Nothing is sent if anything has changed since that data was written:
 * - the state directory is locked, or another daemon has used it;
 * - the host rebooted, the previous daemon shut down cleanly, or a later one has started;
 * - hb's version, the node's name, the configuration or the keys differ.
 */
import { asNodeName, type ClusterKey, firstClusterKey, type Instant } from "../../model/mod.ts";
import { type FullHeartbeatMessage, MessageCodec, PROTOCOL_LEVELS } from "../../engine/wire/mod.ts";
import { bootId, bootNow } from "../../host/system/clock.ts";
import type { DaemonOptions, DaemonPaths } from "./paths.ts";
import { type FileFingerprint, fileFingerprintOf } from "../../host/file/stat.ts";
import { isGenerationReservedOnDisk, lockStateDirectory } from "../state/own_directory.ts";
import { hostname } from "../../host/facts/host.ts";
import { LeaseFile } from "../state/lease_file.ts";
import { LinkManager } from "../link/links.ts";
import { type EarlyHeartbeatData, readAndDeleteEarlyHeartbeatData } from "../state/restart_hint.ts";
import { readTextSync } from "../../host/file/text_file.ts";

/**
 * The state that a restarted daemon carries over from sending its first heartbeat into the rest of
 * its startup. It includes the generation, the open links and the lock on the state directory.
 */
export interface DaemonStateAfterEarlyHeartbeat {
  /**
   * This daemon's generation number. The previous daemon has already reserved it in the generation
   * file on disk.
   */
  readonly generation: number;
  /** When the daemon sent its first heartbeat, which has the sequence number 1. */
  readonly at: Instant;
  /** The open links. They buffer incoming datagrams until the daemon listens. */
  readonly links: LinkManager;
  /** Unlocks the state directory. */
  readonly unlock: () => void;
}

/**
 * Sends one heartbeat from the data that the previous daemon left in /run (the restart hint).
 * Returns null and sends nothing if that data is missing or out of date.
 */
export function sendEarlyHeartbeat(
  options: DaemonOptions,
  paths: DaemonPaths,
): DaemonStateAfterEarlyHeartbeat | null {
  const taken = claimEarlyHeartbeatData(options, paths);
  if (taken === null) return null;
  const { hint, key, unlock } = taken;
  const links = new LinkManager();
  links.configure(hint.links, hint.self);
  const at = bootNow();
  const { cluster, self, generation } = hint;
  // Use the oldest supported protocol version, because the peers' hb versions are not known yet.
  const release = { version: hint.version, ...PROTOCOL_LEVELS, highest: PROTOCOL_LEVELS.lowest };
  const codec = new MessageCodec(
    cluster,
    self,
    generation,
    [key],
    new Set(),
    release,
    hint.encrypt,
  );
  const datagrams = codec.write({ to: null, at: Math.round(at), message: keepaliveOf(hint) }) ?? [];
  for (const datagram of datagrams) links.send(datagram, null, "keepalive");
  return { generation, at, links, unlock };
}

/**
 * The data and the signing key that a restarted daemon needs for its first heartbeat. The previous
 * daemon left the data. The state directory stays locked until `unlock` is called, so no other
 * daemon can use the same data.
 */
export interface ClaimedEarlyHeartbeatData {
  readonly hint: EarlyHeartbeatData;
  readonly key: ClusterKey;
  readonly unlock: () => void;
}

/**
 * Loads the data that the previous daemon left in /run for this daemon's first heartbeat. Locks the
 * state directory first, and deletes the data after reading it. Returns null if locking fails, or
 * if the data is missing or out of date.
 */
export function claimEarlyHeartbeatData(
  options: DaemonOptions,
  paths: DaemonPaths,
): ClaimedEarlyHeartbeatData | null {
  const unlock = lockStateDirectory(paths.state);
  if (!unlock.ok) return null;
  const left = readAndDeleteEarlyHeartbeatData(paths.runtime, options.version);
  const key = left !== null && isHintCurrent(left, options, paths) ? keyIn(left.keys.path) : null;
  if (left !== null && key !== null) return { hint: left, key, unlock: unlock.value };
  unlock.value();
  return null;
}

function isHintCurrent(
  left: EarlyHeartbeatData,
  options: DaemonOptions,
  { state, runtime }: DaemonPaths,
): boolean {
  const lease = new LeaseFile(runtime, bootId()).read();
  return lease?.generation === left.succeeds &&
    isGenerationReservedOnDisk(state, left.generation) &&
    left.self === asNodeName(options.node ?? hostname()) &&
    left.config.path === options.config &&
    isSame(left.config) && isSame(left.keys);
}

const isSame = (mark: NonNullable<FileFingerprint>): boolean =>
  JSON.stringify(fileFingerprintOf(mark.path)) === JSON.stringify(mark);

function keyIn(path: string): ClusterKey | null {
  const text = readTextSync(path);
  return text.ok ? firstClusterKey(text.value) : null;
}

const keepaliveOf = (
  { configDigest, succeeds, version }: EarlyHeartbeatData,
): FullHeartbeatMessage => ({
  kind: "keepalive",
  phase: "starting",
  epoch: null,
  coordinator: null,
  highest: 0,
  leads: null,
  configDigest,
  report: 0,
  hears: [],
  listening: 0,
  succeeds,
  lent: null,
  // This first heartbeat omits the node's quorum settings (the `terms` field). Until the next
  // heartbeat, peers keep using the settings that they received from this node's previous daemon.
  terms: null,
  keys: null,
  isolated: false,
  release: { version, ...PROTOCOL_LEVELS },
});
