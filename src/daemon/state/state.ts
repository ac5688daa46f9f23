/**
 * The state directory: this node's generation, and the engine's saved state.
 *
 *     /var/lib/hb/generation    one number: that of the life that runs, on the disk before it speaks;
 *                               soon the one after it, kept free for the next life
 *     /var/lib/hb/state.json    what the engine last saved, replaced as a whole
 *     /var/lib/hb/entries-valid see `entries_marker.ts`
 *
 *     …/state.json.bad          a damaged one, which could not be used
 *     …/state.json.format2      a newer hb's, for the day it is back: see `saved_state.ts`
 *
 * The generation has its own file, because it must outlive whatever happens to the other.
 *
 * Of the others there is a copy on /run, for the next life in this boot. That of the state is written first:
 * a busy disk may take long, and a daemon that is killed meanwhile would leave an older state. And where the
 * directory was lost or damaged, the next life would not know what still runs here.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Millis, WallTime } from "../../model/mod.ts";
import { MAX_GENERATION } from "../../model/mod.ts";
import type { SavedState } from "../../engine/node/mod.ts";
import { writeDurably } from "../../host/file/durable_file.ts";
import { EntriesMarker } from "./entries_marker.ts";
import { GENERATION, lockDirectory, readGeneration } from "./own_directory.ts";
import { newerFormat, printSavedState, readSavedState } from "./saved_state.ts";
import { readKeptTexts, type SavedConfigTexts } from "./kept_config.ts";
import { NO_SUCH_FILE, readText } from "../../host/file/text_file.ts";
import { statOf } from "../../host/file/stat.ts";
import { within } from "../../host/system/time_limit.ts";

const STATE = "state.json";
const CONFIG = "config.json";
/** Only on /run: the text of the last configuration file that the daemon accepted. */
const ACCEPTED = "cluster.toml";
/** After an unclean exit the peers are counting down deadtime, so a start waits no longer for the disk. */
const RESTART_WRITE_LIMIT: Millis = 100;
/** In MiB: the state of ten thousand resources has about 20. */
const LARGEST = 64;

export interface StateOpened {
  readonly store: StateStore;
  /** Above that of every earlier life of this node. */
  readonly generation: number;
  /** Null: there is none, or it could not be read. */
  readonly saved: SavedState | null;
  /** The configuration that was in force; null: as `saved`. */
  readonly config: SavedConfigTexts | null;
  /** For the administrator, in sentences; none of them keeps the daemon from running. */
  readonly problems: readonly string[];
}

/**
 * Opens the directory for this process alone. Refused only where it cannot be made or locked. A damaged
 * file is set aside as `*.bad`, a newer hb's as `*.format2`. A full disk is no reason not to start, for the
 * service matters more.
 *
 * The generation is one above the stored one, and not below the wall clock in milliseconds. So it rises
 * even if nothing can be written, or the directory was lost, unless the clock was set back at the same
 * time. (Peers take a node of a lower generation for a replay.)
 *
 * @param word the first word, if this process has said it: it has locked the directory, and has the
 * generation that the last life kept free.
 * @param copies a directory on /run; null: no copies are kept.
 */
export async function openState(
  directory: string,
  wall: WallTime,
  word: { readonly generation: number; readonly unlock: () => void } | null = null,
  copies: string | null = null,
): Promise<Result<StateOpened, string>> {
  const problems: string[] = [];
  const marker = new EntriesMarker(directory);
  const readKept = async () => {
    const saved = marker.screen(await read(directory, STATE, readSavedState, problems));
    return {
      saved: await readCopy(copies, STATE, readSavedState, saved === null ? problems : []) ?? saved,
      config: await read(directory, CONFIG, readKeptTexts, problems) ??
        await readCopy(copies, CONFIG, readKeptTexts, problems),
    };
  };
  if (word !== null) {
    const { saved, config } = await readKept();
    const store = new StateStore(directory, word.generation, word.unlock, true, copies);
    return ok({ store, generation: word.generation, saved, config, problems });
  }
  try {
    await Deno.mkdir(directory, { recursive: true, mode: 0o750 });
  } catch (error) {
    return refuse(`Cannot create state directory ${directory}: ${(error as Error).message}`);
  }
  const unlock = lockDirectory(directory);
  if (!unlock.ok) return unlock;
  const stored = await read(directory, GENERATION, readGeneration, problems);
  const { saved, config } = await readKept();
  const generation = Math.max((stored ?? 0) + 1, Math.floor(wall));
  const store = new StateStore(directory, generation, unlock.value, false, copies);
  const written = store.reserveGeneration().then((problem) => ({ problem }));
  const isRestart = copies !== null && statOf(copies) !== null;
  const { problem } = await (isRestart ? within(RESTART_WRITE_LIMIT, written) : written) ??
    { problem: `Slow state directory: ${directory}/${GENERATION} is still being written` };
  if (problem !== null) {
    problems.push(`${problem}; continuing with generation ${generation}, derived from the clock`);
  }
  return ok({ store, generation, saved, config, problems });
}

