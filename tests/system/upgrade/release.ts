/** Provides the executables of the releases. */
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { ROOT } from "../../../tools/checkout.ts";

/** The commit of each release, oldest first. */
export const RELEASE_COMMITS = {
  "0.1.0": "0af3ec1",
  "0.2.0": "958691f",
  "0.3.0": "d265533",
  "0.4.0": "1a0f4ff",
  "0.5.0": "31424b4",
  "0.6.0": "7cbce4b",
  "0.7.0": "2b8327f",
} as const;
export type Release = keyof typeof RELEASE_COMMITS;
export const ALL_RELEASES = Object.keys(RELEASE_COMMITS) as readonly Release[];

export const buildLastRelease = (): Promise<string> => buildRelease(ALL_RELEASES.at(-1)!);

export const buildRelease = (release: Release): Promise<string> =>
  buildCommit(RELEASE_COMMITS[release]);

export const readReleasedFile = (release: Release, path: string): Promise<string> =>
  runOrThrow(["git", "-C", ROOT, "show", `${RELEASE_COMMITS[release]}:${path}`]);

/** Builds a commit of the repository's history, once, with its own build script. */
export async function buildCommit(commit: string): Promise<string> {
  const directory = `${ROOT}/.cache/release-${commit}`;
  const executable = `${directory}/dist/hb`;
  await Deno.mkdir(`${ROOT}/.cache`, { recursive: true });
  using lock = await Deno.create(`${directory}.lock`);
  await lock.lock(true);
  if (await Deno.stat(executable).then(() => true, () => false)) return executable;
  console.log(`Building ${executable} …`);
  await runOrThrow(["rm", "-rf", directory]);
  await runOrThrow(["git", "clone", "--quiet", "--shared", "--no-checkout", ROOT, directory]);
  await runOrThrow(["git", "-C", directory, "checkout", "--quiet", commit]);
  await runOrThrow([Deno.execPath(), "task", "--config", `${directory}/deno.json`, "build"]);
  return executable;
}
