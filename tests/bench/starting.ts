/** Measures how much spawning many agents delays the daemon's event loop on a busy host. */
import { fileURLToPath } from "node:url";
import { V8_FLAGS } from "../../tools/v8_flags.ts";
import { CPU_HOG_SCRIPT, withBackgroundLoad } from "./hogs.ts";
import type { BenchmarkRow } from "./table.ts";
import { formatMedianAndRange } from "./table.ts";

const HOGS = 20;

export async function measureSpawnDelay(rounds: number): Promise<readonly BenchmarkRow[]> {
  const found: number[] = [];
  await withBackgroundLoad(Array(HOGS).fill(CPU_HOG_SCRIPT), async () => {
    for (let round = 0; round < rounds; round += 1) found.push(await measure());
  });
  return [{
    what: `longest main loop delay while 200 agents start beside ${HOGS} busy processes`,
    hb: formatMedianAndRange(found, rounds),
    aim: "≤ 20 ms",
  }];
}

async function measure(): Promise<number> {
  const script = fileURLToPath(new URL("./begin_agents.ts", import.meta.url));
  const args = ["run", "--no-check", "-A", V8_FLAGS, script];
  const { stdout } = await new Deno.Command(Deno.execPath(), { args, stderr: "inherit" }).output();
  return JSON.parse(new TextDecoder().decode(stdout)).worst;
}
