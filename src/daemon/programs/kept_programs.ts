/** The programs of [[run]]: those that the configuration in force has run, and no others. */
import type { Millis, RunConfig } from "../../model/mod.ts";
import type { ProgramView } from "../../views/status/mod.ts";
import { makeDirectory } from "../../host/file/stat.ts";
import { within } from "../../host/system/time_limit.ts";
import { endLeftover, type Say, SupervisedProgram } from "./kept_program.ts";

/** SIGTERM has its time before SIGKILL. */
const CLOSES_WITHIN: Millis = 10_000;

export class KeptPrograms {
  #running: readonly SupervisedProgram[] = [];
  /** By name: resolves when nothing that was called so runs any more. */
  readonly #free = new Map<string, Promise<void>>();
  #isOver = false;

  /** @param directory on /run, for notes to the next life of the daemon. */
  constructor(private readonly directory: string, private readonly say: Say) {}

  get views(): readonly ProgramView[] {
    return this.#running.map(({ view }) => view);
  }

  /** Ends what the last life has left, whether it is still wanted or not; then starts anew. */
  start(runs: readonly RunConfig[]): void {
    try {
      makeDirectory(this.directory, 0o700, true);
      const left = [...Deno.readDirSync(this.directory)].map(({ name }) => name);
      for (const name of left) this.#free.set(name, endLeftover(this.#noteOf(name)));
    } catch (error) {
      this.say(
        "warning",
        `Cannot record the process IDs of [[run]] programs: ${(error as Error).message}`,
      );
    }
    this.configure(runs);
  }

  /** What is as before goes on. */
  configure(runs: readonly RunConfig[]): void {
    if (this.#isOver) return;
    const kept = this.#running.filter(({ config }) => runs.some((run) => isSame(run, config)));
    for (const program of this.#running) {
      if (!kept.includes(program)) this.#free.set(program.config.name, program.stop());
    }
    this.#running = runs.map((run) =>
      kept.find(({ config }) => isSame(config, run)) ?? this.#begin(run)
    );
  }

  /** Resolves when none runs any more, or the kernel does not let one end. */
  async close(): Promise<void> {
    this.#isOver = true;
    const all = [...this.#running.map((program) => program.stop()), ...this.#free.values()];
    await within(CLOSES_WITHIN, Promise.all(all));
  }

  #begin(run: RunConfig): SupervisedProgram {
    const free = this.#free.get(run.name) ?? Promise.resolve();
    return new SupervisedProgram(run, this.#noteOf(run.name), free, this.say);
  }

  #noteOf(name: string): string {
    return `${this.directory}/${name}`;
  }
}

const isSame = (one: RunConfig, other: RunConfig): boolean =>
  JSON.stringify([one.name, one.user, one.command]) ===
    JSON.stringify([other.name, other.user, other.command]);
