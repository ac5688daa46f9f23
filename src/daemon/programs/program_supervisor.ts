/** Starts and stops the programs that the [[run]] tables of the active configuration define. */
import { isDeepStrictEqual } from "node:util";
import type { Millis, SupervisedProgramConfig } from "../../model/mod.ts";
import type { SupervisedProgramStatus } from "../../views/status/mod.ts";
import { makeDirectory } from "../../host/file/stat.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import {
  killLeftoverProgram,
  SupervisedProgram,
  type SupervisedProgramLogger,
} from "./supervised_program.ts";

/** The timeout of `close`. It exceeds the grace period between SIGTERM and SIGKILL. */
const CLOSES_WITHIN: Millis = 10_000;

export class ProgramSupervisor {
  #running: readonly SupervisedProgram[] = [];
  /** Maps a program's name to a promise that resolves when its previous process has exited. */
  readonly #free = new Map<string, Promise<void>>();
  #isOver = false;

  /** @param directory a directory in /run for the programs' PID files. */
  constructor(private readonly directory: string, private readonly log: SupervisedProgramLogger) {}

  get views(): readonly SupervisedProgramStatus[] {
    return this.#running.map(({ view }) => view);
  }

  /**
   * Kills all programs that an earlier daemon left running, even those that are no longer
   * configured. Then starts the configured programs.
   */
  start(runs: readonly SupervisedProgramConfig[]): void {
    try {
      makeDirectory(this.directory, 0o700, true);
      const left = [...Deno.readDirSync(this.directory)].map(({ name }) => name);
      for (const name of left) this.#free.set(name, killLeftoverProgram(this.#noteOf(name)));
    } catch (error) {
      this.log(
        "warning",
        `Cannot record the process IDs of [[run]] programs: ${(error as Error).message}`,
      );
    }
    this.configure(runs);
  }

  /** Stops removed or changed programs and starts new ones. Unchanged programs keep running. */
  configure(runs: readonly SupervisedProgramConfig[]): void {
    if (this.#isOver) return;
    const kept = this.#running.filter(({ config }) => runs.some((run) => isSame(run, config)));
    for (const program of this.#running) {
      if (!kept.includes(program)) this.#free.set(program.config.name, program.stop());
    }
    this.#running = runs.map((run) =>
      kept.find(({ config }) => isSame(config, run)) ?? this.#begin(run)
    );
  }

  /** Stops all programs. Gives up after a timeout, because a process may be unkillable. */
  async close(): Promise<void> {
    this.#isOver = true;
    const all = [...this.#running.map((program) => program.stop()), ...this.#free.values()];
    await awaitWithTimeout(CLOSES_WITHIN, Promise.all(all));
  }

  #begin(run: SupervisedProgramConfig): SupervisedProgram {
    const free = this.#free.get(run.name) ?? Promise.resolve();
    return new SupervisedProgram(run, this.#noteOf(run.name), free, this.log);
  }

  #noteOf(name: string): string {
    return `${this.directory}/${name}`;
  }
}

const isSame = (one: SupervisedProgramConfig, other: SupervisedProgramConfig): boolean =>
  isDeepStrictEqual([one.name, one.user, one.command], [other.name, other.user, other.command]);
