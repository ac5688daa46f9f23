/** Runs fence agents in a temporary directory. */
import type { FenceAgentResult } from "../../../src/engine/fencing/mod.ts";
import type { FenceAgentPathsAndNames } from "../../../src/daemon/fence/call.ts";
import { fenceHostIn } from "./fence_devices.ts";

export const DONE: FenceAgentResult = { kind: "done" };

export async function inDirectory(
  act: (dir: string, host: FenceAgentPathsAndNames) => Promise<void>,
): Promise<void> {
  const dir = await Deno.makeTempDir();
  try {
    await Deno.mkdir(`${dir}/bin`);
    await act(dir, fenceHostIn(dir));
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}
