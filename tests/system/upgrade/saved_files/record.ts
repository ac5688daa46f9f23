/**
 * Records the files that the last release saves, in `tests/golden/saved_files`. It needs root.
 *
 *     deno run -A tests/system/upgrade/saved_files/record.ts
 */
import { dirname } from "node:path";
import { ROOT } from "../../../../tools/checkout.ts";
import { buildLastRelease, LAST } from "../release.ts";
import { recordCluster } from "./cluster.ts";
import { recordDeployment } from "./deployment.ts";

const executable = await buildLastRelease();
const files = new Map([...await recordCluster(executable), ...await recordDeployment(executable)]);
const directory = `${ROOT}/tests/golden/saved_files/${LAST}`;
await Deno.mkdir(directory, { recursive: true });
await Deno.remove(directory, { recursive: true });
for (const [name, text] of files) {
  // The suffix keeps `deno fmt` from changing the file.
  const path = `${directory}/${name}.txt`;
  await Deno.mkdir(dirname(path), { recursive: true });
  await Deno.writeTextFile(path, text);
}
console.log(`Recorded ${LAST}: ${[...files.keys()].join(" ")}`);
