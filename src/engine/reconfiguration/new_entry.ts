/** Builds a new revision of cluster.toml to propose as the successor of the committed one. */
import {
  type ConfigRevision,
  type Instant,
  jsonByteLength,
  MAX_SETTINGS_BYTES,
  type SettingLogicalTimestamp,
} from "../../model/mod.ts";
import { type LoadedConfigRevisionTracker, MAX_REMEMBERED_REVISIONS } from "./loaded_revision.ts";
import {
  COMMITTED_REVISION_REGISTER,
  committedConfigRevisionId,
  CONFIG_PAXOS_PROPOSAL_REGISTER,
  type ConfigRevisionContent,
  type EncryptedConfigRevision,
  encryptRevisionContent,
  formatPaxosBallot,
} from "./records.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

type Ancestry = Pick<ConfigRevisionContent, "ancestors" | "completeFrom" | "reloaded">;
export type ConfigRevisionWithoutAncestry = Omit<ConfigRevisionContent, keyof Ancestry>;

/**
 * Builds a Paxos proposal for a new version of cluster.toml, and returns it with its ballot number.
 * Proposals are replicated as part of the runtime settings. Returns null if those settings would
 * become too large.
 */
export function buildConfigRevisionProposal(
  replica: ConfigTransactionReplica,
  loaded: LoadedConfigRevisionTracker,
  content: ConfigRevisionWithoutAncestry,
  revision: ConfigRevision,
  now: Instant,
): { readonly ballot: SettingLogicalTimestamp; readonly entry: EncryptedConfigRevision } | null {
  const { settings, parts: { change, membership } } = replica;
  const sealed = encryptRevisionContent(
    { ...content, ...ancestryOf(replica, loaded) },
    change.keys,
  );
  // Check that the replicated runtime settings stay within their size limit. They will contain the
  // encrypted cluster.toml twice: once as the Paxos proposal, and once as the accepted value.
  if (jsonByteLength(settings) + 2.2 * sealed.length > MAX_SETTINGS_BYTES) return null;
  const ballot = replica.nextStamp(CONFIG_PAXOS_PROPOSAL_REGISTER, now);
  return {
    ballot,
    entry: {
      id: formatPaxosBallot(ballot),
      after: committedConfigRevisionId(settings),
      revision,
      sealed,
      ...membership.override(now) !== null &&
        { overrideBase: COMMITTED_REVISION_REGISTER.stamp(settings)?.counter ?? 0 },
    },
  };
}

/**
 * Returns the earlier versions of cluster.toml that led to the proposed version. A node may safely
 * overwrite its own cluster.toml if the file matches one of them.
 */
function ancestryOf(
  replica: ConfigTransactionReplica,
  loaded: LoadedConfigRevisionTracker,
): Ancestry {
  const { earlier, hash, passed } = loaded.saved;
  const head = COMMITTED_REVISION_REGISTER.read(replica.settings);
  const before = replica.contentOf(head);
  const parent = head?.id === passed?.id ? passed : loaded.ancestorOf(head);
  const ancestors = [...before?.ancestors ?? [], ...parent === null ? [] : [parent]];
  const uncommitted = [...earlier, hash].filter((one) => one !== parent?.hash);
  return {
    ancestors: ancestors.slice(-MAX_REMEMBERED_REVISIONS),
    completeFrom: ancestors.at(-MAX_REMEMBERED_REVISIONS)?.number ?? before?.completeFrom ??
      parent?.number ??
      0,
    reloaded: [...before?.reloaded ?? [], ...uncommitted].slice(-MAX_REMEMBERED_REVISIONS),
  };
}
