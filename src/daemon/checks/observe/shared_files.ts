/** Saves this node's hashes whenever they equal a peer's. `SHARED_FILES_SCHEMA` gives the reason. */
import { basename, dirname } from "node:path";
import type { ComparedFiles, FileMatch } from "../../../engine/node/mod.ts";
import { writeFileDurably } from "../../../host/file/durable_file.ts";
import { readText } from "../../../host/file/text_file.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import {
  deploymentDirectoryOf,
  DIFFERED,
  type Infer,
  isAheadOf,
  type Millis,
  type NodeName,
  ONCE_EQUAL,
  parseJson,
  type ResourceId,
  SHARED_FILES_SCHEMA,
  sharedFilesPathOf,
} from "../../../model/mod.ts";

const INTERVAL: Millis = 2000;

/** Returns the result for each online peer that can be compared. */
export type CompareFiles = (files: ComparedFiles) => ReadonlyMap<NodeName, FileMatch>;

type Saved = Infer<typeof SHARED_FILES_SCHEMA>;

async function readSaved(path: string): Promise<Saved | null> {
  const text = await readText(path);
  return text.ok ? parseJson(SHARED_FILES_SCHEMA, text.value) : null;
}

/** The paths that have ever been equal on this node and a peer, and are still in its list. */
export async function readOnceEqual(id: ResourceId, state?: string): Promise<readonly string[]> {
  const directory = `${deploymentDirectoryOf(id, state)}/shared`;
  const entries = await Array.fromAsync(Deno.readDir(directory)).catch(() => []);
  const all = await Promise.all(entries.map(({ name }) => readSaved(`${directory}/${name}`)));
  return all.flatMap((saved) => saved?.hashes ?? [])
    .flatMap(([path, hash]) => hash === DIFFERED ? [] : path);
}

/**
 * The files in `compare` are saved together, so that a missing path shows a missing file. Those
 * outside it are saved one by one, because some of them may differ permanently.
 */
function nextSaved(
  last: Saved | null,
  { received = {}, hashes, named, selection }: ComparedFiles,
  { isEqual, equalNamed }: FileMatch,
): Saved | null {
  if (!isEqual && last === null) return null;
  const next: Saved = isEqual || last === null
    ? { format: 1, received, hashes: [...hashes], selection: JSON.parse(selection) }
    : last;
  const hasDeployed = isAheadOf(next.received, last?.received ?? {});
  const earlier = (last?.hashes ?? [])
    .filter(([path, hash]) => named?.hashes.has(path) && hash !== DIFFERED)
    .map(([path, hash]): [string, string] => [path, hasDeployed ? ONCE_EQUAL : hash]);
  const equalPaths = new Set(equalNamed);
  const equal = [...named?.hashes ?? []].filter(([path]) => equalPaths.has(path));
  return { ...next, hashes: [...new Map([...next.hashes, ...earlier, ...equal])] };
}

export class SharedFiles {
  #files: readonly ComparedFiles[] = [];
  /** The results that have been handled since the files were hashed. */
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
      for (const [peer, match] of files.received === undefined ? [] : this.compare(files)) {
        const path = sharedFilesPathOf(files.resource, peer, this.stateDirectory);
        const key = `${path} ${match.isEqual} ${match.equalNamed.length}`;
        if (handled.has(key)) continue;
        handled.add(key);
        const next = nextSaved(await readSaved(path), files, match);
        if (next !== null) await this.#write(path, JSON.stringify(next));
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
