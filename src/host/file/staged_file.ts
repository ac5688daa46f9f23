/**
 * Replaces a file that administrators also edit. The file keeps its owner and mode. If the path is
 * a symbolic link, the link stays and its target is replaced.
 */
import { syncDirectory, writeFileDurably } from "./durable_file.ts";

const STAGED = ".staged";

/** A two-phase file replacement. All methods except `discard` throw the file system's errors. */
export class TwoPhaseFileReplacement {
  constructor(private readonly path: string) {}

  /**
   * Writes the text durably to FILE.staged, with the file's owner and mode, so that `commit` only
   * has to rename it.
   */
  async stage(text: string): Promise<void> {
    const real = await Deno.realPath(this.path);
    if (await Deno.readTextFile(real + STAGED).catch(() => null) !== text) {
      await writeBeside(real, STAGED, text);
    }
    const { mode, uid, gid } = await Deno.stat(real);
    await Deno.chown(real + STAGED, uid, gid);
    // The chmod of the original file changes nothing. Its purpose is to fail early if that file is
    // immutable or on a read-only mount.
    for (const file of [real, real + STAGED]) await Deno.chmod(file, permissionsOf(mode));
  }

  /** Writes `text` to a backup file, whose name is the file's name plus `suffix`. */
  async backUp(suffix: string, text: string): Promise<void> {
    await writeBeside(await Deno.realPath(this.path), suffix, text);
  }

  /** Renames FILE.staged over the file. */
  async commit(): Promise<void> {
    const real = await Deno.realPath(this.path);
    await Deno.rename(real + STAGED, real);
    await syncDirectory(split(real).directory);
  }

  async discard(): Promise<void> {
    const real = await Deno.realPath(this.path).catch(() => this.path);
    for (const suffix of [STAGED, `${STAGED}.new`]) {
      await Deno.remove(real + suffix).catch(() => {});
    }
  }
}

const permissionsOf = (mode: number | null): number => (mode ?? 0o600) % 0o10000;

function split(path: string): { readonly directory: string; readonly name: string } {
  const at = path.lastIndexOf("/");
  return { directory: path.slice(0, at) || "/", name: path.slice(at + 1) };
}

async function writeBeside(real: string, suffix: string, text: string): Promise<void> {
  const { mode, uid, gid } = await Deno.stat(real);
  const { directory, name } = split(real);
  await writeFileDurably(directory, name + suffix, text, permissionsOf(mode));
  await Deno.chown(real + suffix, uid, gid);
}
