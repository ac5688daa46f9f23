/**
 * Pure rules about one path: where its links lead, and whether it is *trusted*, which means that
 * only root can change it and the way to it.
 */
export {
  explainExposedSecretFile,
  explainUntrustedPath,
  type HbProcessUidAndGid,
  isReadableByOthers,
  isTrusted,
  type PathPermissions,
} from "./trust.ts";
export { TRUST_FUNCTIONS, trustShellCode } from "./trust_shell.ts";
export { type Component, prefixesOf, type Walk, walk } from "./walk.ts";
