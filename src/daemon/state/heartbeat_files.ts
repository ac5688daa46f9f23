/**
 * Reads the authkeys file and picks the next generation number, which hb needs to join a Heartbeat
 * 3 cluster.
 */
import { parseAuthkeys, type ParsedAuthkeysFile } from "../../interop/heartbeat3/protocol/mod.ts";
import type { Heartbeat3CompatConfig, WallTime } from "../../model/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { writeFileDurably } from "../../host/file/durable_file.ts";
import { readText } from "../../host/file/text_file.ts";

export interface Heartbeat3Identity {
  readonly authkeys: ParsedAuthkeysFile;
  /**
   * The generation in Heartbeat 3 messages. It rises with each start, and is at least the time in
   * seconds since 1970.
   */
  readonly heartbeatGeneration: number;
}

/**
 * Heartbeat's state directory. hb also uses the generation counter in it, so that the number keeps
 * increasing when a node switches between Heartbeat and hb.
 */
const HEARTBEAT = "/var/lib/heartbeat";
const GENERATION = "hb_generation";

/**
 * Reads Heartbeat's authkeys file, and increments and saves Heartbeat's generation counter. `state`
 * is hb's state directory.
 */
export async function loadHeartbeat3Identity(
  { authkeys: path }: Heartbeat3CompatConfig,
  state: string,
  wall: WallTime,
): Promise<Result<Heartbeat3Identity, string>> {
  const text = await readText(path);
  const authkeys = text.ok ? parseAuthkeys(text.value) : text;
  if (!authkeys.ok) return refuse(`Cannot use authkeys ${path}: ${authkeys.problem}`);
  const directories = [state, HEARTBEAT];
  const last = await Promise.all(directories.map(readGeneration));
  const heartbeatGeneration = Math.max(Math.floor(wall / 1000), ...last.map((one) => one + 1));
  // A failure to save the generation number is harmless. The number is never lower than the Unix
  // time in seconds, so the next start gets a higher number anyway.
  await Promise.all(
    directories.map((directory) =>
      writeFileDurably(directory, GENERATION, `${heartbeatGeneration}\n`).catch(() => {})
    ),
  );
  return ok({ authkeys: authkeys.value, heartbeatGeneration });
}

async function readGeneration(directory: string): Promise<number> {
  const text = await readText(`${directory}/${GENERATION}`);
  return text.ok && /^\s*\d{1,12}\s*$/.test(text.value) ? Number(text.value) : 0;
}
