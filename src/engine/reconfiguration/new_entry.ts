/** Builds the successor of the committed entry. */
import {
  type Instant,
  jsonBytes,
  type Revision,
  SETTINGS_BYTES,
  type Stamp,
} from "../../model/mod.ts";
import { ANCESTORS_KEPT, type LoadedRevision } from "./loaded_revision.ts";
import {
  ballotName,
  COMMITTED,
  committedId,
  type Content,
  type Entry,
  PROPOSAL,
  sealContent,
} from "./records.ts";
import type { Replica } from "./replica.ts";

type Ancestry = Pick<Content, "ancestors" | "completeFrom" | "reloaded">;
export type NewContent = Omit<Content, keyof Ancestry>;

/** Returns null if the settings have no room for the entry. */
export function draftEntry(
  replica: Replica,
  loaded: LoadedRevision,
  content: NewContent,
  revision: Revision,
  now: Instant,
): { readonly ballot: Stamp; readonly entry: Entry } | null {
  const { settings, parts: { change } } = replica;
  const sealed = sealContent({ ...content, ...ancestryOf(replica, loaded) }, change.keys);
  // The proposal and the accepted entry each have a copy.
  if (jsonBytes(settings) + 2.2 * sealed.length > SETTINGS_BYTES) return null;
  const ballot = replica.nextStamp(PROPOSAL, now);
  return {
    ballot,
    entry: { id: ballotName(ballot), after: committedId(settings), revision, sealed },
  };
}

/** The files that the successor of this node's loaded revision may replace. */
function ancestryOf(replica: Replica, loaded: LoadedRevision): Ancestry {
  const { earlier, hash, passed } = loaded.saved;
  const head = COMMITTED.read(replica.settings);
  const before = replica.contentOf(head);
  const parent = head?.id === passed?.id ? passed : loaded.ancestorOf(head);
  const ancestors = [...before?.ancestors ?? [], ...parent === null ? [] : [parent]];
  const uncommitted = [...earlier, hash].filter((one) => one !== parent?.hash);
  return {
    ancestors: ancestors.slice(-ANCESTORS_KEPT),
    completeFrom: ancestors.at(-ANCESTORS_KEPT)?.number ?? before?.completeFrom ?? parent?.number ??
      0,
    reloaded: [...before?.reloaded ?? [], ...uncommitted].slice(-ANCESTORS_KEPT),
  };
}
