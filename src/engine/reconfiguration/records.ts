/**
 * Defines the replicated values with which the nodes agree on a change to cluster.toml. See
 * src/engine/reconfiguration/README.md.
 */
import * as v from "valibot";
import { decryptConfigText, digestOfEncryptedText, encryptConfigText } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  brandedNameSchema,
  type ClusterKeys,
  type Infer,
  LENGTH_LIMITED_NAME_SCHEMA,
  type NodeName,
  REVISION_SCHEMA,
  type RuntimeSettingsByKey,
  type SettingLogicalTimestamp,
  WHOLE_NUMBER_SCHEMA,
} from "../../model/mod.ts";
import { PROPOSED_HEALTH_CHECKS_REPORT_SCHEMA } from "./check_trials.ts";
import { ReplicatedJsonRegister } from "./register.ts";

const REVISION_ENTRY_SCHEMA = v.object({
  /** The revision's ID. It is the Paxos ballot in which the revision was first proposed. */
  id: LENGTH_LIMITED_NAME_SCHEMA,
  /** The id of the committed revision that this one follows, or null for the first. */
  after: v.nullable(LENGTH_LIMITED_NAME_SCHEMA),
  revision: REVISION_SCHEMA,
  /** The encrypted `ConfigRevisionContent`, which includes the text of cluster.toml. */
  sealed: v.string(),
  /**
   * Set if the revision was proposed under a quorum override. It is the number of the latest
   * ancestor that was not, or 0.
   */
  overrideBase: v.optional(REVISION_SCHEMA.entries.number),
});
/** A revision of cluster.toml, in the form in which it is proposed and replicated. */
export interface EncryptedConfigRevision extends Infer<typeof REVISION_ENTRY_SCHEMA> {}

export const ANCESTOR_CONFIG_REVISION_SCHEMA = v.object({
  id: LENGTH_LIMITED_NAME_SCHEMA,
  number: WHOLE_NUMBER_SCHEMA,
  hash: LENGTH_LIMITED_NAME_SCHEMA,
});

/**
 * The encrypted part of a replicated cluster.toml revision. The hashes of earlier files are
 * encrypted along with the text. With a plain hash, an attacker could test guesses for the
 * passwords in a file.
 */
const REVISION_CONTENT_SCHEMA = v.object({
  text: v.string(),
  /**
   * The hashes of the cluster.toml versions that this revision may replace. A node whose file has
   * another hash rejects the revision. Null (`--force`) means that any version may be replaced.
   */
  expects: v.nullable(v.array(LENGTH_LIMITED_NAME_SCHEMA)),
  /** The most recent committed revisions before this one, oldest first. */
  ancestors: v.array(ANCESTOR_CONFIG_REVISION_SCHEMA),
  /**
   * `ancestors` lists every committed revision from this number onwards. Earlier revisions may be
   * missing from it.
   */
  completeFrom: WHOLE_NUMBER_SCHEMA,
  /**
   * The hashes of recent cluster.toml versions that were reloaded from disk without a cluster-wide
   * commit.
   */
  reloaded: v.array(LENGTH_LIMITED_NAME_SCHEMA),
  withoutQuorum: v.boolean(),
  /**
   * Changed health checks are tested before a configuration change is committed. If this flag is
   * true, a failed test does not block the change. `--force` has the same effect, and is recorded
   * as `expects: null`.
   */
  forceChecks: v.optional(v.boolean()),
  /**
   * True if every node that voted for this revision had already loaded the same cluster.toml from
   * its own disk.
   */
  fromDisk: v.optional(v.boolean()),
});
export interface ConfigRevisionContent extends Infer<typeof REVISION_CONTENT_SCHEMA> {}

/**
 * The replicated value that stores the current Paxos proposal for cluster.toml. Its logical
 * timestamp serves as the Paxos ballot number. `entry` is the proposed revision. It is null if the
 * round only completes a revision that was already accepted.
 */
export const CONFIG_PAXOS_PROPOSAL_REGISTER = new ReplicatedJsonRegister(
  "proposal",
  v.object({ node: brandedNameSchema<NodeName>(), entry: v.nullable(REVISION_ENTRY_SCHEMA) }),
);
/**
 * The replicated value that stores the cluster.toml revision accepted in Paxos phase 2. Its logical
 * timestamp is the Paxos ballot.
 */
export const ACCEPTED_REVISION_REGISTER = new ReplicatedJsonRegister<EncryptedConfigRevision>(
  "accepted",
  REVISION_ENTRY_SCHEMA,
);
/**
 * The replicated value that stores the latest committed revision of cluster.toml. Revisions are
 * ordered by `commitStampOf`.
 */
export const COMMITTED_REVISION_REGISTER = new ReplicatedJsonRegister<EncryptedConfigRevision>(
  "committed",
  REVISION_ENTRY_SCHEMA,
);