/** The state that the previous daemon left behind. */
export interface PreviousRun {
  readonly saved: SavedState | null;
  /** The text of its configuration; null: none was saved. */
  readonly configText: string | null;
}

/** Needs neither the lock nor a writable disk. */
export async function readPreviousRun(directory: string, copies: string): Promise<PreviousRun> {
  const newest = async <Value>(name: string, parse: (text: string) => Result<Value, string>) =>
    await readCopy(copies, name, parse, []) ?? await readCopy(directory, name, parse, []);
  const accepted = await readCopy<string>(copies, ACCEPTED, ok, []);
  const kept = await newest(CONFIG, readKeptTexts);
  return {
    saved: await newest(STATE, readSavedState),
    configText: accepted ?? kept?.next ?? kept?.inForce ?? null,
  };
}

export class StateStore {
  readonly marker: EntriesMarker;
  #generationSaved: boolean;
  /** The text on the disk, as far as is known. */
  #written: string | null = null;
  /** Settles when the write under way, and the one waiting for it, have ended. */
  #last: Promise<string | null> = Promise.resolve(null);
  #waiting: { state: SavedState; readonly done: Promise<string | null> } | null = null;
  /** The same for the copy on /run, which waits for no disk. */
  #lastCopy: Promise<void> = Promise.resolve();
  #toCopy: SavedState | null = null;
  #printed: { readonly state: SavedState; readonly text: string } | null = null;

  /** @param isSaved the generation, or a greater one, is on the disk. */
  constructor(
    private readonly directory: string,
    private readonly generation: number,
    private readonly unlock: () => void,
    isSaved: boolean,
    private readonly copies: string | null,
  ) {
    this.#generationSaved = isSaved;
    this.marker = new EntriesMarker(directory);
  }

  /**
   * Writes the state in the background. Null once it is on the disk, else the problem in a sentence.
   * Of the states that come while one is being written only the last is written.
   */
  save(state: SavedState): Promise<string | null> {
    if (this.#toCopy === null) this.#lastCopy = this.#lastCopy.then(() => this.#copyState());
    this.#toCopy = state;
    if (this.#waiting !== null) {
      this.#waiting.state = state;
      return this.#waiting.done;
    }
    const done = this.#last.then(() => this.#write());
    this.#waiting = { state, done };
    return this.#last = done;
  }

  /** As `save`, for the configuration in force; each by itself. */
  saveConfig(text: string): Promise<string | null> {
    return this.#last = this.#last.then(() => this.#keep(CONFIG, text));
  }

  /** Keeps the text of an accepted configuration file on /run, as a fallback for a restart. */
  saveAccepted(text: string): void {
    this.#lastCopy = this.#lastCopy.then(() => this.#copy(ACCEPTED, text));
  }

  /** Writes the generation. Must be the first write; later ones wait for it. */
  reserveGeneration(): Promise<string | null> {
    return this.#last = this.#saveGeneration();
  }

  async #saveGeneration(): Promise<string | null> {
    const problem = await this.#replace(GENERATION, `${this.generation}\n`);
    this.#generationSaved = problem === null;
    return problem;
  }

  /**
   * Puts the next generation on the disk, so that the next life need not write before it speaks. A life that
   * does not know of it takes a greater one. Null: it cannot be written.
   */
  async keepFree(): Promise<number | null> {
    const next = this.generation + 1;
    await this.#last;
    if (!this.#generationSaved || next >= MAX_GENERATION) return null;
    const written = this.#last.then(() => this.#replace(GENERATION, `${next}\n`));
    this.#last = written;
    return await written === null ? next : null;
  }

  /** Unlocks the directory after a failed start, without waiting for the disk. */
  abandon(): void {
    this.unlock();
  }

  /** Resolves when no write is in progress. */
  async idle(): Promise<void> {
    let last: unknown;
    while (last !== this.#last) {
      last = this.#last;
      await last;
    }
    await this.#lastCopy;
  }

  /**
   * Waits for all writes, and unlocks the directory.
   * @param isClean false keeps the copies, which tell the next process that resources may be running.
   */
  async close(isClean = true): Promise<void> {
    await this.idle();
    if (isClean && this.copies !== null) {
      await Deno.remove(this.copies, { recursive: true }).catch(() => {});
    }
    this.unlock();
  }

  async #copyState(): Promise<void> {
    const state = this.#toCopy;
    this.#toCopy = null;
    if (state !== null) await this.#copy(STATE, this.#textOf(state));
  }

