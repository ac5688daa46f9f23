/**
 * `deno task build [--target=ARCHITECTURE] [--runtime=official|fallback]`: builds `dist/hb`, or
 * `dist/hb-ARCHITECTURE` for another architecture or on macOS.
 */
import { parseArgs } from "@std/cli";
import type { BuildInfo } from "../src/cli/build_info.ts";
import { exitWithError, runCommand } from "./command.ts";
import { makeExecutable, runtimeNamed } from "./executable.ts";
import { recordBuild, ROOT, sourceDigest } from "./checkout.ts";
import { crossBuildSuffixOf, isNative, targetNamed } from "./target.ts";

if (Deno.build.os === "windows") exitWithError("Cannot build on Windows; use WSL or a Linux host");

const USAGE = "Usage: deno task build [--target=ARCHITECTURE] [--runtime=official|fallback]";
const options = parseArgs(Deno.args, {
  string: ["target", "runtime"],
  unknown: (argument) => exitWithError(`Invalid argument: ${argument}\n${USAGE}`),
});
const target = targetNamed(options.target);
const runtime = runtimeNamed(options.runtime);
const name = `hb${crossBuildSuffixOf(target)}`;
const binary = `${ROOT}/dist/${name}`;

const source = sourceDigest();
const way = await makeExecutable({ name, sources: ROOT, info: await buildInfo(), target, runtime });
recordBuild(name, source);

const megabytes = ((await Deno.stat(binary)).size / 1e6).toFixed(1);
const { code, output } = isNative(target)
  ? await runCommand([binary, "version"])
  : { code: 0, output: `Not started, because this host is not ${target.name} Linux` };
if (code !== 0) exitWithError(`dist/${name} was built but does not run:\n${output}`);
console.log(`Built dist/${name} (${megabytes} MB)\nRuntime: ${way}\n${output.trim()}`);

async function buildInfo(): Promise<BuildInfo> {
  const { version } = JSON.parse(await Deno.readTextFile(`${ROOT}/deno.json`));
  const head = await runCommand(["git", "-C", ROOT, "rev-parse", "HEAD"]);
  const changes = await runCommand(["git", "-C", ROOT, "status", "--porcelain", "src", "main.ts"]);
  const commit = head.code === 0 ? head.output.slice(0, 10) : "unknown";
  return {
    version,
    commit: changes.code === 0 && changes.output !== "" ? `${commit}+changes` : commit,
  };
}
