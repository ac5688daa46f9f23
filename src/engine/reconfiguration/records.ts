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
  /** The ballot that first proposed the entry. */
  id: NAME,
  /** The id of the committed entry that this one follows, or null for the first. */
  after: v.nullable(NAME),
  revision: REVISION,
  /** The encrypted `Content`. */
  sealed: v.string(),
});
/** A revision that a transaction distributes. */
export interface RevisionEntry extends Infer<typeof ENTRY> {}

export const REVISION_ANCESTOR = v.object({ id: NAME, number: WHOLE_NUMBER, hash: NAME });

/**
 * The encrypted part of an entry. It includes the file hashes, because plain hashes would allow
 * guessing the files' passwords.
 */
const CONTENT = v.object({
  text: v.string(),
  /** Hashes of the files that an online node may have. Null allows any file (`--force`). */
  expects: v.nullable(v.array(NAME)),
  /** The latest committed ancestors, oldest first. */
  ancestors: v.array(REVISION_ANCESTOR),
  /** `ancestors` has every committed ancestor from this revision number on. */
  completeFrom: WHOLE_NUMBER,
  /** Hashes of the latest earlier files that were loaded from disk. */
  reloaded: v.array(NAME),
  withoutQuorum: v.boolean(),
  /** Accepts health checks that fail their trial. A null `expects` implies it. */
  forceChecks: v.optional(v.boolean()),
  /** Every node that voted for the entry had already loaded its text from disk. */
  fromDisk: v.optional(v.boolean()),
});
export interface EntryContent extends Infer<typeof CONTENT> {}

/**
 * The current proposal, stamped with its ballot. `entry` is null if the round only completes the
 * accepted entry.
 */
export const PROPOSAL = new SettingsRegister(
  "proposal",
  v.object({ node: nameSchema<NodeName>(), entry: v.nullable(ENTRY) }),
);
/** The accepted entry, stamped with its ballot. */
export const ACCEPTED = new SettingsRegister<RevisionEntry>("accepted", ENTRY);
/**
 * The committed entry, stamped with its revision number and id. The id breaks ties between forks.
 */
export const COMMITTED = new SettingsRegister<RevisionEntry>("committed", ENTRY);

const VOTE = v.object({
  ballot: NAME,
  state: v.picklist(["prepared", "accepted", "rejected"]),
  why: v.string(),
  /** Absent if the node has tried no health check. */
  trials: v.optional(TRIAL_REPORT),
});
export interface TransactionVote extends Infer<typeof VOTE> {}

const INSTALL = v.object({
  id: NAME,
  number: WHOLE_NUMBER,
  /** "replaced" means that the node has since loaded another file. */
  state: v.picklist(["installed", "replaced", "failed"]),
  why: v.string(),
});
export interface InstallRecord extends Infer<typeof INSTALL> {}

const LOADED = v.object({
  revision: REVISION,
  /** The digest of the text under the current key. The revision's own digest may use a retired key. */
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

/** The per-node registers. Each node writes only its own. */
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
 * Returns the accepted entry that a quorum may have chosen, or null. No other entry may take its
 * place.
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
