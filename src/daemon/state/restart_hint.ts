/**
 * The file that a daemon leaves to its next life in this boot, beside the control socket, on /run. With it
 * the next life can say its first word before it has read anything else (`first_word.ts`).
 *
 * It holds no secret. A life that takes it removes it, so that no two lives say the same word. A damaged
 * file, or one of another version of hb, is as good as none: the first word waits then.
 */
import * as v from "valibot";
import { GENERATION, LINK_CONFIG, NAME, named, type NodeName, type Read } from "../../model/mod.ts";
import { replaceSync } from "../../host/file/durable_file.ts";
import { FILE_MARK } from "../../host/file/stat.ts";
import { readTextSync } from "../../host/file/text_file.ts";

const NEXT_LIFE = v.object({
  /** Of hb; another version may understand the files in another way. */
  version: v.string(),
  /** The next life's number, which the state directory keeps free for it. */
  generation: GENERATION,
  /** The life that leaves this. */
  succeeds: GENERATION,
  cluster: NAME,
  self: named<NodeName>(),
  configDigest: NAME,
  links: v.array(LINK_CONFIG),
  encrypt: v.optional(v.boolean(), false),
  /** The files that all this is from. */
  config: FILE_MARK,
  keys: FILE_MARK,
});
export interface RestartHint extends Read<typeof NEXT_LIFE> {}

/** If it cannot be written the next life does without. */
export function leaveNextLife(directory: string, left: RestartHint): void {
  try {
    replaceSync(pathIn(directory), `${JSON.stringify(left)}\n`, 0o600);
  } catch {
    // The next life says its first word a little later.
  }
}

/** Null: there is none that this hb can use, or it cannot be taken away. */
export function takeNextLife(directory: string, version: string): RestartHint | null {
  const path = pathIn(directory);
  const text = readTextSync(path);
  if (!text.ok) return null;
  try {
    Deno.removeSync(path);
    const read = v.safeParse(NEXT_LIFE, JSON.parse(text.value));
    return read.success && read.output.version === version ? read.output : null;
  } catch {
    return null;
  }
}

const pathIn = (directory: string): string => `${directory}/next-life`;
