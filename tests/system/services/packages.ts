/**
 * Provides Debian packages to the hosts of one lab, without installing them on this machine. No
 * maintainer script runs, so each service creates its own users and directories.
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { SHARED_MOUNT } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { HOST_ROOT } from "../../support/lab/host_root.ts";

export const CACHE = fileURLToPath(new URL("../../../.cache/services", import.meta.url));

/** Unpacks the packages "$@" into the tree $0. The rename hides a partial tree from parallel runs. */
const DOWNLOAD = `work=$(mktemp -d "$0.partial-XXXXXX"); trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get -qq download "$@"
for name in bin sbin lib; do mkdir -p tree/usr/$name; ln -s usr/$name tree/$name; done
for deb in *.deb; do dpkg-deb --fsys-tarfile "$deb" | tar -x -C tree --keep-directory-symlink; done
rm -rf tree/bin tree/sbin tree/lib tree/usr/share/doc tree/usr/share/man
mv -T tree "$0" || [ -d "$0" ]`;

/** Returns a directory with the files of the packages, and of the dependencies that `root` lacks. */
async function download(packages: readonly string[], root: string): Promise<string | null> {
  const options = [`-oDir=${root}`, `-oDir::State::status=${root}/var/lib/dpkg/status`];
  const attempt = async (): Promise<string | null> => {
    const plan = await runOrThrow([
      ...["apt-get", ...options, "install", "--simulate", "--no-upgrade"],
      ...["--no-install-recommends", ...packages],
    ]);
    const versions = [...plan.matchAll(/^Inst (\S+) (?:\[\S+\] )?\((\S+)/gm)]
      .map(([, name, version]) => `${name}=${version}`).sort();
    if (versions.length === 0) return null;
    const digest = createHash("sha256").update(versions.join()).digest("hex").slice(0, 12);
    const tree = `${CACHE}/${packages[0]}-${digest}`;
    await Deno.mkdir(CACHE, { recursive: true });
    if (!existsSync(tree)) await runOrThrow(["sh", "-ec", DOWNLOAD, tree, ...options, ...versions]);
    return tree;
  };
  return await attempt().catch(async () => {
    // The package lists are missing, or name versions that the mirror has replaced.
    await runOrThrow(["apt-get", ...options, "-qq", "update"]);
    return await attempt();
  });
}

/** Copies the packages for `root` into the lab's shared directory, and returns the copy's name. */
async function share(
  lab: BootedLab,
  packages: readonly string[],
  root: string,
): Promise<string | null> {
  const tree = await download(packages, root);
  if (tree === null) return null;
  await runOrThrow(["cp", "-a", tree, lab.shared]);
  return basename(tree);
}

/** Gives the packages' files to the hosts, and their programs to the client. */
export async function unpack(lab: BootedLab, packages: readonly string[]): Promise<void> {
  const root = Deno.env.get(HOST_ROOT);
  const forClient = await share(lab, packages, "/");
  const forHosts = root === undefined ? forClient : await share(lab, packages, root);
  if (forClient !== null) {
    // The client has its own mount namespace.
    const layers = `lowerdir=${lab.shared}/${forClient}/usr:/usr`;
    await runOrThrow(lab.client.enter(["mount", "-t", "overlay", "-o", layers, "none", "/usr"]));
  }
  if (forHosts === null) return;
  await Promise.all(lab.hosts.map((host) =>
    host.shell(
      `tar -c -C ${SHARED_MOUNT}/${forHosts} . | tar -x -C / --keep-directory-symlink --no-overwrite-dir`,
    )
  ));
}
