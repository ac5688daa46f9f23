/**
 * Replaces a node's files so that they can be restored, also after a power loss. Before hb replaces
 * a file, it has saved the old files and a script that restores them in the journal, a directory
 * that also serves as a lock.
 *
 * A journal is *abandoned* if it comes from an earlier boot, or its restore has failed. The node may
 * have run for weeks since, so the next deployment takes the files as they are, and completes them.
 *
 * Invariant: a restore overwrites only what the deployment wrote.
 */
import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { shellCommand } from "../../base/mod.ts";
import { DEPLOYMENT_JOURNAL as JOURNAL } from "../../model/mod.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import { type Change, isSame, parentsFirst } from "./changes.ts";
import { withContents } from "./contents.ts";
import { baseOf, type NodeFiles } from "./edits.ts";
import { type Entries, type Entry, readEntries, withParents } from "./file_tree.ts";
import { type DeploymentRecord, KEPT_REVISIONS } from "./record.ts";
import { FILE_FUNCTIONS, runDetached } from "./script.ts";
import { hashOf } from "./shared.ts";

export const RECOVERY = `To restore the old files, run there: sh ${JOURNAL}/restore`;

/** A function of files.sh and its arguments. */
type Call = readonly string[];

/** A container keeps its host's boot ID, so this includes the start time of its first process. */
const BOOT = `"$(cat /proc/sys/kernel/random/boot_id; cut -d ' ' -f 22 /proc/1/stat)"`;
const IS_ABANDONED = `{ [ -e ${JOURNAL}/boot ] && [ "$(cat ${JOURNAL}/boot)" != ${BOOT} ]; }`;

export const isStaged = (path: string): boolean => /\/\.hb-deploy-\w+$/.test(path);

/** The type and the hash of a file or link, as `is_known` in files.sh computes them. */
const digestOf = (entry: Entry | null): string =>
  entry === null
    ? ""
    : entry.type + (hashOf(entry) ?? createHash("sha256").update(entry.content).digest("hex"));

/** The files that an abandoned journal has written are no edits of this node, so they are its base. */
export async function withAbandoned(
  host: RootShellHost,
  record: DeploymentRecord,
  present: Entries,
): Promise<Pick<NodeFiles, "record" | "abandoned">> {
  const written = (await host.read(`${JOURNAL}/written`))?.split("\0") ?? [];
  const [versions, abandoned] = [{ ...record.versions }, new Set<string>()];
  for (const line of written) {
    const [, old, wanted, path = ""] = /^(\w*) (\w*)(.*)$/s.exec(line) ?? [];
    const [entry, base] = [present.get(path), baseOf({ record }, path)];
    if (!entry || !base || wanted !== digestOf(entry)) continue;
    versions[path] = { ...base, entry };
    if (old === digestOf(base.entry)) abandoned.add(path);
  }
  return { record: { ...record, versions }, abandoned };
}

export async function refuseOpenJournal(host: RootShellHost): Promise<void> {
  if (await host.succeeds(`[ ! -e ${JOURNAL} ] || ${IS_ABANDONED}`)) return;
  host.fail(
    `another hb deploy is running, or was killed. ${RECOVERY}\n` +
      `To keep the present files instead, remove ${JOURNAL}`,
  );
}

export class Journal {
  readonly #files: readonly Change[];
  readonly #directories: readonly Change[];
  readonly #flush: Call;
  #isOpen = false;

