/** Saves this node's hashes whenever they equal a peer's. `SHARED_FILES_SCHEMA` gives the reason. */
import { basename, dirname } from "node:path";
import type { ComparedFiles } from "../../../engine/node/mod.ts";
import { writeFileDurably } from "../../../host/file/durable_file.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import { type Millis, type NodeName, sharedFilesPathOf } from "../../../model/mod.ts";

const INTERVAL: Millis = 2000;

/** Returns each online peer that can be compared, and true if it has the same files. */
export type CompareFiles = (files: ComparedFiles) => ReadonlyMap<NodeName, boolean>;

export class SharedFiles {
  #files: readonly ComparedFiles[] = [];
  /** The paths that have been handled since the files were hashed. */
  #handled = new Set<string>();
  /** The content of each path, or null after a failed write. */
  readonly #saved = new Map<string, string | null>();
  readonly #task = new PeriodicTask(() => this.save(), "the record of shared files");

  constructor(
    private readonly stateDirectory: string,
    private readonly compare: CompareFiles,
    private readonly warn: (text: string) => void,
  ) {}

  note(files: readonly ComparedFiles[]): void {
    if (files === this.#files) return;
    [this.#files, this.#handled] = [files, new Set()];
    this.#task.runAfter(0);
  }

  close(): void {
    this.#task.close();
  }

  /** Returns the delay before the next comparison, because a peer's digests arrive at any time. */
  async save(): Promise<Millis> {
    const handled = this.#handled;
    for (const files of this.#files) {
      const { resource, received, hashes } = files;
      for (const [peer, isEqual] of received === undefined ? [] : this.compare(files)) {
        const path = sharedFilesPathOf(resource, peer, this.stateDirectory);
        if (!isEqual || handled.has(path)) continue;
        handled.add(path);
        await this.#write(path, JSON.stringify({ format: 1, received, hashes: [...hashes] }));
      }
    }
    return this.#files.length === 0 ? Infinity : INTERVAL;
  }

  async #write(path: string, text: string): Promise<void> {
    const last = this.#saved.get(path);
    if (last === text) return;
    try {
      await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
      await writeFileDurably(dirname(path), basename(path), text);
      this.#saved.set(path, text);
    } catch (error) {
      this.#saved.set(path, null);
      if (last === null) return;
      this.warn(
        `Cannot save ${path}: ${(error as Error).message}. hb deploy may report a conflict for ` +
          "an edit that all nodes have",
      );
    }
  }
}
