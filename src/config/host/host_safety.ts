/** Checks that the files with the configuration's secrets are private to root. */
import type { ClusterConfig, HttpStatusEndpointConfig } from "../../model/mod.ts";
import type { HostFileLookup } from "./agent_files.ts";
import {
  explainExposedSecretFile,
  type HbProcessUidAndGid,
  isReadableByOthers,
  type PathPermissions,
} from "../../files/paths/mod.ts";
import { arbiterFiles } from "./requirements.ts";
import type { TomlPath } from "../toml/tree.ts";

/** Gives access to the local host's file ownership and permissions, so that hb can check them. */
export interface HostFilePermissionLookup extends HostFileLookup {
  /**
   * Returns the owner and permissions of each component of a path, from the root directory to the
   * file. The list is empty if the file is missing or was not examined.
   */
  readonly wayTo: (path: string) => readonly PathPermissions[];
  /** The user that hb runs as. */
  readonly self: HbProcessUidAndGid;
}

export interface HostPrerequisiteProblem {
  readonly severity: "error" | "warning";
  readonly path: TomlPath;
  readonly message: string;
}

export function checkSecretFiles(
  { arbiter, status, heartbeat }: ClusterConfig,
  host: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  const isExposed = (file: string): boolean =>
    host.fileExists(file) && isReadableByOthers(host.wayTo(file), host.self);
  const warn = (path: TomlPath, file: string): readonly HostPrerequisiteProblem[] =>
    isExposed(file)
      ? [hostPrerequisiteWarning(path, `Non-root users can read ${file}: chmod 600 ${file}`)]
      : [];
  const authkeys = heartbeat?.authkeys;
  return [
    ...(arbiter === null ? [] : arbiterFiles(arbiter)).flatMap(([key, file]) =>
      key === "password_file" || key === "key_file" ? warn(["arbiter", key], file) : []
    ),
    ...status.tls === undefined ? [] : warn(["status", "tls"], status.tls.key),
    ...checkTokenFile(status, host),
    // Heartbeat rejects such a file too (authkeys(5)).
    ...authkeys === undefined || !isExposed(authkeys) ? [] : [{
      severity: "error",
      path: ["compat", "authkeys"],
      message:
        `Cannot use authkeys = "${authkeys}": non-root users can read it; chmod 600 ${authkeys}`,
    }] as const,
  ];
}

function checkTokenFile(
  { tokenFile: file }: HttpStatusEndpointConfig,
  host: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  if (file === undefined || !host.fileExists(file)) return [];
  const found = host.wayTo(file).at(-1);
  const why = explainExposedSecretFile(file, found?.mode ?? null, found?.uid ?? null);
  const message = `Cannot use ${file} in [status]: ${why}`;
  return why === null ? [] : [{ severity: "error", path: ["status", "token_file"], message }];
}

export const hostPrerequisiteWarning = (
  path: TomlPath,
  message: string,
): HostPrerequisiteProblem => ({
  severity: "warning",
  path,
  message,
});
