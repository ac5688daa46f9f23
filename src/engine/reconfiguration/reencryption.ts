/**
 * The nodes replicate an encrypted copy of cluster.toml. This module re-encrypts that copy when a
 * key rotation removes its key, so that new nodes can still decrypt it.
 */
import { decryptConfigText } from "../../config/mod.ts";
import { MAX_NAME_LENGTH } from "../../model/mod.ts";
import type { LoadedConfigRevisionTracker } from "./loaded_revision.ts";
import {
  COMMITTED_REVISION_REGISTER,
  type ConfigRevisionContent,
  type EncryptedConfigRevision,
  encryptRevisionContent,
  makeLogicalTimestamp,
} from "./records.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

export class RevisionReencryptor {
  /**
   * Identifies the cluster.toml version and the cluster keys for which re-encryption was last
   * considered. It is not considered again until one of them changes. Without this limit, nodes
   * with different keys would keep overwriting each other's encrypted copy.
   */
  #checked = "";

  constructor(
    private readonly replica: ConfigTransactionReplica,
    private readonly loaded: LoadedConfigRevisionTracker,
  ) {}

  settle(): void {
    const { settings, parts: { change } } = this.replica;
    const [entry, stamp] = [
      COMMITTED_REVISION_REGISTER.read(settings),
      COMMITTED_REVISION_REGISTER.stamp(settings),
    ];
    if (entry === null || stamp === null || stamp.by.length >= MAX_NAME_LENGTH) return;
    const state = `${entry.id} ${change.heartbeatFields.keys}`;
    if (state === this.#checked) return;
    this.#checked = state;
    // `contentOf` caches the decrypted cluster.toml. It can therefore return the content even if
    // the key that encrypted it has been removed.
    const content = this.replica.contentOf(entry) ?? this.#rebuild(entry);
    if (content === null || decryptConfigText(entry.sealed, change.keys).ok) return;
    const renewed = { ...entry, sealed: encryptRevisionContent(content, change.keys) };
    this.replica.update(
      COMMITTED_REVISION_REGISTER.write(
        settings,
        renewed,
        makeLogicalTimestamp(stamp.counter, `${stamp.by}!`),
      ),
    );
  }

  /**
   * Rebuilds the cluster's committed copy of cluster.toml from the local file. This is needed if
   * the daemon restarted with new keys and can no longer decrypt that copy. The rebuilt copy lacks
   * the list of earlier versions.
   */
  #rebuild(
    { id, revision: { number: completeFrom } }: EncryptedConfigRevision,
  ): ConfigRevisionContent | null {
    const { text, saved: { hash, passed } } = this.loaded;
    return passed?.id === id && passed.hash === hash
      ? { text, expects: [], ancestors: [], completeFrom, reloaded: [], withoutQuorum: false }
      : null;
  }
}
