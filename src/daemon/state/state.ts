/**
 * The state directory, which holds this node's generation and the engine's saved state.
 *
 *     /var/lib/hb/generation      the daemon's generation, saved before it sends any message;
 *                                 later replaced by the number reserved for the next daemon
 *     /var/lib/hb/state.json      the engine's last saved state, replaced atomically
 *     /var/lib/hb/entries-valid   see `entries_marker.ts`
 *     /var/lib/hb/machine         see `core/machine.ts`
 *     …/*.new                     space for the next write; see `host/file/reserved_file.ts`
 *     …/state.json.bad            a damaged state file
 *     …/state.json.format2        a newer hb's state file; see `saved_state.ts`
 *
 * The generation has its own file, because it must survive any damage to the state.
 *
 * The state and the configuration are also copied to /run, for use after a daemon restart. The
 * state is written to /run before the disk. A daemon that is killed during a slow disk write thus
 * still leaves its latest state. If the state directory is lost or damaged, the copy also shows
 * which resources still run here.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Millis, WallTime } from "../../model/mod.ts";
import { MAX_GENERATION } from "../../model/mod.ts";
import type { SavedState } from "../../engine/node/mod.ts";
import { writeReservedFile } from "../../host/file/reserved_file.ts";
import { DownNodeRecordsValidityFile } from "./entries_marker.ts";
import { GENERATION_FILE_NAME, lockStateDirectory, parseGenerationFile } from "./own_directory.ts";
import { readSavedState, serializeSavedState, stateFormatVersionIfNewer } from "./saved_state.ts";
import { parseSavedConfigTexts, type SavedConfigTexts } from "./saved_config.ts";
import { NO_SUCH_FILE_MESSAGE, readText } from "../../host/file/text_file.ts";
import { statOrNull } from "../../host/file/stat.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";

const STATE = "state.json";
const CONFIG = "config.json";
/** The file that holds the last cluster.toml that the daemon accepted. It exists only in /run. */
const ACCEPTED = "cluster.toml";
/**
 * How long the daemon waits for its new generation number to reach the disk when it restarts after
 * an unclean exit. The limit is short, because the peers declare this node dead if it sends no
 * heartbeat within `deadtime`.
 */
const RESTART_WRITE_LIMIT: Millis = 100;
/** The size limit of a state file. The state of ten thousand resources has about 20 MiB. */
const MAX_MIB = 64;
/** The bytes by which the state can grow on a full disk. A ban needs less than a thousand. */
const HEADROOM = 32 * 1024;

export interface OpenedStateDirectory {
  readonly store: StateDirectoryWriter;
  /** This daemon's generation, which is greater than all earlier ones of this node. */
  readonly generation: number;
  /** Null if there is no saved state, or it is unreadable. */
  readonly saved: SavedState | null;
  /** The previously active configuration. Null if none was saved, or it is unreadable. */
  readonly config: SavedConfigTexts | null;
  /** Warnings for the log. None of them prevents the daemon from running. */
  readonly problems: readonly string[];
}

/**
 * Locks the state directory and reads it. This fails only if the directory cannot be created or
 * locked; even a full disk does not stop the daemon. A damaged file is renamed to `*.bad`. A file
 * from a newer hb is kept under a name such as `*.format2`.
 *
 * It also chooses the daemon's generation, which must increase because peers treat a lower one as a
 * replay. The generation is greater than the stored one, and at least the wall clock in
 * milliseconds. It therefore increases even if the directory is unwritable or lost, unless the
 * clock was also set back.
 *
 * @param earlyHeartbeat the lock and the generation, if this process already acquired them to send
 * its first heartbeat.
 * @param copies a directory in /run for copies of the state files, or null to keep none.
 */
