/** The revision that this node has loaded. A file from a reload or a restart becomes one too. */
import * as v from "valibot";
import { hashOfText } from "../config/mod.ts";
import { type Instant, NAME, type Read, REVISION, type Revision, WHOLE } from "../model/mod.ts";
import {
  ANCESTOR,
  COMMITTED,
  committedId,
  type Entry,
  installOf,
  nextNumber,
  publicDigest,
  RELOADED,
  stampOf,
} from "./records.ts";
import type { Replica } from "./replica.ts";

export const SAVED_REVISION = v.object({
  revision: REVISION,
  hash: NAME,
  /** If the revision was loaded from disk: the hashes of the files before it, oldest first. */
  earlier: v.array(NAME),
  /** The last committed entry that this node installed, or knows its own file to supersede. */
  passed: v.nullable(ANCESTOR),
  /** The entry that this node staged, and the hash of cluster.toml at that time. */
  staged: v.nullable(v.object({ id: NAME, over: NAME })),
  /** A revision that lost against a fork, and the suffix of its backup. The next revision clears it. */
  discarded: v.nullable(v.object({ number: WHOLE, backup: NAME })),
});
export interface SavedRevision extends Read<typeof SAVED_REVISION> {}

/** The number of ancestors of each kind that a returning node's file is compared with. */
export const ANCESTORS_KEPT = 32;

export class LoadedRevision {
  saved: SavedRevision;
  /** The last reload record that was compared with this node's file. */
  #compared: object | null = null;

  constructor(
    private readonly replica: Replica,
    public text: string,
    saved: SavedRevision | null,
    now: Instant,
  ) {
    const before = this.saved = saved ?? this.#initial(now);
    const head = this.missing;
    // The previous daemon may have ended between installing the file and saving its state.
    if (head !== null && replica.contentOf(head)?.text === text) this.install(head, text, null);
    else this.load(text, "restart", now);
    if (this.saved === before) this.#activate({});
  }

  /** The committed entry, if this node has neither installed nor superseded it. */
  get missing(): Entry | null {
    const head = COMMITTED.read(this.replica.settings);
    return head?.id === this.saved.passed?.id ? null : head;
  }

  install({ id, revision }: Entry, text: string, discarded: SavedRevision["discarded"]): void {
    const hash = hashOfText(text);
    this.text = text;
    const passed = { id, number: revision.number, hash };
    this.#activate({ revision, hash, earlier: [], passed, discarded });
  }

  /** Records a file that no transaction installed. Nodes that load the same file share one revision. */
  load(text: string, what: string, now: Instant): void {
    const { replica, saved: before } = this;
    const hash = hashOfText(text);
    if (hash === before.hash) return;
    this.text = text;
    const earlier = [...before.earlier, before.hash].slice(-ANCESTORS_KEPT);
    this.saved = { ...before, hash, earlier, discarded: null };
    if (this.#adoptReload(before.revision.number + 1)) return;
    const number = nextNumber(replica.settings, before.revision.number);
    const revision = this.#describe(number, before.revision.digest, what, now);
    const record = { after: before.passed?.id ?? null, revision };
    const stamp = stampOf(number, `${revision.node} ${revision.digest}`);
    replica.update(RELOADED.write(replica.settings, record, stamp));
    this.#activate({ revision });
  }

  /** Adopts the revision under which another node has loaded the same file. */
  settle(): void {
    const record = RELOADED.read(this.replica.settings);
    if (record === this.#compared) return;
    this.#compared = record;
    if (JSON.stringify(record?.revision) === JSON.stringify(this.saved.revision)) return;
    this.#adoptReload(this.saved.revision.number);
  }

  #adoptReload(lowest: number): boolean {
    const { settings, parts: { change } } = this.replica;
    const record = RELOADED.read(settings);
    if (record === null || record.after !== committedId(settings)) return false;
    const { revision } = record;
    const isSame = change.keys.some((key) => publicDigest(this.text, [key]) === revision.digest);
    if (revision.number < lowest || !isSame) return false;
    this.#activate({ revision, passed: this.ancestorOf(this.missing) ?? this.saved.passed });
    return true;
  }

  ancestorOf(entry: Entry | null): SavedRevision["passed"] {
    if (entry === null) return null;
    const hash = hashOfText(this.replica.contentOf(entry)?.text ?? entry.sealed);
    return { id: entry.id, number: entry.revision.number, hash };
  }

  /** An older hb drops the saved revision but keeps the settings, which show what was installed. */
  #initial(now: Instant): SavedRevision {
    const { settings, parts: { self } } = this.replica;
    const [head, own] = [COMMITTED.read(settings), installOf(self).read(settings)];
    const installed = own?.id === head?.id && own?.state !== "failed" ? head : null;
    const passed = this.ancestorOf(installed);
    const revision = installed?.revision ?? this.#describe(1, null, "first start", now);
    const hash = passed?.hash ?? hashOfText(this.text);
    return { revision, hash, earlier: [], passed, staged: null, discarded: null };
  }

  #describe(number: number, parent: string | null, what: string, now: Instant): Revision {
    const { self: node, change, wall } = this.replica.parts;
    const digest = publicDigest(this.text, change.keys);
    return { number, digest, parent, who: null, node, when: Math.round(wall.at(now)), what };
  }

  #activate(changes: Partial<SavedRevision>): void {
    this.saved = { ...this.saved, ...changes };
    this.replica.out.push({ kind: "revision", revision: this.saved.revision, text: this.text });
  }
}
