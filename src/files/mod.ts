/**
 * A service's files: which they are, and what they contain. The set-up, the comparison of nodes and
 * `hb deploy` share this code, so that they agree. It runs utilities on the files' host, which may
 * be another one.
 *
 * Invariants
 * - A user's link or include never makes root read or copy another owner's private file.
 * - A list that exceeds a limit is refused, because two nodes would truncate it differently.
 * - Other users may write these files, so the daemon runs this code only in a child process.
 */
export {
  CERTBOT_BOOKKEEPING,
  certbotBookkeepingIn,
  certbotDirectoryOf,
  isNumbered,
  mayHoldNumbered,
  NUMBERED_FILES,
  numberOf,
} from "./certbot.ts";
export { areForDifferentHosts } from "./certificate_names.ts";
export { type FileHashes, hashFiles, listSelectedFiles } from "./file_hashes.ts";
export { type FileList, isExcluded, pathsIn, readFileList } from "./file_list.ts";
export {
  batchesOf,
  ENTRY_STATE,
  exclusionTests,
  type FileSelection,
  MAX_FILES,
  watchSelection,
} from "./file_listing.ts";
export { isGenerated, mayBeGenerated } from "./generated.ts";
export { describeLoadable } from "./loadable.ts";
export { type FailingShell, TOO_MANY_NAMES } from "./names/include_reader.ts";
export { findPerHost } from "./per_host.ts";
export { PathResolver } from "./path_resolver.ts";
export { brings } from "./user_links.ts";
export { findUserInfluence } from "./user_influence.ts";
