/**
 * The passes of the release gate. A pass counts only for the source that it tested: the job's input
 * files, and the settings that change a run. A change to the product therefore repeats every job,
 * and the repair of a test only those that use it.
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { listFiles } from "../checkout.ts";
import { inputFilterOf, pathsNamedBy } from "./inputs.ts";
import type { Job, JobResult } from "./job.ts";

const SETTINGS = /^(SEED|FUZZ|PAIRS|DENORT_BIN|HB_\w+)$/;

const digestOf = (data: string | Uint8Array): string =>
  createHash("sha256").update(data).digest("hex");

export class Ledger {
  readonly #digests: readonly (readonly [path: string, digest: string])[];
  readonly #named = new Map<string, readonly string[]>();

  /** Reads the source as it is now. */
  constructor(private readonly root: string) {
    this.#digests = listFiles(root).map((path, _, all) => {
      const content = Deno.readFileSync(`${root}/${path}`);
      this.#named.set(path, pathsNamedBy(path, content, all));
      return [path, digestOf(content)];
    });
  }

  hasPassed(job: Job): boolean {
    return existsSync(this.#recordOf(job));
  }

  /** Records the job if it ran tests, all of them passed, and its source has not changed meanwhile. */
  record({ job, cases, seconds }: JobResult): void {
    const path = this.#recordOf(job);
    if (cases.length === 0 || cases.some(({ outcome }) => outcome !== "passed")) return;
    if (new Ledger(this.root).#recordOf(job) !== path) return;
    Deno.mkdirSync(`${this.root}/.cache/passes`, { recursive: true });
    Deno.writeTextFileSync(
      path,
      `${new Date().toISOString()}\t${seconds.toFixed(0)}\t${job.name}\n`,
    );
  }

  #recordOf({ suite, files, part }: Job): string {
    const isInput = inputFilterOf(files, (path) => this.#named.get(path) ?? []);
    const source = this.#digests.filter(([path]) => isInput(path));
    const settings = Object.entries(Deno.env.toObject()).filter(([name]) => SETTINGS.test(name))
      .sort();
    const key = JSON.stringify([suite, files, part, Deno.version.deno, settings, source]);
    return `${this.root}/.cache/passes/${digestOf(key)}`;
  }
}
