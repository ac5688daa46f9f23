/**
 * Writes a cluster's start guards, and removes its others.
 *
 * Invariant: a file is removed only after systemd has loaded its replacement.
 */
import { writeFileDurably } from "../../../host/file/durable_file.ts";
import { statOrNull } from "../../../host/file/stat.ts";
import { readText } from "../../../host/file/text_file.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { runForParsing } from "../../../host/system/utility.ts";
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { STATE_DIRECTORY } from "../../../model/mod.ts";
import { generatorOf, generatorPathOf, type Guards, isEnabledScript } from "./generator.ts";
import { GENERATED_UNITS, GENERATORS, listStartGuardFiles, RUNTIME_UNITS } from "./paths.ts";

export class GuardFiles {
  #needsReload: boolean = false;

  /** @param ownUnit returns the unit whose main process this daemon is, or null. */
  constructor(
    private readonly stateDirectory: string,
    private readonly ownUnit: () => Promise<string | null>,
  ) {}

  /** Returns the problems. */
  async update(guards: Guards): Promise<readonly string[]> {
    const { files } = guards;
    const listed = await this.#list();
    if (!listed.ok) return [listed.problem];
    const wanted = new Map([...files].map(([name, text]) => [`${RUNTIME_UNITS}/${name}`, text]));
    const hbUnit = files.size === 0 ? null : await this.#hbUnit();
    if (hbUnit !== null) {
      wanted.set(generatorPathOf(hbUnit), generatorOf(hbUnit, this.stateDirectory, guards));
    }
    const problems: string[] = [];
    for (const [path, text] of wanted) problems.push(...await this.#write(path, text));
    problems.push(...await this.#reload());
    // Without its replacement, a file in /etc must still cover the boot.
    const mayCoverBoot = (path: string): boolean =>
      files.size > 0 && (hbUnit === null && path.startsWith(GENERATORS) ||
        problems.length > 0 && !path.startsWith(RUNTIME_UNITS));
    const obsolete = listed.value.filter((path) => !wanted.has(path) && !mayCoverBoot(path));
    return [...problems, ...obsolete.length === 0 ? [] : await this.#remove(obsolete)];
  }

  /** Removes the guards that last only while the daemon runs. @returns the problems. */
  async release(): Promise<readonly string[]> {
    const listed = await this.#list();
    if (!listed.ok) return [listed.problem];
    const paths = listed.value.filter((path) => path.startsWith(RUNTIME_UNITS));
    const isGenerated = paths
      .every((path) => statOrNull(path.replace(RUNTIME_UNITS, GENERATED_UNITS)) !== null);
    // systemd has loaded only the generator's copies, and a reload would delay a shutdown.
    if (isGenerated) return await this.#remove(paths, false);
    // If the generator has failed, these guards are the only ones of an enabled hb.
    const hbUnit = await this.#hbUnit();
    return hbUnit !== null && await mayBeEnabled(hbUnit) ? [] : await this.#remove(paths);
  }

  /** A daemon in the foreground stands in for an enabled hb.service that has the same state. */
  async #hbUnit(): Promise<string | null> {
    return await this.ownUnit() ??
      (this.stateDirectory === STATE_DIRECTORY && await mayBeEnabled(HB_UNIT) ? HB_UNIT : null);
  }

  async #list(): Promise<Result<readonly string[], string>> {
    const { status, output } = await runForParsing(
      (argv, keptBytes) => runHostUtility(argv, undefined, keptBytes),
      listStartGuardFiles(this.stateDirectory),
    );
    return status === 0
      ? ok(output.split("\n").filter((path) => path.startsWith("/")))
      : refuse(`Cannot list the start guards: ${output}`);
  }

  /** The write is atomic, because a truncated condition could never be met. */
  async #write(path: string, text: string): Promise<readonly string[]> {
    const there = await readText(path);
    if (there.ok && there.value === text) return [];
    const directory = dirname(path);
    const mode = directory === GENERATORS ? 0o755 : 0o644;
    try {
      // hb's umask would hide a new directory from `systemctl cat`.
      await Deno.mkdir(directory).then(() => Deno.chmod(directory, 0o755), () => {});
      await writeFileDurably(directory, path.slice(directory.length + 1), text, mode);
    } catch (error) {
      return [`Cannot write the start guard ${path}: ${(error as Error).message}`];
    }
    this.#needsReload = true;
    return [];
  }

  async #remove(paths: readonly string[], isLoaded: boolean = true): Promise<readonly string[]> {
    const problems: string[] = [];
    for (const path of paths) {
      try {
        await Deno.remove(path);
        this.#needsReload ||= isLoaded;
      } catch (error) {
        if (error instanceof Deno.errors.NotFound) continue;
        problems.push(`Cannot remove the start guard ${path}: ${(error as Error).message}`);
      }
      // This fails if the directory has other files.
      if (/\.(d|requires)$/.test(dirname(path))) await Deno.remove(dirname(path)).catch(() => {});
    }
    return [...problems, ...await this.#reload()];
  }

  async #reload(): Promise<readonly string[]> {
    if (!this.#needsReload) return [];
    const { status, output } = await runHostUtility(["systemctl", "daemon-reload"]);
    this.#needsReload = status !== 0;
    return status === 0 ? [] : [`Cannot load the start guards: ${output}`];
  }
}

const HB_UNIT = "hb.service";

const mayBeEnabled = async (unit: string): Promise<boolean> =>
  (await runHostUtility(["sh", "-c", isEnabledScript(unit)])).status !== 1;

const dirname = (path: string): string => path.slice(0, path.lastIndexOf("/"));
