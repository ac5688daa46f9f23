/** Writes a cluster's start guards, and removes its others. */
import { writeFileDurably } from "../../../host/file/durable_file.ts";
import { readText } from "../../../host/file/text_file.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { runForParsing } from "../../../host/system/utility.ts";
import { listStartGuardFiles, UNIT_DIRECTORIES } from "./paths.ts";

export class GuardFiles {
  #needsReload: boolean = false;

  constructor(private readonly stateDirectory: string) {}

  /**
   * @param files the texts by their paths below a unit directory. Null leaves a file as it is.
   * @returns the problems.
   */
  async update(files: ReadonlyMap<string, string | null>): Promise<readonly string[]> {
    const listed = await runForParsing(
      (argv, keptBytes) => runHostUtility(argv, undefined, keptBytes),
      listStartGuardFiles(this.stateDirectory),
    );
    if (listed.status !== 0) return [`Cannot list the start guards: ${listed.output}`];
    const obsolete = new Set(listed.output.split("\n").filter((path) => path !== ""));
    const problems: string[] = [];
    for (const [name, text] of files) {
      for (const path of UNIT_DIRECTORIES.map((root) => `${root}/${name}`)) {
        const problem = text === null ? null : await this.#write(path, text);
        if (problem !== null) problems.push(`Cannot write the start guard ${path}: ${problem}`);
        else obsolete.delete(path);
        if (problem === null && text !== null) break;
      }
    }
    for (const path of obsolete) {
      const problem = await this.#remove(path);
      if (problem !== null) problems.push(`Cannot remove the start guard ${path}: ${problem}`);
    }
    if (this.#needsReload) {
      const { status, output } = await runHostUtility(["systemctl", "daemon-reload"]);
      if (status === 0) this.#needsReload = false;
      else problems.push(`Cannot load the start guards: ${output}`);
    }
    return problems;
  }

  /** The write is atomic, because a truncated condition could never be met. */
  async #write(path: string, text: string): Promise<string | null> {
    const there = await readText(path);
    if (there.ok && there.value === text) return null;
    const directory = dirname(path);
    try {
      // hb's umask would hide a new directory from `systemctl cat`.
      await Deno.mkdir(directory).then(() => Deno.chmod(directory, 0o755), () => {});
      await writeFileDurably(directory, path.slice(directory.length + 1), text, 0o644);
    } catch (error) {
      return (error as Error).message;
    }
    this.#needsReload = true;
    return null;
  }

  async #remove(path: string): Promise<string | null> {
    const problem = await Deno.remove(path).then(() => null, (error: Error) => error.message);
    if (problem === null) this.#needsReload = true;
    // This fails if the directory has other drop-ins.
    if (dirname(path).endsWith(".d")) await Deno.remove(dirname(path)).catch(() => {});
    return problem;
  }
}

const dirname = (path: string): string => path.slice(0, path.lastIndexOf("/"));