  /** @param copies the directory that keeps the replaced files. */
  constructor(
    private readonly host: RootShellHost,
    private readonly changes: readonly Change[],
    private readonly copies: string,
  ) {
    const isDirectory = ({ old, wanted }: Change): boolean => (wanted ?? old)?.type === "d";
    this.#directories = parentsFirst(changes.filter(isDirectory));
    // A file goes into place before a link that may point to it, and deletions are last.
    this.#files = ["f", "l", undefined].flatMap((type) =>
      changes.filter((one) => !isDirectory(one) && one.wanted?.type === type)
    );
    this.#flush = ["flush", ...new Set(this.#files.map(({ path }) => dirname(path)))];
  }

  async install(): Promise<void> {
    const { host, changes } = this;
    await host.run(`if ${IS_ABANDONED}; then
  [ ! -e ${JOURNAL}/complete ] || sh -e ${JOURNAL}/complete; rm -r ${JOURNAL}
fi
mkdir -p ${dirname(JOURNAL)}; mkdir -m 700 ${JOURNAL}`);
    this.#isOpen = true;
    await host.run(`cd ${JOURNAL}; echo ${BOOT} >boot.part; mv boot.part boot`);
    await host.write(`${JOURNAL}/restore`, scriptOf(this.#restoration()), "600");
    const unstage = this.#files.map(({ path }, at) => ["unstage", path, `${at}`]);
    await host.write(`${JOURNAL}/complete`, scriptOf([...unstage, ...this.#copying()]), "600");
    const written = this.#files.map(({ path, old, wanted }) =>
      `${digestOf(old)} ${digestOf(wanted)}${path}`
    );
    await host.write(`${JOURNAL}/written`, written.join("\0"), "600");
    const paths = this.#files.map(({ path }) => path);
    const present = await withContents(host, await readEntries(host, withParents(paths)));
    const stale = this.#files.find(({ path, old }) => !isSame(old, present.get(path) ?? null));
    if (stale !== undefined) host.fail(`${stale.path} changed during the deployment`);
    if (changes.length > 0) await this.#run(this.#installation());
  }

  #restoration(): readonly Call[] {
    const edits = this.#files.map((
      { path, old, wanted },
      at,
    ) => ["note_edit", path, `${at}`, digestOf(old), digestOf(wanted)]);
    const restores = this.#files
      .map(({ path }, at) => ["restore", path, `${at}`, this.copies + path]).reverse();
    const undo = this.#withDirectories("old", restores).map((call) => ["attempt", ...call]);
    return [...edits, ["refuse_edits"], ...undo, ["close_journal"]];
  }

  #copying(): readonly Call[] {
    return this.#files.flatMap(({ path, old }, at) =>
      old?.type === "f" ? [["keep_copy", `${at}`, this.copies + path]] : []
    );
  }

  /** Writes a script with which the administrator can make these changes later. */
  async writeScript(path: string): Promise<void> {
    // The journal then has the only copy of any edit that was made in the meantime.
    const keep = sh`mv -T --backup=numbered ${JOURNAL} ${`${dirname(path)}/overwritten`}`;
    const lock = [["set", "-e"], ["mkdir", JOURNAL], ["trap", keep, "EXIT"]];
    await this.host.run(sh`umask 077; mkdir -p ${dirname(path)}`);
    await this.host.write(path, scriptOf([...lock, ...this.#installation()]), "600");
  }

  #installation(): readonly Call[] {
    return this.#withDirectories("wanted", [
      ...this.#files.flatMap(({ wanted, inherits }, at) => {
        if (wanted === null) return [];
        const { type, content } = wanted;
        const acl = inherits ? ["inherits"] : [];
        return [["stage", ...attributesOf(wanted), `${at}`, type, content, ...acl]];
      }),
      ["save", ...this.#files.map(({ path }) => path)],
      this.#flush,
      ...this.#files.map(({ path, wanted }, at) => [wanted ? "replace" : "remove", path, `${at}`]),
    ]);
  }

  /** Copies the replaced files, and prunes the older copies that may expire. */
  async keepCopies(mayExpire: boolean): Promise<void> {
    const [directory, copies] = [this.copies, this.#copying()];
    const mark = [mayExpire && copies.length > 0 ? "touch" : "rm", "-f", `${directory}/.expires`];
    await this.#run([...copies, mark, ["prune", dirname(directory), `${KEPT_REVISIONS}`]]);
  }

  async close(): Promise<void> {
    await this.host.run(`rm -r ${JOURNAL}`);
    this.#isOpen = false;
  }

  /** Returns false if a file could not be restored. The journal then stays. */
  async restore(report: (text: string) => void): Promise<boolean> {
    if (!this.#isOpen) return true;
    const { status, stderr } = await this.host.shell.run(
      `if [ -e ${JOURNAL}/restore ]; then sh ${JOURNAL}/restore rollback; else rm -r ${JOURNAL}; fi`,
    );
    if (stderr !== "") report(stderr.trim());
    return status === 0;
  }

  /** Surrounds the calls with those that bring the directories into the given state. */
  #withDirectories(state: "old" | "wanted", calls: readonly Call[]): readonly Call[] {
    return [
      ...this.#directories.flatMap((one) => one[state] ?? [])
        .map((entry) => ["make_directory", ...attributesOf(entry)]),
      ...calls,
      ...this.#directories.filter((one) => one[state] === null).reverse()
        .map(({ path }) => ["remove_directory", path]),
      this.#flush,
    ];
  }

  async #run(calls: readonly Call[]): Promise<void> {
    const { status, stderr } = await runDetached(this.host, scriptOf(calls));
    if (status !== 0) this.host.fail(stderr.trim() || `exit status ${status}`);
  }
}

const scriptOf = (calls: readonly Call[]): string =>
  `${FILE_FUNCTIONS}umask 077\n${calls.map((call) => shellCommand(call)).join("\n")}\n`;

/** Five digits make chmod clear a directory's set-group-ID bit too. */
const attributesOf = ({ path, owner, mode, label }: Entry): readonly string[] => [
  path,
  owner,
  mode.toString(8).padStart(5, "0"),
  label,
];
