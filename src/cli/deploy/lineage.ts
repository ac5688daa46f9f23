/**
 * Makes certbot agree with the undo of a renewal. A *lineage* is one certificate's links in `live`,
 * its numbered versions in `archive`, and its file in `renewal`.
 *
 * certbot links the highest version again, and runs no hook then. The server would keep the expiring
 * certificate, and certbot would find nothing due. An undo therefore returns the whole lineage to
 * one version, including the files that hb has not deployed.
 */
import { basename, dirname, resolve } from "node:path";
import { isNumbered, numberOf } from "../../files/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { Entries, Entry } from "./file_tree.ts";
import type { Revision } from "./record.ts";
import { forEachPath, readFields } from "./script.ts";

export const targetOf = ({ path, content }: Entry): string => resolve(dirname(path), content);

interface Lineage {
  readonly live: string;
  readonly archive: string;
  readonly renewal: string;
  /** The version that the undo restores, or 0 if the deployment brought the first one. */
  readonly version: number;
}

function lineagesOf({ before }: Revision): readonly Lineage[] {
  const all = Object.entries(before).flatMap(([path, entry]) => {
    const [, root, name] = /^(.*\/letsencrypt)\/live\/([^/]+)\/[^/]+$/.exec(path) ?? [];
    if (root === undefined) return [];
    const [live, renewal] = [dirname(path), `${root}/renewal/${name}.conf`];
    if (entry === null) {
      const archive = `${root}/archive/${name}`;
      return before[live] === null ? [{ live, archive, renewal, version: 0 }] : [];
    }
    const target = targetOf(entry);
    return entry.type === "l" && isNumbered(target)
      ? [{ live, archive: dirname(target), renewal, version: numberOf(basename(target)) }]
      : [];
  });
  return [...new Map(all.map((one) => [one.live, one])).values()];
}

/** Returns the paths on the host that `lineageChanges` may change. */
export async function listLineages(
  host: RootShellHost,
  revision: Revision,
): Promise<readonly string[]> {
  const lineages = lineagesOf(revision);
  if (lineages.length === 0) return [];
  const list = 'for d; do for f in "$d"/*.pem; do printf "%s\\0" "$f"; done; done';
  const directories = lineages.flatMap(({ live, archive }) => [live, archive]);
  const paths = await readFields(host, forEachPath(directories, `sh -c '${list}' sh`));
  const versions = new Map(lineages.map(({ archive, version }) => [archive, version]));
  return [
    ...paths.filter((path) => !(numberOf(basename(path)) <= (versions.get(dirname(path)) ?? -1))),
    ...lineages.flatMap(({ renewal, version }) => version === 0 ? renewal : []),
  ];
}

/** Returns the entries that a node needs besides those of the revision. Null removes a path. */
export function lineageChanges(
  revision: Revision,
  present: Entries,
): readonly (readonly [string, Entry | null])[] {
  const inside = Map.groupBy(present.values(), ({ path }) => dirname(path));
  return lineagesOf(revision).flatMap(({ live, archive, renewal, version }) => {
    const isLater = (path: string): boolean =>
      isNumbered(path) && dirname(path) === archive && numberOf(basename(path)) > version;
    const relinked = (link: Entry): Entry | null =>
      version === 0
        ? null
        : { ...link, content: link.content.replace(/\d+(?=\.pem$)/, `${version}`) };
    const links = inside.get(live)?.filter((one) => one.type === "l" && isLater(targetOf(one)));
    const later = inside.get(archive)?.map(({ path }) => path).filter(isLater) ?? [];
    return [
      ...links?.map((link) => [link.path, relinked(link)] as const) ?? [],
      ...[...later, ...version === 0 ? [renewal] : []].map((path) => [path, null] as const),
    ];
  }).filter(([path]) => !(path in revision.before));
}
