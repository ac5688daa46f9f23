/**
 * Finds the *per-host* files: those outside `compare` that evidently need not equal a peer's. They
 * are the host's own certificates with their keys, and the files that an uncompared file names.
 */
import { isOnlyForHost } from "./certificate_names.ts";
import type { FileList } from "./file_list.ts";
import { isGenerated } from "./generated.ts";

/**
 * @param isCompared true for a regular file that has a hash. An excluded one has none, and neither
 * has one on shared storage, which a standby cannot read.
 */
export async function findPerHost(
  { files }: FileList,
  isCompared: (path: string) => boolean,
  host: { readonly name: string; read(path: string): Promise<string | null> },
): Promise<readonly string[]> {
  const perHost = new Set<string>();
  const isShared = (path?: string): boolean =>
    path === undefined || isCompared(path) && !perHost.has(path);
  const isOwn = async (path: string): Promise<boolean> => {
    const text = isCompared(path) && await host.read(path) || "";
    return isGenerated(path, text) || isOnlyForHost(text, host.name);
  };
  const named = files.filter(({ place }) => place === "named");
  // A file precedes those that it names, but a key may precede its certificate.
  for (const { path, role, namedBy } of named) {
    if (!isShared(namedBy) || role === "certificate" && await isOwn(path)) perHost.add(path);
  }
  for (const { path, certificate } of named) if (!isShared(certificate)) perHost.add(path);
  return [...perHost];
}
