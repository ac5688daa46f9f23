/**
 * Generates the keys file for each round of a key rotation. A node signs with the first key in the
 * file, and accepts messages signed with any of the keys.
 *
 *     round 0    round 1      round 2      round 3
 *     old        old          new # mark   new
 *                new # mark   old
 *
 * Rounds 1 and 2 contain the same two keys. A comment (`# mark` above) identifies the new key, so
 * that hb can tell these rounds apart.
 *
 * Nodes that are at most one round apart accept each other's signatures, even after a restart.
 */
import { formatClusterKeyLine, formatKeysFile, parseKeysFile } from "../../config/mod.ts";
import { type ClusterKey, type ClusterKeys, splitKeysFileIntoLines } from "../../model/mod.ts";

const MARK = "# new key; run hb key rotate to finish the rotation";

export const FINAL_KEY_ROTATION_ROUND = 3;

/** Returns the key that a keys file marks as the new key of an unfinished rotation, if any. */
export const newKeyOfUnfinishedRotation = (text: string): ClusterKey | undefined =>
  parseKeysFile(splitKeysFileIntoLines(text).find((line) => line.endsWith(MARK)) ?? "", "").keys
    ?.[0];

/**
 * Returns how far a keys file has progressed in a key rotation, as a round from 0 (not begun) to 3
 * (finished). The position of the new key in the file determines the round.
 */
export function keyRotationRoundOfKeysFile(keys: ClusterKeys, newKey: ClusterKey): number {
  const index = keys.map(formatClusterKeyLine).indexOf(formatClusterKeyLine(newKey));
  if (index < 0) return 0;
  if (index > 0) return 1;
  return keys.length > 1 ? 2 : FINAL_KEY_ROTATION_ROUND;
}

/**
 * Returns the text that a node's keys file has after the given round of a key rotation. The node
 * must not have reached a later round.
 */
export function keysFileAfterRound(round: number, keys: ClusterKeys, newKey: ClusterKey): string {
  if (round === FINAL_KEY_ROTATION_ROUND) return formatKeysFile([newKey]);
  const line = formatClusterKeyLine(newKey);
  const old = keys.filter((key) => formatClusterKeyLine(key) !== line);
  const [first = newKey, ...others] = round === 1 ? [...old, newKey] : [newKey, ...old];
  return formatKeysFile([first, ...others]).replace(line, `${line} ${MARK}`);
}

/**
 * Returns the round at which to resume an interrupted key rotation. `rounds` lists the round that
 * each node's keys file has reached.
 *
 * Normally the highest of these rounds is repeated, because a node may have written its file
 * without reloading it. If the slowest node is more than one round behind, the rotation resumes
 * with that node's next round.
 */
export const keyRotationRoundToResume = (rounds: readonly number[]): number =>
  Math.max(1, Math.min(Math.min(...rounds) + 1, Math.max(...rounds)));