const VOTE_SCHEMA = v.object({
  ballot: LENGTH_LIMITED_NAME_SCHEMA,
  state: v.picklist(["prepared", "accepted", "rejected"]),
  why: v.string(),
  /**
   * The results of the node's test runs of the health checks that the proposed configuration
   * changes. Absent if it ran none.
   */
  trials: v.optional(PROPOSED_HEALTH_CHECKS_REPORT_SCHEMA),
});
export interface ConfigChangePaxosVote extends Infer<typeof VOTE_SCHEMA> {}

const INSTALL_RECORD_SCHEMA = v.object({
  id: LENGTH_LIMITED_NAME_SCHEMA,
  number: WHOLE_NUMBER_SCHEMA,
  /**
   * The result of installing the configuration revision on the node. "replaced" means that the
   * installation succeeded, but the node has since loaded a different cluster.toml.
   */
  state: v.picklist(["installed", "replaced", "failed"]),
  why: v.string(),
});
export interface ConfigInstallResultRecord extends Infer<typeof INSTALL_RECORD_SCHEMA> {}

const LOADED_RECORD_SCHEMA = v.object({
  revision: REVISION_SCHEMA,
  /**
   * A keyed hash of the loaded cluster.toml, computed with the current cluster key. After a key
   * rotation it can differ from `revision.digest`, which may have been computed with the old key.
   */
  digest: LENGTH_LIMITED_NAME_SCHEMA,
  /**
   * True if the loaded revision of cluster.toml is not committed yet, and the node may propose it
   * to the cluster.
   */
  mayPropose: v.boolean(),
});
export interface LoadedConfigRevisionRecord extends Infer<typeof LOADED_RECORD_SCHEMA> {}

function perNode<Value>(
  name: string,
  schema: v.GenericSchema<unknown, Value>,
): (node: NodeName) => ReplicatedJsonRegister<Value> {
  const registers = new Map<NodeName, ReplicatedJsonRegister<Value>>();
  return (node) => {
    const register = registers.get(node) ?? new ReplicatedJsonRegister(`${name}/${node}`, schema);
    registers.set(node, register);
    return register;
  };
}

/**
 * Three replicated values per node: its Paxos vote, the result of installing a cluster.toml
 * revision, and the revision that it has loaded. A node writes only its own values.
 */
export const paxosVoteRegisterOf = perNode<ConfigChangePaxosVote>("vote", VOTE_SCHEMA);
export const configInstallResultRegisterOf = perNode<ConfigInstallResultRecord>(
  "install",
  INSTALL_RECORD_SCHEMA,
);
export const loadedConfigRevisionRegisterOf = perNode<LoadedConfigRevisionRecord>(
  "loaded",
  LOADED_RECORD_SCHEMA,
);

export const makeLogicalTimestamp = (
  counter: number,
  tieBreak: string,
): SettingLogicalTimestamp => ({
  counter,
  by: tieBreak as NodeName,
});

/**
 * Orders committed revisions by number, and then by id. Revisions from a quorum override rank
 * directly above their base, so they lose to any revision that the absent nodes committed since.
 * "~" sorts after every id.
 */
export const commitStampOf = (
  { id, revision: { number }, overrideBase }: EncryptedConfigRevision,
): SettingLogicalTimestamp =>
  overrideBase === undefined
    ? makeLogicalTimestamp(number, id)
    : makeLogicalTimestamp(overrideBase, `~${String(number).padStart(13, "0")} ${id}`);

export const formatPaxosBallot = ({ counter, by }: SettingLogicalTimestamp): string =>
  `${counter} ${by}`;

export const committedConfigRevisionId = (settings: RuntimeSettingsByKey): string | null =>
  COMMITTED_REVISION_REGISTER.read(settings)?.id ?? null;

/**
 * Returns the cluster.toml revision that was accepted in Paxos but is not committed yet, or null. A
 * majority may already have accepted it, so no other revision may replace it.
 */
export function acceptedUncommittedRevision(
  settings: RuntimeSettingsByKey,
): EncryptedConfigRevision | null {
  const entry = ACCEPTED_REVISION_REGISTER.read(settings);
  return entry !== null && entry.after === committedConfigRevisionId(settings) ? entry : null;
}

export const keyedDigestOfConfigText = (text: string, keys: ClusterKeys): string =>
  digestOfEncryptedText(encryptConfigText(text, keys));

export const encryptRevisionContent = (content: ConfigRevisionContent, keys: ClusterKeys): string =>
  encryptConfigText(JSON.stringify(content), keys);

const opened = new WeakMap<EncryptedConfigRevision, ConfigRevisionContent>();

export function decryptRevisionContent(
  entry: EncryptedConfigRevision,
  keys: ClusterKeys,
): Result<ConfigRevisionContent, string> {
  const known = opened.get(entry);
  if (known !== undefined) return ok(known);
  const json = decryptConfigText(entry.sealed, keys);
  if (!json.ok) return json;
  try {
    const content = v.parse(REVISION_CONTENT_SCHEMA, JSON.parse(json.value));
    opened.set(entry, content);
    return ok(content);
  } catch {
    return refuse("this version of hb cannot read the revision");
  }
}
