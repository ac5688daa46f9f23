/** The replicated records of configuration transactions. See docs/internals/configuration-protocol.md. */
import * as v from "valibot";
import { decryptConfigText, digestOfEncryptedText, encryptConfigText } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  type ClusterKeys,
  type Infer,
  NAME,
  nameSchema,
  type NodeName,
  REVISION,
  type Settings,
  type SettingStamp,
  WHOLE_NUMBER,
} from "../../model/mod.ts";
import { TRIAL_REPORT } from "./check_trials.ts";
import { SettingsRegister } from "./register.ts";

const ENTRY = v.object({
  /** The Paxos ballot that first proposed this revision. */
  id: NAME,
  /** The id of the committed revision that this one follows, or null for the first. */
  after: v.nullable(NAME),
  revision: REVISION,
  /** The encrypted `RevisionContent`, which includes the text of cluster.toml. */
  sealed: v.string(),
});
/** A revision of cluster.toml, in the form in which it is proposed and replicated. */
export interface RevisionEntry extends Infer<typeof ENTRY> {}

export const REVISION_ANCESTOR = v.object({ id: NAME, number: WHOLE_NUMBER, hash: NAME });

/**
 * The encrypted part of a replicated revision. The file hashes are encrypted too, because plain
 * hashes would allow guessing the passwords in cluster.toml.
 */
const CONTENT = v.object({
  text: v.string(),
  /**
   * A node rejects the revision unless its cluster.toml has one of these hashes. Null allows any
   * file (`--force`).
   */
  expects: v.nullable(v.array(NAME)),
  /** The most recent committed revisions before this one, oldest first. */
  ancestors: v.array(REVISION_ANCESTOR),
  /** `ancestors` lists every earlier committed revision from this revision number on. */
  completeFrom: WHOLE_NUMBER,
  /**
   * The hashes of the most recent earlier versions of cluster.toml that were loaded from disk
   * without a commit.
   */
  reloaded: v.array(NAME),
  withoutQuorum: v.boolean(),
  /**
   * If true, the revision is accepted even if its health checks fail their trial run. A null
   * `expects` implies it.
   */
  forceChecks: v.optional(v.boolean()),
  /** True if every node that voted for this revision had already loaded its text from disk. */
  fromDisk: v.optional(v.boolean()),
});
export interface EntryContent extends Infer<typeof CONTENT> {}

/**
 * The current Paxos proposal, stamped with its ballot. `entry` is null if the round only completes
 * a revision that was already accepted.
 */
export const PROPOSAL = new SettingsRegister(
  "proposal",
  v.object({ node: nameSchema<NodeName>(), entry: v.nullable(ENTRY) }),
);
/** The revision that was accepted in Paxos phase 2, stamped with its ballot. */
export const ACCEPTED = new SettingsRegister<RevisionEntry>("accepted", ENTRY);
/**
 * The latest committed revision, stamped with its number and id. The id breaks the tie if two
 * partitions commit the same number.
 */
export const COMMITTED = new SettingsRegister<RevisionEntry>("committed", ENTRY);

const VOTE = v.object({
  ballot: NAME,
  state: v.picklist(["prepared", "accepted", "rejected"]),
  why: v.string(),
  /** The results of the node's trial runs of changed health checks. Absent if it ran none. */
  trials: v.optional(TRIAL_REPORT),
});
export interface TransactionVote extends Infer<typeof VOTE> {}

const INSTALL = v.object({
  id: NAME,
  number: WHOLE_NUMBER,
  /**
   * "replaced" means that the node installed the revision but has since loaded another
   * cluster.toml.
   */
  state: v.picklist(["installed", "replaced", "failed"]),
  why: v.string(),
});
export interface InstallRecord extends Infer<typeof INSTALL> {}

const LOADED = v.object({
  revision: REVISION,
  /**
   * The digest of the loaded cluster.toml under the current cluster key. `revision.digest` may use
   * a retired key.
   */
  digest: NAME,
  /** True if the revision is uncommitted and the node may propose it. */
  mayPropose: v.boolean(),
});
export interface LoadedRecord extends Infer<typeof LOADED> {}

function perNode<Value>(
  name: string,
  schema: v.GenericSchema<unknown, Value>,
): (node: NodeName) => SettingsRegister<Value> {
  const registers = new Map<NodeName, SettingsRegister<Value>>();
  return (node) => {
    const register = registers.get(node) ?? new SettingsRegister(`${name}/${node}`, schema);
    registers.set(node, register);
    return register;
  };
}

/**
 * The replicated values that hold each node's vote, installation result and loaded revision. Each
 * node writes only its own.
 */
export const voteRegisterOf = perNode<TransactionVote>("vote", VOTE);
export const installRegisterOf = perNode<InstallRecord>("install", INSTALL);
export const loadedRegisterOf = perNode<LoadedRecord>("loaded", LOADED);

export const stampOf = (counter: number, tieBreak: string): SettingStamp => ({
  counter,
  by: tieBreak as NodeName,
});

export const ballotName = ({ counter, by }: SettingStamp): string => `${counter} ${by}`;

export const committedId = (settings: Settings): string | null =>
  COMMITTED.read(settings)?.id ?? null;

/**
 * Returns the revision that was accepted but is not committed yet, or null. A quorum may have
 * chosen it, so no other revision may take its place.
 */
export function undecidedEntry(settings: Settings): RevisionEntry | null {
  const entry = ACCEPTED.read(settings);
  return entry !== null && entry.after === committedId(settings) ? entry : null;
}

export const publicDigest = (text: string, keys: ClusterKeys): string =>
  digestOfEncryptedText(encryptConfigText(text, keys));

export const sealContent = (content: EntryContent, keys: ClusterKeys): string =>
  encryptConfigText(JSON.stringify(content), keys);

const opened = new WeakMap<RevisionEntry, EntryContent>();

export function openContent(entry: RevisionEntry, keys: ClusterKeys): Result<EntryContent, string> {
  const known = opened.get(entry);
  if (known !== undefined) return ok(known);
  const json = decryptConfigText(entry.sealed, keys);
  if (!json.ok) return json;
  try {
    const content = v.parse(CONTENT, JSON.parse(json.value));
    opened.set(entry, content);
    return ok(content);
  } catch {
    return refuse("this version of hb cannot read the revision");
  }
}
