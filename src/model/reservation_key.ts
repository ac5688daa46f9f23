/** The keys of SCSI persistent reservations. */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";

/**
 * Computes a node's SCSI reservation key, so that fence_scsi need not query Corosync for it. The
 * formula must never change. After a change, fence_scsi would not find the key that a peer
 * registered earlier, and would wrongly consider that peer fenced.
 */
export const reservationKey = (cluster: string, node: string): string =>
  `1${bytesToHex(sha256(utf8ToBytes(`${cluster}\n${node}`))).slice(0, 15)}`;
