/**
 * `deno task package [rpm|deb] [--release=N] [--target=ARCHITECTURE]`: builds hb, its packages and
 * their checksums.
 */
import { parseArgs } from "@std/cli";
import { basename } from "node:path";
import project from "../deno.json" with { type: "json" };
import { runOrThrow } from "../src/cli/demo/lab/command.ts";
import { exitWithError, runCommand } from "./command.ts";
import { buildDeb } from "./package/deb.ts";
import { buildRpm } from "./package/rpm.ts";
import { ROOT } from "./suite.ts";
import { crossBuildSuffixOf, targetNamed } from "./target.ts";

const FORMATS = [
  { name: "rpm", build: buildRpm, tool: "rpmbuild", from: "rpm-build (RHEL) or rpm (Debian)" },
  { name: "deb", build: buildDeb, tool: "dpkg-deb", from: "dpkg" },
] as const;
const USAGE = "Usage: deno task package [rpm|deb] [--release=N] [--target=ARCHITECTURE]";

if (Deno.build.os !== "linux") {
  exitWithError("Cannot build the packages on this operating system; use a Linux host");
}

const refuse = (argument: string): never =>
  exitWithError(`Invalid argument: ${argument}\n${USAGE}`);
const given = parseArgs(Deno.args, {
  string: ["release", "target"],
  unknown: (argument) => FORMATS.some(({ name }) => name === argument) || refuse(argument),
});
const releaseText = given.release ?? "1";
const release = /^[1-9]\d{0,14}$/.test(releaseText)
  ? Number(releaseText)
  : refuse(`--release=${releaseText}`);
const target = targetNamed(given.target);
const named = FORMATS.filter(({ name }) => Deno.args.includes(name));
const formats = named.length > 0 ? named : FORMATS;
for (const { name, tool, from } of formats) {
  if ((await runCommand([tool, "--version"])).code === 0) continue;
  exitWithError(`Cannot build the ${name} package: ${tool} is missing; install ${from}\n${USAGE}`);
}

// Always rebuild, so that the executable and the support files come from the same sources.
const built = await runCommand([
  Deno.execPath(),
  "task",
  "--quiet",
  "build",
  `--target=${target.name}`,
], {
  cwd: ROOT,
  inheritOutput: true,
});
if (built.code !== 0) Deno.exit(built.code);

const directory = `${ROOT}/dist`;
const { version } = project;
const [executable, checksums] = [
  `hb${crossBuildSuffixOf(target)}`,
  `SHA256SUMS${crossBuildSuffixOf(target)}`,
];
const options = {
  executable: `${directory}/${executable}`,
  version,
  release,
  gzipLevel: 6,
  directory,
};
const names: string[] = [];
for (const { build } of formats) {
  names.push(basename(await build(options).catch((error: Error) => exitWithError(error.message))));
}
const sums = await runOrThrow(["env", "-C", directory, "sha256sum", executable, ...names]);
await Deno.writeTextFile(`${directory}/${checksums}`, sums);
for (const name of [...names, checksums]) console.log(`Built dist/${name}`);