export async function openStateDirectory(
  directory: string,
  wall: WallTime,
  earlyHeartbeat: { readonly generation: number; readonly unlock: () => void } | null = null,
  copies: string | null = null,
): Promise<Result<OpenedStateDirectory, string>> {
  const problems: string[] = [];
  const marker = new DownNodeRecordsValidityFile(directory);
  const readKept = async () => {
    const saved = marker.screen(await read(directory, STATE, readSavedState, problems));
    return {
      saved: await readCopy(copies, STATE, readSavedState, saved === null ? problems : []) ?? saved,
      config: await read(directory, CONFIG, parseSavedConfigTexts, problems) ??
        await readCopy(copies, CONFIG, parseSavedConfigTexts, problems),
    };
  };
  if (earlyHeartbeat !== null) {
    const { saved, config } = await readKept();
    const store = new StateDirectoryWriter(
      directory,
      earlyHeartbeat.generation,
      earlyHeartbeat.unlock,
      true,
      copies,
    );
    return ok({ store, generation: earlyHeartbeat.generation, saved, config, problems });
  }
  try {
    await Deno.mkdir(directory, { recursive: true, mode: 0o750 });
  } catch (error) {
    return refuse(`Cannot create state directory ${directory}: ${(error as Error).message}`);
  }
  const unlock = lockStateDirectory(directory);
  if (!unlock.ok) return unlock;
  const stored = await read(directory, GENERATION_FILE_NAME, parseGenerationFile, problems);
  const { saved, config } = await readKept();
  const generation = Math.max((stored ?? 0) + 1, Math.floor(wall));
  const store = new StateDirectoryWriter(directory, generation, unlock.value, false, copies);
  const written = store.reserveGeneration().then((problem) => ({ problem }));
  const isRestart = copies !== null && statOrNull(copies) !== null;
  const { problem } =
    await (isRestart ? awaitWithTimeout(RESTART_WRITE_LIMIT, written) : written) ??
      {
        problem:
          `Slow state directory: ${directory}/${GENERATION_FILE_NAME} is still being written`,
      };
  if (problem !== null) {
    problems.push(`${problem}; continuing with generation ${generation}, derived from the clock`);
  }
  return ok({ store, generation, saved, config, problems });
}

/** The state that the previous daemon left behind. */
export interface PreviousDaemonState {
  readonly saved: SavedState | null;
  /** The text of the previous daemon's configuration, or null if none was saved. */
  readonly configText: string | null;
}

/** Reads the previous daemon's state without locking the directory or writing to it. */
export async function readPreviousDaemonState(
  directory: string,
  copies: string,
): Promise<PreviousDaemonState> {
  const newest = async <Value>(name: string, parse: (text: string) => Result<Value, string>) =>
    await readCopy(copies, name, parse, []) ?? await readCopy(directory, name, parse, []);
  const accepted = await readCopy<string>(copies, ACCEPTED, ok, []);
  const kept = await newest(CONFIG, parseSavedConfigTexts);
  return {
    saved: await newest(STATE, readSavedState),
    configText: accepted ?? kept?.next ?? kept?.inForce ?? null,
  };
}

export class StateDirectoryWriter {
  readonly marker: DownNodeRecordsValidityFile;
  #generationSaved: boolean;
  /** The text that was last written to disk, or null if that is unknown. */
  #written: string | null = null;
  /** Resolves when all queued disk writes have finished. */
  #last: Promise<string | null> = Promise.resolve(null);
  #waiting: { state: SavedState; readonly done: Promise<string | null> } | null = null;
  /**
   * Resolves when all queued writes to /run have finished. This queue is separate from the disk
   * writes, so a slow disk does not delay it.
   */
  #lastCopy: Promise<void> = Promise.resolve();
  #toCopy: SavedState | null = null;
  #printed: { readonly state: SavedState; readonly text: string } | null = null;

  /**
   * @param isSaved true if the generation file on disk already holds `generation` or a greater
   * number.
   */
  constructor(
    private readonly directory: string,
    private readonly generation: number,
    private readonly unlock: () => void,
    isSaved: boolean,
    private readonly copies: string | null,
  ) {
    this.#generationSaved = isSaved;
    this.marker = new DownNodeRecordsValidityFile(directory);
  }

  /**
   * Saves the state in the background. Resolves to null once it is on disk, or to the error. States
   * that arrive during a write are coalesced, so only the last one is written.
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

  /**
   * Saves the active configuration in the background. Resolves to null once it is on disk, or to an
   * error message. Calls are never merged: each configuration is written in turn.
   */
  saveConfig(text: string): Promise<string | null> {
    return this.#last = this.#last.then(() => this.#keep(CONFIG, text));
  }

  /**
   * Saves the text of the last accepted cluster.toml in /run. A restarted daemon can fall back on
   * it.
   */
  saveAccepted(text: string): void {
    this.#lastCopy = this.#lastCopy.then(() => this.#copy(ACCEPTED, text));
  }

  /**
   * Writes this daemon's generation number to disk. Call it before any other write; the later
   * writes wait for it.
   */
  reserveGeneration(): Promise<string | null> {
    return this.#last = this.#saveGeneration();
  }

