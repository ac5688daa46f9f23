/**
 * An empty file whose presence states that the node entries in state.json are up to date.
 *
 * An outdated entry could spare a running node from fencing (docs/internals/safety.md, "Node entries"). A full
 * disk prevents its correction, but not the removal of this file.
 */
import type { SavedState } from "../../engine/node/mod.ts";
import { syncDirectory, writeDurably } from "../../host/file/durable_file.ts";
import { statOf } from "../../host/file/stat.ts";

const NAME = "entries-valid";

export class EntriesMarker {
  /** Null until this process has created or removed the file. */
  #exists: boolean | null = null;

  constructor(private readonly directory: string) {}

  get mayExist(): boolean {
    return this.#exists !== false;
  }

  /** Removes the node entries from a state that was read without the marker. */
  screen(state: SavedState | null): SavedState | null {
    const isValid = state?.nodes === undefined || statOf(`${this.directory}/${NAME}`) !== null;
    return isValid ? state : { ...state, nodes: {} };
  }

  /** Call this after the state was saved. Returns the problem, or null. */
  async create({ nodes = {} }: SavedState): Promise<string | null> {
    if (this.#exists || Object.keys(nodes).length === 0) return null;
    this.#exists = null;
    try {
      await writeDurably(this.directory, NAME, "");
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
