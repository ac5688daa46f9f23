/** Files that `hb install` writes. */
import { Buffer } from "node:buffer";
import { writeFileDurably } from "./durable_file.ts";

export interface FileToInstall {
  readonly path: string;
  /** Permission bits, e.g. 0o644. */
  readonly mode: number;
  /** The content, or null for a copy of the running executable. */
  readonly text: string | null;
}

/**
 * Whether a file to install is missing, already has the right content and mode (`same`), or differs
 * (`other`).
 */
export type FileOnDiskComparison = "absent" | "same" | "other";

export async function compareWithFileOnDisk(file: FileToInstall): Promise<FileOnDiskComparison> {
  try {
    const { size, mode } = await Deno.stat(file.path);
    const content = await contentOf(file);
    const isSame = size === content.length && (mode ?? 0) % 0o10000 === file.mode &&
      content.equals(await Deno.readFile(file.path));
    return isSame ? "same" : "other";
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return "absent";
    throw error;
  }
}

/**
 * Writes the file atomically, and creates missing directories. A running program keeps using its
 * old file.
 */
export async function installFileAtomically(file: FileToInstall): Promise<void> {
  const [, directory = "", name = ""] = /^(.*)\/([^/]*)$/.exec(file.path) ?? [];
  await Deno.mkdir(directory, { recursive: true, mode: 0o755 });
  await writeFileDurably(directory, name, await contentOf(file), file.mode);
}

async function contentOf({ text }: FileToInstall): Promise<Buffer> {
  return Buffer.from(text ?? await Deno.readFile(Deno.execPath()));
}
