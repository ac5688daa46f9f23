/**
 * Stores the revisions of cluster.toml that this node has loaded, one file each:
 *
 *     config-history/7.json    {"format":1,"revision":{"number":12,…},"text":"[cluster]\n…"}
 *
 * The cluster never depends on these files, so writes run in the background and a failure is only
 * logged. The latest revision stays readable in memory even if its write failed.
 */
import * as v from "valibot";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { type ConfigRevision, type Infer, REVISION_SCHEMA } from "../../model/mod.ts";
import type {
  ConfigRevisionListEntry,
  ConfigRevisionListing,
  ConfigRevisionReader,
} from "../../views/status/mod.ts";
import { writeFileDurably } from "../../host/file/durable_file.ts";
import { listDirectoryNames, NO_SUCH_FILE_MESSAGE, readText } from "../../host/file/text_file.ts";

const STORED_REVISION_SCHEMA = v.object({
  format: v.literal(1),
  revision: REVISION_SCHEMA,
  text: v.string(),
});
type Stored = Infer<typeof STORED_REVISION_SCHEMA>;

const MAX_MIB = 16;

interface Limits {
  readonly revisions: number;
  readonly bytes: number;
}

export class ConfigHistory implements ConfigRevisionReader {
  readonly #directory: string;
  #writes: Promise<void> = Promise.resolve();
  #latest: { readonly id: number; readonly stored: Stored } | null = null;
  #isSaved = true;

  constructor(
    stateDirectory: string,
    private readonly configFile: string,
    private readonly warn: (warning: string) => void,
    private readonly limits: Limits = { revisions: 100, bytes: MAX_MIB * 1024 * 1024 },
  ) {
    this.#directory = `${stateDirectory}/config-history`;
  }

  /**
   * Saves a revision of cluster.toml in the background. If it equals the latest saved revision,
   * only that revision's metadata is updated.
   */
  record(revision: ConfigRevision, text: string): void {
    this.#writes = this.#writes.then(async () => {
      // If the previous revision could not be saved, retry now, before the new one replaces it in
      // memory. Its failure was already logged.
      if (this.#latest !== null && !this.#isSaved) await this.#save(this.#latest.stored);
      const problem = await this.#save({ format: 1, revision, text });
      if (problem === null) return await this.#prune();
      this.warn(
        `Cannot save configuration history: ${problem}. The configuration is not affected, but ` +
          `this node may be unable to roll back to revision ${revision.number} later`,
      );
    }).catch((error: Error) => this.warn(`Cannot prune configuration history: ${error.message}`));
  }

  /** Resolves when all writes have ended. */
  idle(): Promise<void> {
    return this.#writes;
  }

  async list(): Promise<ConfigRevisionListing> {
    await this.#writes;
    const saved = await this.#savedIds();
    const problems: string[] = saved.ok ? [] : [saved.problem];
    const entries: ConfigRevisionListEntry[] = [];
    const ids = new Set<number>(saved.ok ? saved.value : []);
    if (this.#latest !== null) ids.add(this.#latest.id);
    for (const id of ids) {
      const stored = await this.#read(id);
      if (stored.ok) entries.push({ id, revision: stored.value.revision });
      else problems.push(stored.problem);
    }
    return { file: this.configFile, entries, problems };
  }

  async textOf(id: number): Promise<Result<string, string>> {
    const stored = await this.#read(id);
    return stored.ok ? ok(stored.value.text) : stored;
  }

  /** Saves a configuration revision to a file. Returns an error message, or null on success. */
  async #save(stored: Stored): Promise<string | null> {
    const saved = await this.#savedIds();
    if (!saved.ok) {
      // The directory cannot be listed, so a new ID could collide with an existing file. Keep the
      // revision in memory under ID 0, which no file uses.
      [this.#latest, this.#isSaved] = [{ id: 0, stored }, false];
      return saved.problem;
    }
    const lastId = Math.max(this.#latest?.id ?? 0, ...saved.value);
    const last = await this.#read(lastId);
    const json = JSON.stringify(stored);
    const isRepeat = lastId > 0 && last.ok && last.value.text === stored.text &&
      last.value.revision.number === stored.revision.number;
    const id = isRepeat ? lastId : lastId + 1;
    this.#latest = { id, stored };
    this.#isSaved &&= last.ok && JSON.stringify(last.value) === json;
    if (this.#isSaved) return null;
    try {
      await Deno.mkdir(this.#directory, { recursive: true, mode: 0o700 });
      await writeFileDurably(this.#directory, `${id}.json`, `${json}\n`);
      this.#isSaved = true;
      return null;
    } catch (error) {
      await Deno.remove(`${this.#pathOf(id)}.new`).catch(() => {});
      return `${this.#pathOf(id)}: ${(error as Error).message}`;
    }
  }

  /** Removes the oldest files that exceed a limit, but never the latest file. */
  async #prune(): Promise<void> {
    const saved = await this.#savedIds();
    if (!saved.ok) throw new Error(saved.problem);
    let bytes = 0;
    for (const [age, id] of saved.value.toReversed().entries()) {
      bytes += (await Deno.lstat(this.#pathOf(id))).size;
      const isExcess = age >= this.limits.revisions || bytes > this.limits.bytes;
      if (age > 0 && isExcess) await Deno.remove(this.#pathOf(id));
    }
  }

  /** Returns the IDs of the saved revisions, oldest first. */
  async #savedIds(): Promise<Result<readonly number[], string>> {
    const names = await listDirectoryNames(this.#directory);
    if (!names.ok) {
      return names.problem === NO_SUCH_FILE_MESSAGE
        ? ok([])
        : refuse(`${this.#directory}: ${names.problem}`);
    }
    const ids = names.value.flatMap((name) => /^([1-9]\d{0,14})\.json$/.exec(name)?.[1] ?? []);
    return ok(ids.map(Number).toSorted((one, other) => one - other));
  }

  async #read(id: number): Promise<Result<Stored, string>> {
    if (this.#latest?.id === id) return ok(this.#latest.stored);
    const path = this.#pathOf(id);
    const json = await readText(path, MAX_MIB);
    if (!json.ok) return refuse(`${path}: ${json.problem}`);
    const parsed = v.safeParse(
      v.pipe(v.string(), v.parseJson(), STORED_REVISION_SCHEMA),
      json.value,
    );
    return parsed.success ? ok(parsed.output) : refuse(`${path}: the file is corrupt`);
  }

  #pathOf(id: number): string {
    return `${this.#directory}/${id}.json`;
  }
}
