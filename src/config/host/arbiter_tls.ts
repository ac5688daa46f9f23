/** Checks that the arbiter's certificates and key can be loaded on this host. */
import type { Result } from "../../base/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import type { TomlPath } from "../toml/tree.ts";
import type { HostFileLookup } from "./agent_files.ts";

/** Loads files as the daemon does. A problem names the file. */
export interface TlsFileReader {
  readonly readKeyPair: (certFile: string, keyFile: string) => Result<unknown, string>;
  readonly readCaFile: (path: string) => Result<unknown, string>;
}

/** Omits a missing file, which is a missing requirement. */
export function* checkArbiterTls(
  { arbiter }: ClusterConfig,
  { fileExists, tls }: HostFileLookup & { readonly tls?: TlsFileReader },
): Iterable<{ readonly path: TomlPath; readonly message: string }> {
  if (arbiter === null || tls === undefined) return;
  const { caFile, certFile, keyFile } = arbiter;
  const exists = (file: string | null): file is string => file !== null && fileExists(file);
  const results = {
    ca_file: exists(caFile) ? tls.readCaFile(caFile) : null,
    key_file: exists(certFile) && exists(keyFile) ? tls.readKeyPair(certFile, keyFile) : null,
  };
  for (const [key, result] of Object.entries(results)) {
    if (result?.ok !== false) continue;
    yield { path: ["arbiter", key], message: `Cannot use ${result.problem}` };
  }
}
