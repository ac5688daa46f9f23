/** Provides the executable of the last release. */
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { ROOT } from "../../../tools/suite.ts";

/** The commit of each release. */
export const RELEASE_COMMITS = { "0.1.0": "0af3ec1", "0.2.0": "958691f" } as const;
const RELEASE = RELEASE_COMMITS["0.2.0"];

/** Builds the release from the repository's history, once, with the release's own build script. */
export async function buildLastRelease(): Promise<string> {
  const directory = `${ROOT}/.cache/release-${RELEASE}`;
  const executable = `${directory}/dist/hb`;
  if (await Deno.stat(executable).then(() => true, () => false)) return executable;
  console.log(`Building ${executable} …`);
  await runOrThrow(["rm", "-rf", directory]);
  await runOrThrow(["git", "clone", "--quiet", "--shared", "--no-checkout", ROOT, directory]);
  await runOrThrow(["git", "-C", directory, "checkout", "--quiet", RELEASE]);
  await runOrThrow([Deno.execPath(), "task", "--config", `${directory}/deno.json`, "build"]);
  return executable;
}
