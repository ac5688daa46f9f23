/** Builds the RPM with rpmbuild, and signs it with rpmsign. */
import { findProgram, runOrThrow } from "../../src/cli/demo/lab/command.ts";
import { rpmChangelog } from "./changelog.ts";
import {
  AUTHORS,
  describePackage,
  DIRECTORY_MODES,
  DOCUMENTS,
  formatFields,
  inTemporaryDirectory,
  isConfigFile,
  PACKAGE_SUMMARY,
  type PackageFacts,
  type PackageOptions,
  packageTarget,
  packageVersion,
  readProjectFile,
  runDated,
  stageFiles,
} from "./contents.ts";
import { RECOMMENDED, REQUIRED } from "./dependencies.ts";
import { maintainerScript } from "./scripts.ts";

const LICENSES = "/usr/share/licenses/hb";

/** Builds the RPM package, and returns its path. */
export function buildRpm(options: PackageOptions): Promise<string> {
  const { version, release, directory, key } = options;
  const architecture = packageTarget(options).name;
  const name = `hb-${packageVersion(version)}-${release}.${architecture}.rpm`;
  return inTemporaryDirectory(async (top) => {
    const facts = describePackage(options);
    const licenses = Object.entries(facts.licenseFiles);
    const paths = await stageFiles(`${top}/files`, options, {
      ...Object.fromEntries(licenses.map(([name, text]) => [`${LICENSES}/${name}`, text])),
      [`${DOCUMENTS}/CHANGELOG.md`]: readProjectFile("CHANGELOG.md"),
    });
    await Deno.writeTextFile(`${top}/hb.spec`, spec(options, facts, paths));
    const macros = [
      `_topdir ${top}`,
      `_rpmdir ${top}`,
      `_dbpath ${top}/db`,
      `_rpmfilename ${name}`,
    ];
    const target = `--target=${architecture}-linux`;
    const argv = ["rpmbuild", "-bb", target, ...macros.map(define), `${top}/hb.spec`];
    await runDated(argv, `${top}/files`, options);
    if (key !== undefined) {
      // RHEL 9 rejects SHA-1 signatures. Debian's rpm looks for a gpg2 that may not exist.
      const macros = [
        `_gpg_name ${literal(key)}`,
        "_gpg_digest_algo sha256",
        `__gpg ${findProgram("gpg")}`,
      ];
      await runOrThrow(["rpmsign", "--addsign", ...macros.map(define), `${top}/${name}`]);
    }
    await Deno.copyFile(`${top}/${name}`, `${directory}/${name}`);
    return `${directory}/${name}`;
  });
}

const define = (macro: string): string => `--define=${macro}`;

/** Prevents the expansion of macros in a text. */
const literal = (text: string): string => text.replaceAll("%", "%%");

const scriptlet = (call: string): string => literal(maintainerScript(call));

function fileEntry(path: string): string {
  if (isConfigFile(path)) return `%config(noreplace) ${path}`;
  return path.startsWith(LICENSES) ? `%license ${path}` : path;
}

/** Returns the directories named hb, and those below them, that contain the files. */
const ownDirectories = (paths: readonly string[]): ReadonlySet<string> =>
  new Set(
    paths.flatMap((path) => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index)))
      .filter((directory) => /\/hb(\/|$)/.test(directory)),
  );

const directoryEntry = ([path, mode]: [string, number]): string =>
  `%dir %attr(0${mode.toString(8)},root,root) ${path}`;

const required = REQUIRED.map(([name]) => name).join(", ");

const spec = (
  { version, release, gzipLevel, maintainer, vendor, url }: PackageOptions,
  { deno, description, license, changelog }: PackageFacts,
  paths: readonly string[],
): string => `
# Stripping would remove hb's code, which is appended to the runtime.
%global __os_install_post %{nil}
%global debug_package %{nil}
# All programs with this runtime have the same build ID, so their links would conflict.
%global _build_id_links none
# RHEL 8 reads this format, and its FIPS mode requires SHA-256 (algorithm 8).
%global _rpmformat 4
%global _binary_payload w${gzipLevel}.gzdio
%global _binary_filedigest_algorithm 8
# Two builds must be identical.
%global _buildhost reproducible
%global use_source_date_epoch_as_buildtime 1

Name: hb
Version: ${packageVersion(version)}
Release: ${release}
Summary: ${PACKAGE_SUMMARY}
${literal(formatFields({ License: license, URL: url, Vendor: vendor, Packager: maintainer }))}
AutoReqProv: no
Provides: bundled(deno) = ${deno}
Requires: ${required}
Requires(post): ${required}
Requires(preun): coreutils, systemd
Recommends: ${RECOMMENDED.map(([name]) => name).join(", ")}

%description
${description.join("\n")}

%install
mkdir -p "%{buildroot}"
cp -a "%{_topdir}/files/." "%{buildroot}"

%pre
${scriptlet("before_install")}
%post
${scriptlet("after_install")}
%triggerpostun -- pacemaker, pacemaker-cli, pcs, crmsh
${scriptlet('if [ "$2" = 0 ]; then prepare_host; fi')}
%preun
${scriptlet('if [ "$1" = 0 ]; then before_removal; fi')}
%postun
${scriptlet('if [ "$1" = 0 ]; then reload_units; fi')}
%files
%defattr(-,root,root,0755)
${Object.entries(DIRECTORY_MODES).map(directoryEntry).join("\n")}
${[...ownDirectories(paths)].map((path) => `%dir ${path}`).join("\n")}
${paths.map(fileEntry).join("\n")}

%changelog
${literal(rpmChangelog(changelog, maintainer ?? AUTHORS))}`;