  /** It is long where there are many resources, and wanted twice. */
  #textOf(state: SavedState): string {
    if (this.#printed?.state !== state) this.#printed = { state, text: printSavedState(state) };
    return this.#printed.text;
  }

  async #write(): Promise<string | null> {
    // The copy is never older than what is on the disk.
    await this.#lastCopy;
    const waiting = this.#waiting;
    if (waiting === null) return null;
    this.#waiting = null;
    const text = this.#textOf(waiting.state);
    if (text === this.#written) return null;
    const problem = (this.#generationSaved ? null : await this.#saveGeneration()) ??
      await this.#replace(STATE, text) ?? await this.marker.create(waiting.state);
    if (problem !== null) await this.marker.remove();
    this.#written = problem === null ? text : null;
    return problem;
  }

  /** On the disk, then on /run. */
  async #keep(name: string, text: string): Promise<string | null> {
    const problem = await this.#replace(name, text);
    if (problem === null) await this.#copy(name, text);
    return problem;
  }

  /** An older copy would be worse than none. */
  async #copy(name: string, text: string): Promise<void> {
    if (this.copies === null) return;
    try {
      await Deno.mkdir(this.copies, { recursive: true, mode: 0o700 });
      await writeDurably(this.copies, name, text);
    } catch {
      await Deno.remove(`${this.copies}/${name}`).catch(() => {});
    }
  }

  async #replace(name: string, text: string): Promise<string | null> {
    try {
      await writeDurably(this.directory, name, text);
      return null;
    } catch (error) {
      return `Cannot write ${this.directory}/${name}: ${(error as Error).message}`;
    }
  }
}

/** A file's value. Null: there is no file, or it cannot be used, which is added to `problems`. */
async function read<Value>(
  directory: string,
  name: string,
  parse: (text: string) => Result<Value, string>,
  problems: string[],
): Promise<Value | null> {
  const path = `${directory}/${name}`;
  const text = await readText(path, LARGEST);
  if (!text.ok && text.problem === NO_SUCH_FILE) return null;
  const value = text.ok ? parse(text.value) : text;
  const newer = text.ok ? newerFormat(text.value) : null;
  if (value.ok) {
    if (newer !== null) problems.push(await keepNewer(path, newer));
    return value.value;
  }
  const aside = newer === null ? `${path}.bad` : besides(path, newer);
  const isMoved = await Deno.rename(path, aside).then(() => true, () => false);
  const where = !isMoved
    ? "left in place"
    : newer === null
    ? `renamed to ${aside}`
    : `saved for the newer version as ${aside}`;
  problems.push(
    `Cannot use ${path}: ${value.problem}. The file was ${where}; continuing without it`,
  );
  return null;
}

/** What the last life in this boot had kept; null: nothing that can be used. */
async function readCopy<Value>(
  copies: string | null,
  name: string,
  parse: (text: string) => Result<Value, string>,
  problems: string[],
): Promise<Value | null> {
  if (copies === null) return null;
  const text = await readText(`${copies}/${name}`, LARGEST);
  const value = text.ok ? parse(text.value) : text;
  if (!value.ok) return null;
  problems.push(`State file lost: recovering ${name} from the copy ${copies}/${name}`);
  return value.value;
}

const besides = (path: string, format: number): string => `${path}.format${format}`;

/** By a second name (link): it takes no room on the disk, and stays when the first is replaced. */
async function keepNewer(path: string, format: number): Promise<string> {
  const aside = besides(path, format);
  const said =
    `Newer state format: ${path} has format ${format}. This version of hb uses only the fields ` +
    "that it supports";
  try {
    await Deno.remove(aside).catch(() => {});
    await Deno.link(path, aside);
    return `${said}. The original is saved for the newer version as ${aside}`;
  } catch (error) {
    return `${said}. The other fields will be lost because the original cannot be saved: ` +
      `${(error as Error).message}`;
  }
}
