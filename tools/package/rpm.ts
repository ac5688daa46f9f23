/** Builds the RPM with rpmbuild. */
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
} from "./contents.ts";

const LICENSES = "/usr/share/licenses/hb";

/** Builds the RPM package, and returns its path. */
export function buildRpm(options: PackageOptions): Promise<string> {
  const { version, release, directory } = options;
  const architecture = packageTarget(options).name;
  const name = `hb-${packageVersion(version)}-${release}.${architecture}.rpm`;
  return inTemporaryDirectory(async (top) => {
    const license = { path: `${LICENSES}/LICENSE`, header: "" };
    const paths = await stageFiles(`${top}/files`, options, license);
    await Deno.writeTextFile(`${top}/hb.spec`, spec(options, paths));
    const macros = [
      `_topdir ${top}`,
      `_rpmdir ${top}`,
      `_dbpath ${top}/db`,
      `_rpmfilename ${name}`,
    ];
    await runOrThrow([
      "rpmbuild",
      "-bb",
      `--target=${architecture}-linux`,
      ...macros.map((macro) => `--define=${macro}`),
      `${top}/hb.spec`,
    ]);
    await Deno.copyFile(`${top}/${name}`, `${directory}/${name}`);
    return `${directory}/${name}`;
  });
}

const scriptlet = (call: string): string => maintainerScript(call).replaceAll("%", "%%");

function fileEntry(path: string): string {
  if (isConfigFile(path)) return `%config(noreplace) ${path}`;
  return path.startsWith(LICENSES) ? `%license ${path}` : path;
}

const spec = (
  { version, release, gzipLevel }: PackageOptions,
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

Name: hb
Version: ${packageVersion(version)}
Release: ${release}
Summary: ${PACKAGE_SUMMARY}
License: ${PACKAGE_LICENSE}
AutoReqProv: no
Requires: glibc >= ${MINIMUM_GLIBC}, libgcc, systemd, util-linux
Requires(post): coreutils, findutils, grep, libgcc, sed, shadow-utils, systemd, util-linux
Requires(preun): coreutils, systemd

%description
${PACKAGE_DESCRIPTION.join("\n")}

%install
mkdir -p "%{buildroot}"
cp -a "%{_topdir}/files/." "%{buildroot}"

%pre
${scriptlet("before_install")}
%post
${scriptlet("after_install")}
%preun
${scriptlet('if [ "$1" = 0 ]; then before_removal; fi')}
%postun
${scriptlet('if [ "$1" = 0 ]; then reload_units; fi')}
%files
%defattr(-,root,root,0755)
%dir ${LICENSES}
${paths.map(fileEntry).join("\n")}
`;
