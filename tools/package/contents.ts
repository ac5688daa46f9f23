/** The files, scripts and description that the RPM and the Debian package share. */
import { dirname } from "node:path";
import { gzipSync } from "node:zlib";
import {
  buildAuxiliaryInstallFiles,
  INSTALLED_EXECUTABLE,
  RPM_DEB_INSTALL_LAYOUT,
} from "../../src/cli/install/installed_files.ts";
import { allCommands } from "../../src/cli/mod.ts";
import { type BuildTarget, targetOfExecutable } from "../target.ts";
import functions from "./scripts.sh" with { type: "text" };

export interface PackageOptions {
  readonly executable: string;
  readonly version: string;
  /** The package release number, which orders packages of the same version. */
  readonly release: number;
  /**
   * The compression level, from 0 to 9. Both formats use gzip, which every supported rpm and dpkg
   * can read.
   */
  readonly gzipLevel: number;
  /** The output directory. */
  readonly directory: string;
}

export const PACKAGE_SUMMARY = "High availability cluster manager";
export const PACKAGE_DESCRIPTION: readonly string[] = [
  "hb monitors a cluster of Linux hosts, and moves virtual IPs and services to",
  "another host after a failure. It replaces Heartbeat, Pacemaker and keepalived.",
];
/** An SPDX expression for hb's source. */
export const PACKAGE_LICENSE = "MIT";
export const MINIMUM_GLIBC = "2.27";

/**
 * Converts hb's version to a package version by replacing "-" with "~", so that rpm and dpkg sort
 * 1.0.0~rc.1 before 1.0.0.
 */
export const packageVersion = (version: string): string => version.replaceAll("-", "~");

export function packageTarget({ executable }: PackageOptions): BuildTarget {
  const target = targetOfExecutable(executable);
  if (target === undefined) throw new Error(`Cannot package ${executable}: unknown architecture`);
  return target;
}

export const isConfigFile = (path: string): boolean => path.startsWith("/etc/");

/**
 * Returns a package install or removal script that defines the shell functions of scripts.sh and
 * then runs `call`.
 */
export const maintainerScript = (call: string): string => `set -e\n${functions}\n${call}\n`;

export async function writeFile(
  path: string,
  content: string | Uint8Array,
  mode: number,
): Promise<void> {
  await Deno.mkdir(dirname(path), { recursive: true });
  await Deno.writeFile(
    path,
    typeof content === "string" ? new TextEncoder().encode(content) : content,
  );
  await Deno.chmod(path, mode);
}

const readProjectFile = (name: string): Promise<string> =>
  Deno.readTextFile(new URL(`../../${name}`, import.meta.url));

/**
 * Writes the package's files below `root`, and returns their installed paths. NOTICE is installed
 * beside the license file, which begins with `license.header`.
 */
export async function stageFiles(
  root: string,
  { executable, version }: PackageOptions,
  license: { readonly path: string; readonly header: string },
): Promise<readonly string[]> {
  const files = [
    { ...INSTALLED_EXECUTABLE, path: RPM_DEB_INSTALL_LAYOUT.executable },
    ...await buildAuxiliaryInstallFiles(
      RPM_DEB_INSTALL_LAYOUT,
      await allCommands(),
      version,
      () => Promise.resolve(true),
    ),
    { path: license.path, mode: 0o644, text: license.header + await readProjectFile("LICENSE") },
    { path: `${dirname(license.path)}/NOTICE`, mode: 0o644, text: await readProjectFile("NOTICE") },
  ];
  return await Promise.all(files.map(async ({ path, mode, text }) => {
    const content = text ?? await Deno.readFile(executable);
    const isManPage = path.startsWith(`${RPM_DEB_INSTALL_LAYOUT.share}/man/`);
    const installed = isManPage ? `${path}.gz` : path;
    await writeFile(root + installed, isManPage ? gzipSync(content) : content, mode);
    return installed;
  }));
}

export async function inTemporaryDirectory<T>(use: (directory: string) => Promise<T>): Promise<T> {
  const directory = await Deno.makeTempDir({ prefix: "hb-package-" });
  try {
    return await use(directory);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
