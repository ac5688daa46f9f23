/**
 * `deno task bench costs [EXECUTABLE]`: the processor time of each operation at two sizes, and that
 * of its floor. See tests/bench/README.md.
 */
import type { HbExecutableArgv } from "../../../src/cli/demo/lab/mod.ts";
import { clusterCosts } from "./cluster.ts";
import { offlineCosts } from "./offline.ts";
import { printHeader, printRow } from "./row.ts";

export async function measureCosts(hb: HbExecutableArgv): Promise<void> {
  printHeader();
  for await (const row of offlineCosts(hb)) printRow(row);
  for await (const row of clusterCosts(hb)) printRow(row);
}
