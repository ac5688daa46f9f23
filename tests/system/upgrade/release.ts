/** Provides the executables of the releases. */
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { ROOT } from "../../../tools/checkout.ts";
import { shareRuntime } from "../../../tools/denort.ts";

/** The commit of each release, oldest first. */
export const RELEASE_COMMITS = {
  "0.1.0": "0af3ec1",
  "0.2.0": "958691f",
  "0.3.0": "d265533",
  "0.4.0": "1a0f4ff",
  "0.5.0": "31424b4",
  "0.6.0": "7cbce4b",
  "0.7.0": "7953a1e",
  "0.8.0": "65eb189",
  "0.9.0": "cd4ffa3",
  "0.10.0": "ff55085",
} as const;
export type Release = keyof typeof RELEASE_COMMITS;
export const ALL_RELEASES = Object.keys(RELEASE_COMMITS) as readonly Release[];

export const LAST: Release = ALL_RELEASES.at(-1)!;

/** The newest release that cannot upgrade directly by a reload. */
export const TOO_OLD: Release = "0.9.0";

export const buildLastRelease = (): Promise<string> => buildRelease(LAST);

export const readReleasedFile = (release: Release, path: string): Promise<string> =>
  runOrThrow(["git", "-C", ROOT, "show", `${RELEASE_COMMITS[release]}:${path}`]);

/** Builds a release from the repository's history, once, with its own build script. */
export async function buildRelease(release: Release): Promise<string> {
  const commit = RELEASE_COMMITS[release];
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
  await shareRuntime(directory);
  await runOrThrow([Deno.execPath(), "task", "--config", `${directory}/deno.json`, "build"]);
  return executable;
}
