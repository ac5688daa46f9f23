/** The replicated records of configuration transactions. See docs/internals/configuration-protocol.md. */
import * as v from "valibot";
import { digestOfSealed, openText, sealText } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  type Keys,
  NAME,
  named,
  type NodeName,
  type Read,
  REVISION,
  type Settings,
  type Stamp,
  WHOLE,
} from "../../model/mod.ts";
import { TRIAL_REPORT } from "./check_trials.ts";
import { Register } from "./register.ts";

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
export interface Entry extends Read<typeof ENTRY> {}

export const ANCESTOR = v.object({ id: NAME, number: WHOLE, hash: NAME });

/**
 * The encrypted part of an entry. It includes the file hashes, because plain hashes would allow
 * guessing the files' passwords.
 */
const CONTENT = v.object({
  text: v.string(),
  /** Hashes of the files that an online node may have. Null allows any file (`--force`). */
  expects: v.nullable(v.array(NAME)),
  /** The latest committed ancestors, oldest first. */
  ancestors: v.array(ANCESTOR),
  /** `ancestors` has every committed ancestor from this revision number on. */
  completeFrom: WHOLE,
  /** Hashes of the latest earlier files that were loaded from disk. */
  reloaded: v.array(NAME),
  withoutQuorum: v.boolean(),
  /** Accepts health checks that fail their trial. A null `expects` implies it. */
  forceChecks: v.optional(v.boolean()),
  /** Every node that voted for the entry had already loaded its text from disk. */
  fromDisk: v.optional(v.boolean()),
});
export interface Content extends Read<typeof CONTENT> {}

/**
 * The current proposal, stamped with its ballot. `entry` is null if the round only completes the
 * accepted entry.
 */
export const PROPOSAL = new Register(
  "proposal",
  v.object({ node: named<NodeName>(), entry: v.nullable(ENTRY) }),
);
/** The accepted entry, stamped with its ballot. */
export const ACCEPTED = new Register<Entry>("accepted", ENTRY);
/**
 * The committed entry, stamped with its revision number and id. The id breaks ties between forks.
 */
export const COMMITTED = new Register<Entry>("committed", ENTRY);

const VOTE = v.object({
  ballot: NAME,
  state: v.picklist(["prepared", "accepted", "rejected"]),
  why: v.string(),
  /** Absent if the node has tried no health check. */
  trials: v.optional(TRIAL_REPORT),
});
export interface Vote extends Read<typeof VOTE> {}

const INSTALL = v.object({
  id: NAME,
  number: WHOLE,
  /** "replaced" means that the node has since loaded another file. */
  state: v.picklist(["installed", "replaced", "failed"]),
  why: v.string(),
});
export interface Install extends Read<typeof INSTALL> {}

const LOADED = v.object({
  revision: REVISION,
  /** The digest of the text under the current key. The revision's own digest may use a retired key. */
  digest: NAME,
  /** True if the revision is uncommitted and the node may propose it. */
  mayPropose: v.boolean(),
});
export interface Loaded extends Read<typeof LOADED> {}

function perNode<Value>(
  name: string,
  schema: v.GenericSchema<unknown, Value>,
): (node: NodeName) => Register<Value> {
  const registers = new Map<NodeName, Register<Value>>();
  return (node) => {
    const register = registers.get(node) ?? new Register(`${name}/${node}`, schema);
    registers.set(node, register);
    return register;
  };
}

/** The per-node registers. Each node writes only its own. */
export const voteOf = perNode<Vote>("vote", VOTE);
export const installOf = perNode<Install>("install", INSTALL);
export const loadedOf = perNode<Loaded>("loaded", LOADED);

export const stampOf = (counter: number, tieBreak: string): Stamp => ({
  counter,
  by: tieBreak as NodeName,
});

export const ballotName = ({ counter, by }: Stamp): string => `${counter} ${by}`;

export const committedId = (settings: Settings): string | null =>
  COMMITTED.read(settings)?.id ?? null;

/**
 * Returns the accepted entry that a quorum may have chosen, or null. No other entry may take its
 * place.
 */
export function undecidedEntry(settings: Settings): Entry | null {
  const entry = ACCEPTED.read(settings);
  return entry !== null && entry.after === committedId(settings) ? entry : null;
}

export const publicDigest = (text: string, keys: Keys): string =>
  digestOfSealed(sealText(text, keys));

export const sealContent = (content: Content, keys: Keys): string =>
  sealText(JSON.stringify(content), keys);

const opened = new WeakMap<Entry, Content>();

export function openContent(entry: Entry, keys: Keys): Result<Content, string> {
  const known = opened.get(entry);
  if (known !== undefined) return ok(known);
  const json = openText(entry.sealed, keys);
  if (!json.ok) return json;
  try {
    const content = v.parse(CONTENT, JSON.parse(json.value));
    opened.set(entry, content);
    return ok(content);
  } catch {
    return refuse("this version of hb cannot read the revision");
  }
}
