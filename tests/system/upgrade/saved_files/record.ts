/**
 * Records the files that a release saves, in `tests/golden/saved_files`. It needs root.
 *
 *     deno run -A tests/system/upgrade/saved_files/record.ts RELEASE…
 */
import { dirname } from "node:path";
import { ROOT } from "../../../../tools/checkout.ts";
import { exitWithError } from "../../../../tools/command.ts";
import { ALL_RELEASES, buildRelease, type Release } from "../release.ts";
import { recordCluster } from "./cluster.ts";
import { recordDeployment } from "./deployment.ts";
import { isSince } from "./since.ts";

async function record(release: Release): Promise<void> {
  const executable = await buildRelease(release);
  const files = new Map([
    ...await recordCluster(release, executable),
    ...isSince(release, "0.6.0") ? await recordDeployment(release, executable) : [],
  ]);
  const directory = `${ROOT}/tests/golden/saved_files/${release}`;
  await Deno.mkdir(directory, { recursive: true });
  await Deno.remove(directory, { recursive: true });
  for (const [name, text] of files) {
    // The suffix keeps `deno fmt` from changing the file.
    const path = `${directory}/${name}.txt`;
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.writeTextFile(path, text);
  }
  console.log(`Recorded ${release}: ${[...files.keys()].join(" ")}`);
}

const releases = ALL_RELEASES.filter((release) => Deno.args.includes(release));
if (releases.length === 0 || releases.length < Deno.args.length) {
  exitWithError(`Usage: record.ts RELEASE…\nThe releases are: ${ALL_RELEASES.join(" ")}`);
}
for (const release of releases) await record(release);
