/**
 * Tracks which revision (numbered version) of cluster.toml this node has loaded. A hand-edited file
 * also gets a revision when a reload or a restart loads it.
 */
import * as v from "valibot";
import { hashOfConfigText } from "../../config/mod.ts";
import {
  type ConfigRevision,
  type Infer,
  type Instant,
  LENGTH_LIMITED_NAME_SCHEMA,
  REVISION_SCHEMA,
  WHOLE_NUMBER_SCHEMA,
} from "../../model/mod.ts";
import {
  ANCESTOR_CONFIG_REVISION_SCHEMA,
  COMMITTED_REVISION_REGISTER,
  configInstallResultRegisterOf,
  type EncryptedConfigRevision,
  keyedDigestOfConfigText,
} from "./records.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

export const SAVED_CONFIG_REVISION_SCHEMA = v.object({
  revision: REVISION_SCHEMA,
  hash: LENGTH_LIMITED_NAME_SCHEMA,
  /**
   * The hashes of the cluster.toml files that this node loaded before the current one, oldest
   * first. The list is used only while the current file is a local edit that the cluster has not
   * committed.
   */
  earlier: v.array(LENGTH_LIMITED_NAME_SCHEMA),
  /** The last version of cluster.toml that the cluster agreed on and this node has loaded. */
  passed: v.nullable(ANCESTOR_CONFIG_REVISION_SCHEMA),
  /**
   * The proposed change to cluster.toml that this node has validated, or null. `id` identifies the
   * proposal. `over` is the hash that the local cluster.toml had during the validation.
   */
  staged: v.nullable(
    v.object({ id: LENGTH_LIMITED_NAME_SCHEMA, over: LENGTH_LIMITED_NAME_SCHEMA }),
  ),
  /**
   * Set if this node discarded its version of cluster.toml because another network partition
   * committed a conflicting one. `backup` is the file name suffix of the discarded file's backup.
   * Loading the next version resets this field to null.
   */
  discarded: v.nullable(
    v.object({ number: WHOLE_NUMBER_SCHEMA, backup: LENGTH_LIMITED_NAME_SCHEMA }),
  ),
});
export interface SavedConfigRevision extends Infer<typeof SAVED_CONFIG_REVISION_SCHEMA> {}

/**
 * The maximum number of earlier cluster.toml versions that a node remembers, to recognize a
 * rejoining node's file as outdated. The limit applies separately to cluster-wide changes and to
 * local reloads.
 */
export const MAX_REMEMBERED_REVISIONS = 32;

export class LoadedConfigRevisionTracker {
  saved: SavedConfigRevision;
  /** True if this daemon still uses the cluster.toml that it read at startup. */
  isFromStart = true;

  constructor(
    private readonly replica: ConfigTransactionReplica,
    public text: string,
    saved: SavedConfigRevision | null,
    now: Instant,
  ) {
    const before = this.saved = saved ?? this.#initial(now);
    const head = this.missing;
    // The cluster may have committed a version of cluster.toml that this node has not recorded as
    // loaded. The file on disk can already be that version, if the previous daemon exited right
    // after writing it.
    if (head !== null && replica.contentOf(head)?.text === text) this.install(head, text, null);
    else this.#load(text, "restart", now);
    if (this.saved === before) this.#activate({});
  }

  /**
   * The latest version of cluster.toml that the cluster has agreed on. Null if there is none, or if
   * this node has already loaded it.
   */
  get missing(): EncryptedConfigRevision | null {
    const head = COMMITTED_REVISION_REGISTER.read(this.replica.settings);
    return head?.id === this.saved.passed?.id ? null : head;
  }

  /**
   * True if this node runs with a manually edited cluster.toml that the cluster has not agreed on.
   * A node loads such a file on a reload or a restart.
   */
  get isUncommitted(): boolean {
    const { earlier, hash, passed } = this.saved;
    return earlier.length > 0 && hash !== passed?.hash;
  }

  /**
   * The revision number for the next version of cluster.toml. It is higher than every known number,
   * including those of files that only one node has loaded.
   */
  get nextNumber(): number {
    const { settings, loadedRecords } = this.replica;
    const known = [this.saved, COMMITTED_REVISION_REGISTER.read(settings), ...loadedRecords];
    return 1 + Math.max(...known.map((record) => record?.revision.number ?? 0));
  }

  install(
    { id, revision }: EncryptedConfigRevision,
    text: string,
    discarded: SavedConfigRevision["discarded"],
  ): void {
    const hash = hashOfConfigText(text);
    this.text = text;
    const passed = { id, number: revision.number, hash };
    this.#activate({ revision, hash, earlier: [], passed, discarded });
  }

  /**
   * Marks a cluster-wide version of cluster.toml as already loaded, without activating it. Use this
   * if the node loaded the same text earlier and has since loaded a different file.
   */
  pass(entry: EncryptedConfigRevision): void {
    this.saved = { ...this.saved, passed: this.ancestorOf(entry) };
  }

  /**
   * Records that this node has reloaded a cluster.toml that differs from the last version that the
   * cluster agreed on.
   */
  reload(text: string, now: Instant): void {
    this.isFromStart &&= text === this.text;
    this.#load(text, "reload", now);
  }

  /**
   * Assigns a revision number to a cluster.toml that was read from disk. If another node has
   * already loaded the same file, this node reuses that node's revision.
   */
  #load(text: string, what: string, now: Instant): void {
    const before = this.saved;
    const hash = hashOfConfigText(text);
    if (hash === before.hash) return;
    this.text = text;
    const own = this.#describe(this.nextNumber, before.revision.digest, what, now);
    const shared = this.replica.loadedRecords.find(({ digest, revision }) =>
      digest === own.digest && revision.number > before.revision.number
    );
    const earlier = [...before.earlier, before.hash].slice(-MAX_REMEMBERED_REVISIONS);
    this.#activate({ revision: shared?.revision ?? own, hash, earlier, discarded: null });
  }

  ancestorOf(entry: EncryptedConfigRevision | null): SavedConfigRevision["passed"] {
    if (entry === null) return null;
    const hash = hashOfConfigText(this.replica.contentOf(entry)?.text ?? entry.sealed);
    return { id: entry.id, number: entry.revision.number, hash };
  }

  /**
   * Determines which version of cluster.toml this node has loaded, if the daemon has no saved
   * record of it. The record can also be lost in a downgrade of hb. The runtime settings survive a
   * downgrade, so the version is looked up there.
   */
  #initial(now: Instant): SavedConfigRevision {
    const { settings, parts: { self } } = this.replica;
    const [head, own] = [
      COMMITTED_REVISION_REGISTER.read(settings),
      configInstallResultRegisterOf(self).read(settings),
    ];
    const installed = own?.id === head?.id && own?.state !== "failed" ? head : null;
    const passed = this.ancestorOf(installed);
    const revision = installed?.revision ?? this.#describe(1, null, "first start", now);
    const hash = passed?.hash ?? hashOfConfigText(this.text);
    return { revision, hash, earlier: [], passed, staged: null, discarded: null };
  }

  #describe(number: number, parent: string | null, what: string, now: Instant): ConfigRevision {
    const { self: node, change, wall } = this.replica.parts;
    const digest = keyedDigestOfConfigText(this.text, change.keys);
    return { number, digest, parent, who: null, node, when: Math.round(wall.at(now)), what };
  }

  #activate(changes: Partial<SavedConfigRevision>): void {
    this.saved = { ...this.saved, ...changes };
    this.replica.out.push({ kind: "revision", revision: this.saved.revision, text: this.text });
  }
}
