/**
 * The passes that the release gate accepts, whether CI or the gate ran the job. A pass counts only
 * for what it tested: the job's input files, the executable's runtime, and the settings that change
 * a run. `inputs.ts` decides which jobs an edit repeats.
 */
import { existsSync, rmSync } from "node:fs";
import { buildDigest, digestOf, listFiles } from "../checkout.ts";
import { mapsPathOf, readMaps } from "../source_maps.ts";
import { inputFilterOf, pathsNamedBy } from "./inputs.ts";
import { hasFailed, type Job, type JobResult } from "./job.ts";

const SETTINGS = /^(SEED|FUZZ|PAIRS|DENORT_BIN|HB_\w+)$/;
/** A file that is younger than this, in milliseconds, can change again without a new time. */
const SETTLED = 2000;

interface Input {
  readonly digest: string;
  readonly named: readonly string[];
  /** The size and time that prove the file unchanged, or null. */
  readonly stamp: string | null;
}

/** The files of the checkout by path. */
type Source = ReadonlyMap<string, Input>;

/** Reads only the files that have changed since `known`. */
function readSource(root: string, known: Source = new Map()): Source {
  return new Map(
    listFiles(root).map((path, _, all) => {
      const { size, mtime } = Deno.statSync(`${root}/${path}`);
      const stamp = Date.now() - Number(mtime) > SETTLED ? `${size} ${Number(mtime)}` : null;
      const before = known.get(path);
      if (stamp !== null && before?.stamp === stamp) return [path, before];
      const content = Deno.readFileSync(`${root}/${path}`);
      return [path, { digest: digestOf(content), named: pathsNamedBy(path, content, all), stamp }];
    }),
  );
}

export class Ledger {
  /** The SHA-256 of dist/hb, or null if it is missing. */
  readonly executable: string | null;
  readonly #runtime: string | null;
  readonly #source: Source;

  /** Reads the source and the executable as they are now. */
  constructor(private readonly root: string) {
    this.#source = readSource(root);
    this.executable = buildDigest("hb", root);
    const maps = mapsPathOf(`${root}/dist/hb`);
    this.#runtime = this.executable !== null && existsSync(maps) ? readMaps(maps).deno : null;
  }

  hasPassed(job: Job): boolean {
    return existsSync(this.#recordOf(job));
  }

  /** The wall time of the job's pass. */
  secondsOf(job: Job): number {
    return Number(Deno.readTextFileSync(this.#recordOf(job)).split("\t")[1]);
  }

  /**
   * Records the job if it ran tests, all of them passed, and its source has not changed meanwhile.
   * A failure withdraws an earlier pass.
   */
  record(result: JobResult): void {
    const { job, cases, seconds } = result;
    const path = this.#recordOf(job);
    if (hasFailed(result)) rmSync(path, { force: true });
    if (cases.length === 0 || cases.some(({ outcome }) => outcome !== "passed")) return;
    if (this.#recordOf(job, readSource(this.root, this.#source)) !== path) return;
    Deno.mkdirSync(`${this.root}/.cache/passes`, { recursive: true });
    Deno.writeTextFileSync(
      path,
      `${new Date().toISOString()}\t${seconds.toFixed(0)}\t${job.name}\n`,
    );
  }

  #recordOf({ suite, files, part }: Job, source: Source = this.#source): string {
    const isInput = inputFilterOf(files, (path) => source.get(path)?.named ?? [], suite.sources);
    const inputs = [...source].flatMap(([path, { digest }]) => isInput(path) ? [path, digest] : []);
    const settings = Object.entries(Deno.env.toObject()).filter(([name]) => SETTINGS.test(name))
      .sort();
    // The executable names its commit, so even a commit of a page changes its bytes.
    const build = suite.needs?.includes("dist/hb") &&
      (suite.testsBytes ? this.executable : this.#runtime);
    const key = JSON.stringify([suite, files, part, Deno.version.deno, settings, build, inputs]);
    return `${this.root}/.cache/passes/${digestOf(key)}`;
  }
}
