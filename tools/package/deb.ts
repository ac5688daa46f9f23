/** Builds the deb with dpkg-deb. */
import { runOrThrow } from "../../src/cli/demo/lab/command.ts";
import { debChangelog } from "./changelog.ts";
import {
  AUTHORS,
  describePackage,
  DOCUMENTS,
  formatFields,
  inTemporaryDirectory,
  isConfigFile,
  PACKAGE_SUMMARY,
  type PackageOptions,
  packageTarget,
  packageVersion,
  readProjectFile,
  runDated,
  stageFiles,
  writeFile,
} from "./contents.ts";
import { RECOMMENDED, REQUIRED } from "./dependencies.ts";
import { maintainerScript } from "./scripts.ts";

const SCRIPTS: Readonly<Record<string, string>> = {
  preinst: 'if [ "$1" = install ]; then before_install; fi',
  postinst: 'case "$1" in configure) after_install ;; triggered) prepare_host ;; esac',
  prerm: 'if [ "$1" = remove ]; then before_removal; fi',
  postrm: 'case "$1" in remove) reload_units ;; purge) purge ;; esac',
};

/** One program of each package that replaces hb's links, which return after its removal. */
const TRIGGERS: readonly string[] = ["crm_mon", "crm_node", "crm", "pcs"];

/** Omits the directories, whose sizes depend on the build host's file system. */
const kibibytesOf = (files: readonly string[]): number =>
  files.reduce((sum, path) => sum + Math.ceil(Deno.statSync(path).size / 1024), 0);

/** Builds the Debian package, and returns its path. */
export function buildDeb(options: PackageOptions): Promise<string> {
  const { maintainer = AUTHORS, vendor, url } = options;
  const version = `${packageVersion(options.version)}-${options.release}`;
  const architecture = packageTarget(options).debianName;
  const output = `${options.directory}/hb_${version}_${architecture}.deb`;
  return inTemporaryDirectory(async (root) => {
    const { description, license, licenseFiles, changelog } = describePackage(options);
    const { LICENSE, ...notices } = licenseFiles;
    const documents = Object.entries({
      ...notices,
      // A control file has no license field.
      copyright: `License: ${license}\n\nhb's source is under the license below. ` +
        `THIRD-PARTY-LICENSES has the others.\n` +
        `See also /usr/share/common-licenses/Apache-2.0 and /usr/share/common-licenses/LGPL-2.1.\n\n${LICENSE}`,
      "changelog.gz": readProjectFile("CHANGELOG.md"),
      "changelog.Debian.gz": debChangelog(changelog, maintainer),
    }).map(([name, text]) => [`${DOCUMENTS}/${name}`, text]);
    const paths = await stageFiles(root, options, Object.fromEntries(documents));
    const control = formatFields({
      Package: "hb",
      Version: version,
      Architecture: architecture,
      Maintainer: maintainer,
      Origin: vendor,
      Homepage: url,
      "Installed-Size": `${kibibytesOf(paths.map((path) => root + path))}`,
      Depends: REQUIRED.flatMap(([, name]) => name ?? []).join(", "),
      Recommends: RECOMMENDED.flatMap(([, name]) => name ?? []).join(", "),
      Suggests: "fence-agents, resource-agents",
      Section: "admin",
      Priority: "optional",
      Description: [PACKAGE_SUMMARY, ...description].join("\n "),
    });
    const summed = paths.filter((path) => !isConfigFile(path)).map((path) => path.slice(1));
    const metadata = {
      control: `${control}\n`,
      conffiles: `${paths.filter(isConfigFile).join("\n")}\n`,
      md5sums: await runOrThrow(["env", "-C", root, "md5sum", ...summed]),
      triggers: TRIGGERS.map((name) => `interest-noawait /usr/sbin/${name}\n`).join(""),
    };
    for (const [name, text] of Object.entries(metadata)) {
      await writeFile(`${root}/DEBIAN/${name}`, text, 0o644);
    }
    for (const [name, call] of Object.entries(SCRIPTS)) {
      await writeFile(`${root}/DEBIAN/${name}`, `#!/bin/sh\n${maintainerScript(call)}`, 0o755);
    }
    await runOrThrow(["chmod", "00755", `${root}/DEBIAN`]);
    const compression = ["-Zgzip", `-z${options.gzipLevel}`];
    const argv = ["dpkg-deb", "--root-owner-group", ...compression, "--build", root, output];
    await runDated(argv, root, options);
    return output;
  });
}