  async #saveGeneration(): Promise<string | null> {
    const problem = await this.#replace(GENERATION_FILE_NAME, `${this.generation}\n`);
    this.#generationSaved = problem === null;
    return problem;
  }

  /**
   * Writes the next generation number to disk in advance, so that a restarted daemon can send a
   * heartbeat without a disk write. Returns that number, or null on failure. A daemon that is not
   * passed the number simply chooses a greater one.
   */
  async reserveNextGeneration(): Promise<number | null> {
    const next = this.generation + 1;
    await this.#last;
    if (!this.#generationSaved || next >= MAX_GENERATION) return null;
    const written = this.#last.then(() => this.#replace(GENERATION_FILE_NAME, `${next}\n`));
    this.#last = written;
    return await written === null ? next : null;
  }

  /**
   * Unlocks the state directory without waiting for pending writes. Call this if the daemon fails
   * to start.
   */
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
   * @param isClean false keeps the copies of the state files in /run. The next daemon takes them as
   * a sign that resources may still be running.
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

  /**
   * Serializes the state and caches the text. The text can be large, and is needed twice: for /run
   * and for the disk.
   */
  #textOf(state: SavedState): string {
    if (this.#printed?.state !== state) this.#printed = { state, text: serializeSavedState(state) };
    return this.#printed.text;
  }

  async #write(): Promise<string | null> {
    // Wait for the state's copy in /run first, because that copy must never be older than the state
    // file on disk.
    await this.#lastCopy;
    const waiting = this.#waiting;
    if (waiting === null) return null;
    this.#waiting = null;
    const text = this.#textOf(waiting.state);
    if (text === this.#written) return null;
    const problem = (this.#generationSaved ? null : await this.#saveGeneration()) ??
      await this.#replace(STATE, text, HEADROOM) ?? await this.marker.create(waiting.state);
    if (problem !== null) await this.marker.remove();
    this.#written = problem === null ? text : null;
    return problem;
  }

  /** Writes a file to disk, and then its copy to /run. */
  async #keep(name: string, text: string): Promise<string | null> {
    const problem = await this.#replace(name, text);
    if (problem === null) await this.#copy(name, text);
    return problem;
  }

  /**
   * Writes a copy to /run, even if that is full. On failure it removes the old copy, because a stale
   * copy is worse than none.
   */
  async #copy(name: string, text: string): Promise<void> {
    if (this.copies === null) return;
    try {
      await Deno.mkdir(this.copies, { recursive: true, mode: 0o700 });
      await writeReservedFile(this.copies, name, text, name === STATE ? HEADROOM : 0);
    } catch {
      await Deno.remove(`${this.copies}/${name}`).catch(() => {});
    }
  }

  async #replace(name: string, text: string, headroom = 0): Promise<string | null> {
    try {
      await writeReservedFile(this.directory, name, text, headroom);
      return null;
    } catch (error) {
      return `Cannot write ${this.directory}/${name}: ${(error as Error).message}`;
    }
  }
}

/**
 * Reads and parses a file. Returns null if it is missing or unusable. An unusable file is renamed
 * and reported in `problems`.
 */
async function read<Value>(
  directory: string,
  name: string,
  parse: (text: string) => Result<Value, string>,
  problems: string[],
): Promise<Value | null> {
  const path = `${directory}/${name}`;
  const text = await readText(path, MAX_MIB);
  if (!text.ok && text.problem === NO_SUCH_FILE_MESSAGE) return null;
  const value = text.ok ? parse(text.value) : text;
  const newer = text.ok ? stateFormatVersionIfNewer(text.value) : null;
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

/**
 * Reads the copy of a state file that an earlier daemon left in /run. Returns null if the copy is
 * missing or unusable.
 */
async function readCopy<Value>(
  copies: string | null,
  name: string,
  parse: (text: string) => Result<Value, string>,
  problems: string[],
): Promise<Value | null> {
  if (copies === null) return null;
  const text = await readText(`${copies}/${name}`, MAX_MIB);
  const value = text.ok ? parse(text.value) : text;
  if (!value.ok) return null;
  problems.push(`State file lost: recovering ${name} from the copy ${copies}/${name}`);
  return value.value;
}

const besides = (path: string, format: number): string => `${path}.format${format}`;

/**
 * Keeps a backup of a state file that a newer hb version wrote. The backup is a hard link, so it
 * needs no disk space and remains when the original is replaced.
 */
async function keepNewer(path: string, format: number): Promise<string> {
  const aside = besides(path, format);
  const notice =
    `Newer state format: ${path} has format ${format}. This version of hb uses only the fields ` +
    "that it supports";
  try {
    await Deno.remove(aside).catch(() => {});
    await Deno.link(path, aside);
    return `${notice}. The original is saved for the newer version as ${aside}`;
  } catch (error) {
    return `${notice}. The other fields will be lost because the original cannot be saved: ` +
      `${(error as Error).message}`;
  }
}
