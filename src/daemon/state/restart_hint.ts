/**
 * The restart hint is a file in /run. It lets a restarted daemon send a heartbeat before it reads
 * any other file (`core/early_heartbeat.ts`).
 *
 * The file contains no secret. The daemon deletes it after reading it, so that no two daemons send
 * the same heartbeat. A damaged file, or one from another hb version, is ignored. That only delays
 * the first heartbeat.
 */
import * as v from "valibot";
import {
  brandedNameSchema,
  GENERATION_SCHEMA,
  type Infer,
  LENGTH_LIMITED_NAME_SCHEMA,
  LINK_CONFIG_SCHEMA,
  type NodeName,
} from "../../model/mod.ts";
import { replaceFileWithoutFsync } from "../../host/file/durable_file.ts";
import { FILE_FINGERPRINT_SCHEMA } from "../../host/file/stat.ts";
import { readTextSync } from "../../host/file/text_file.ts";

const RESTART_HINT_SCHEMA = v.object({
  /**
   * The hb version that wrote this file. Other versions ignore the file, because they may interpret
   * the configuration differently.
   */
  version: v.string(),
  /**
   * The generation number that the daemon will use after its restart. It is already reserved in the
   * state directory.
   */
  generation: GENERATION_SCHEMA,
  /** The generation of the daemon that wrote this file. */
  succeeds: GENERATION_SCHEMA,
  cluster: LENGTH_LIMITED_NAME_SCHEMA,
  self: brandedNameSchema<NodeName>(),
  configDigest: LENGTH_LIMITED_NAME_SCHEMA,
  links: v.array(LINK_CONFIG_SCHEMA),
  encrypt: v.optional(v.boolean(), false),
  /**
   * The file metadata of cluster.toml and of the keys file. After a restart, the daemon uses it to
   * detect whether either file has changed.
   */
  config: FILE_FINGERPRINT_SCHEMA,
  keys: FILE_FINGERPRINT_SCHEMA,
});
export interface EarlyHeartbeatData extends Infer<typeof RESTART_HINT_SCHEMA> {}

/**
 * Saves in /run the data with which the next daemon can send its first heartbeat immediately. A
 * failure is ignored.
 */
export function writeEarlyHeartbeatData(directory: string, hint: EarlyHeartbeatData): void {
  try {
    replaceFileWithoutFsync(pathIn(directory), `${JSON.stringify(hint)}\n`, 0o600);
  } catch {
    // Without this file, the next daemon merely sends its first heartbeat a little later.
  }
}

/**
 * Reads and deletes the restart hint, a file that lets a restarted daemon send its first heartbeat
 * immediately. Returns null if the file is missing, is invalid, comes from another hb version or
 * cannot be deleted.
 */
export function readAndDeleteEarlyHeartbeatData(
  directory: string,
  version: string,
): EarlyHeartbeatData | null {
  const path = pathIn(directory);
  const text = readTextSync(path);
  if (!text.ok) return null;
  try {
    Deno.removeSync(path);
    const read = v.safeParse(RESTART_HINT_SCHEMA, JSON.parse(text.value));
    return read.success && read.output.version === version ? read.output : null;
  } catch {
    return null;
  }
}

const pathIn = (directory: string): string => `${directory}/next-life`;
