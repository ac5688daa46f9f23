/**
 * Manages the empty file `entries-valid`. It exists only while the node entries in state.json are
 * up to date. A node entry records that a node is known to be down, for example because it shut
 * down cleanly or was fenced.
 *
 * An outdated entry could make hb skip the fencing of a running node (src/engine/safety.md,
 * "Node entries"). hb uses a separate file because it can remove a file even if the disk has no
 * room for the state.
 */
import type { SavedState } from "../../engine/node/mod.ts";
import { syncDirectory, writeFileDurably } from "../../host/file/durable_file.ts";
import { statOrNull } from "../../host/file/stat.ts";

const NAME = "entries-valid";

export class DownNodeRecordsValidityFile {
  /**
   * Whether the file `entries-valid` exists, or null if that is unknown. It is known once this
   * process has created or removed the file.
   */
  #exists: boolean | null = null;

  constructor(private readonly directory: string) {}

  get mayExist(): boolean {
    return this.#exists !== false;
  }

  /**
   * Removes possibly outdated records from the saved state: those that show which nodes were shut
   * down or fenced. The records are kept only if the file `entries-valid` exists.
   */
  screen(state: SavedState | null): SavedState | null {
    const isValid = state?.nodes === undefined || statOrNull(`${this.directory}/${NAME}`) !== null;
    return isValid ? state : { ...state, nodes: {} };
  }

  /**
   * Creates the file `entries-valid`, which confirms that the saved records of shut-down and fenced
   * peers are up to date. Call it after saving the state. Returns an error message, or null on
   * success.
   */
  async create({ nodes = {} }: SavedState): Promise<string | null> {
    if (this.#exists || Object.keys(nodes).length === 0) return null;
    this.#exists = null;
    try {
      // A full disk may have no room even for an empty file.
      await Deno.stat(`${this.directory}/${NAME}`)
        .catch(() => writeFileDurably(this.directory, NAME, ""));
      this.#exists = true;
      return null;
    } catch (error) {
      return `Cannot write ${this.directory}/${NAME}: ${(error as Error).message}`;
    }
  }

  async remove(): Promise<void> {
    if (this.#exists === false) return;
    try {
      await Deno.remove(`${this.directory}/${NAME}`);
      await syncDirectory(this.directory);
      this.#exists = false;
    } catch (error) {
      this.#exists = error instanceof Deno.errors.NotFound ? false : null;
    }
  }
}
