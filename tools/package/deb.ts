/** Builds the deb with dpkg-deb. */
import { runOrThrow } from "../../src/cli/demo/lab/command.ts";
import {
  inTemporaryDirectory,
  isConfigFile,
  maintainerScript,
  MINIMUM_GLIBC,
  PACKAGE_DESCRIPTION,
  PACKAGE_LICENSE,
  PACKAGE_SUMMARY,
  type PackageOptions,
  packageTarget,
  packageVersion,
  stageFiles,
  writeFile,
} from "./contents.ts";

const SCRIPTS: Readonly<Record<string, string>> = {
  preinst: 'if [ "$1" = install ]; then before_install; fi',
  postinst: 'if [ "$1" = configure ]; then after_install; fi',
  prerm: 'if [ "$1" = remove ]; then before_removal; fi',
  postrm: 'case "$1" in remove) reload_units ;; purge) purge ;; esac',
};

/** A deb's control file has no license field, so the copyright file states it. */
const COPYRIGHT = {
  path: "/usr/share/doc/hb/copyright",
  header: `License: ${PACKAGE_LICENSE}

`,
} as const;

/** Builds the Debian package, and returns its path. */
export function buildDeb(options: PackageOptions): Promise<string> {
  const version = `${packageVersion(options.version)}-${options.release}`;
  const architecture = packageTarget(options).debianName;
  const output = `${options.directory}/hb_${version}_${architecture}.deb`;
  return inTemporaryDirectory(async (root) => {
    const paths = await stageFiles(root, options, COPYRIGHT);
    const kibibytes = parseInt(await runOrThrow(["du", "-sk", "--apparent-size", root]));
    const summed = paths.filter((path) => !isConfigFile(path)).map((path) => path.slice(1));
    const metadata = {
      control: control(version, architecture, kibibytes),
      conffiles: `${paths.filter(isConfigFile).join("\n")}\n`,
      md5sums: await runOrThrow(["env", "-C", root, "md5sum", ...summed]),
    };
    for (const [name, text] of Object.entries(metadata)) {
      await writeFile(`${root}/DEBIAN/${name}`, text, 0o644);
    }
    for (const [name, call] of Object.entries(SCRIPTS)) {
      await writeFile(`${root}/DEBIAN/${name}`, `#!/bin/sh\n${maintainerScript(call)}`, 0o755);
    }
    // Set the directories' modes explicitly. They are stored in the package, so they must not
    // depend on the builder's umask.
    await runOrThrow(["find", root, "-type", "d", "-exec", "chmod", "00755", "{}", "+"]);
    const compression = ["-Zgzip", `-z${options.gzipLevel}`];
    await runOrThrow(["dpkg-deb", "--root-owner-group", ...compression, "--build", root, output]);
    return output;
  });
}

const control = (version: string, architecture: string, kibibytes: number): string =>
  `Package: hb
Version: ${version}
Architecture: ${architecture}
Maintainer: The hb authors
Installed-Size: ${kibibytes}
Depends: libc6 (>= ${MINIMUM_GLIBC}), libgcc-s1 | libgcc1, passwd, systemd
Suggests: fence-agents, resource-agents
Section: admin
Priority: optional
Description: ${PACKAGE_SUMMARY}
 ${PACKAGE_DESCRIPTION.join("\n ")}
`;
