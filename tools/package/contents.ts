/** The files and the description that the RPM and the Debian package share. */
import { dirname } from "node:path";
import { gzipSync } from "node:zlib";
import { runOrThrow } from "../../src/cli/demo/lab/command.ts";
import {
  buildAuxiliaryInstallFiles,
  INSTALLED_EXECUTABLE,
  RPM_DEB_INSTALL_LAYOUT,
} from "../../src/cli/install/installed_files.ts";
import { allCommands } from "../../src/cli/mod.ts";
import { buildConfigJsonSchema } from "../../src/config/mod.ts";
import { FALLBACK_DENO_VERSION } from "../denort.ts";
import { licensesPathOf } from "../licenses/notices.ts";
import { licensesIn } from "../licenses/section.ts";
import { mapsPathOf, readMaps } from "../source_maps.ts";
import { ROOT } from "../checkout.ts";
import { type BuildTarget, targetOfExecutable } from "../target.ts";
import { type ChangelogEntry, parseChangelog } from "./changelog.ts";

export interface PackageOptions {
  /** The build's source maps and licenses must be beside it. */
  readonly executable: string;
  readonly version: string;
  /** The package release number, which orders packages of the same version. */
  readonly release: number;
  /** The time of the build and of its files, in seconds since 1970. */
  readonly sourceDate: number;
  /**
   * The compression level, from 0 to 9. Both formats use gzip, which every supported rpm and dpkg
   * can read.
   */
  readonly gzipLevel: number;
  /** The output directory. */
  readonly directory: string;
  /** The GnuPG key that signs the RPM. */
  readonly key?: string;
  readonly maintainer?: string;
  readonly vendor?: string;
  readonly url?: string;
}

export interface PackageFacts {
  /** The version of the embedded runtime. */
  readonly deno: string;
  readonly description: readonly string[];
  /** An SPDX expression for everything in the executable. */
  readonly license: string;
  readonly licenseFiles: Readonly<Record<"LICENSE" | "NOTICE" | "THIRD-PARTY-LICENSES", string>>;
  readonly changelog: readonly ChangelogEntry[];
}

export const PACKAGE_SUMMARY = "High availability cluster manager";
const DESCRIPTION: readonly string[] = [
  "hb monitors a cluster of Linux hosts, and moves virtual IPs and services to",
  "another host after a failure. It replaces Heartbeat, Pacemaker and keepalived.",
];
/** An SPDX expression for hb's source. */
export const SOURCE_LICENSE = "MIT";
/** The copyright holder in LICENSE, who stands in for a maintainer that was not given. */
export const AUTHORS = "The hb authors";

/** Formats the fields that have a value, as both an RPM spec and a deb's control file have them. */
export const formatFields = (fields: Readonly<Record<string, string | undefined>>): string =>
  Object.entries(fields).flatMap(([name, value]) => value === undefined ? [] : `${name}: ${value}`)
    .join("\n");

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

export const readProjectFile = (name: string): string => Deno.readTextFileSync(`${ROOT}/${name}`);

/** Returns the paths of all files below a directory, relative to it. */
const filesBelow = (directory: string): readonly string[] =>
  [...Deno.readDirSync(directory)].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesBelow(`${directory}/${name}`).map((path) => `${name}/${path}`) : [name]
  ).sort();

/** Returns the facts that both formats state about the package. */
export function describePackage(options: PackageOptions): PackageFacts {
  const { executable, version, release, sourceDate } = options;
  const { deno } = readMaps(mapsPathOf(executable));
  const thirdParty = Deno.readTextFileSync(licensesPathOf(executable));
  const others = licensesIn(thirdParty).map((name) => / OR /.test(name) ? `(${name})` : name);
  const runtime = deno === FALLBACK_DENO_VERSION
    ? `This build contains the fallback runtime, Deno ${deno} from a third party.`
    : `This build contains the runtime of Deno ${deno}.`;
  const current = `${packageVersion(version)}-${release}`;
  return {
    deno,
    description: [...DESCRIPTION, runtime],
    license: [...new Set([SOURCE_LICENSE, ...others.sort()])].join(" AND "),
    licenseFiles: {
      LICENSE: readProjectFile("LICENSE"),
      NOTICE: readProjectFile("NOTICE"),
      "THIRD-PARTY-LICENSES": thirdParty,
    },
    changelog: parseChangelog(
      readProjectFile("CHANGELOG.md"),
      current,
      new Date(sourceDate * 1000),
    ),
  };
}

/** The empty directories of the package, with the modes that hb and its units give them. */
export const DIRECTORY_MODES: Readonly<Record<string, number>> = {
  "/etc/hb": 0o755,
  "/var/lib/hb": 0o750,
};
export const DOCUMENTS = "/usr/share/doc/hb";
const DATA = "/usr/share/hb";

/**
 * Writes the package's files below `root`, and returns their installed paths.
 * @param own the texts that differ between the formats, by path. Texts named .gz are compressed.
 */
export async function stageFiles(
  root: string,
  { executable, version }: PackageOptions,
  own: Readonly<Record<string, string>>,
): Promise<readonly string[]> {
  const auxiliary = await buildAuxiliaryInstallFiles(
    RPM_DEB_INSTALL_LAYOUT,
    await allCommands(),
    version,
    () => Promise.resolve(true),
  );
  const examples = filesBelow(`${ROOT}/config`).filter((name) => !/^hb.*\.service$/.test(name));
  const texts: readonly (readonly [path: string, text: string])[] = [
    ...auxiliary.map(({ path, text }) =>
      [path.includes("/man/") ? `${path}.gz` : path, text!] as const
    ),
    ...examples.map((name) =>
      [`${DOCUMENTS}/examples/${name}`, readProjectFile(`config/${name}`)] as const
    ),
    [`${DATA}/cluster.schema.json`, `${JSON.stringify(buildConfigJsonSchema(), null, 2)}\n`],
    ...Object.entries(own),
  ];
  const files: readonly (readonly [path: string, content: string | Uint8Array, mode: number])[] = [
    [RPM_DEB_INSTALL_LAYOUT.executable, await Deno.readFile(executable), INSTALLED_EXECUTABLE.mode],
    [mapsPathOf(`${DATA}/hb`), await Deno.readFile(mapsPathOf(executable)), 0o644],
    ...texts.map(([path, text]) =>
      [path, path.endsWith(".gz") ? gzipSync(text, { level: 9 }) : text, 0o644] as const
    ),
  ];
  for (const [path, content, mode] of files) await writeFile(root + path, content, mode);
  // The packages store the directories' modes, which must not depend on the builder's umask.
  for (const path of Object.keys(DIRECTORY_MODES)) {
    await Deno.mkdir(root + path, { recursive: true });
  }
  await runOrThrow(["find", root, "-type", "d", "-exec", "chmod", "00755", "{}", "+"]);
  for (const [path, mode] of Object.entries(DIRECTORY_MODES)) await Deno.chmod(root + path, mode);
  return files.map(([path]) => path);
}

/** Gives every file below `root` the source date, and runs a packaging tool with it. */
export async function runDated(
  argv: readonly string[],
  root: string,
  { sourceDate }: PackageOptions,
): Promise<void> {
  await runOrThrow(["find", root, "-exec", "touch", `--date=@${sourceDate}`, "{}", "+"]);
  await runOrThrow(["env", `SOURCE_DATE_EPOCH=${sourceDate}`, "TZ=UTC", ...argv]);
}

export async function inTemporaryDirectory<T>(use: (directory: string) => Promise<T>): Promise<T> {
  const directory = await Deno.makeTempDir({ prefix: "hb-package-" });
  try {
    return await use(directory);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
