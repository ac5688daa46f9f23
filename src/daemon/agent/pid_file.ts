/** Reads PID files. They may be on a hung mount, as PostgreSQL's is in its data directory. */
import type { Millis } from "../../model/mod.ts";
import { readHead } from "../../host/file/file_head.ts";
import { SingleFlight } from "../../host/system/shared_calls.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";

const TIMEOUT: Millis = 1000;
const MAX_BYTES = 1024;
const reads = new SingleFlight<string>();

/** Returns the beginning of each file, or "" if it cannot be read in time. */
export const readPidFiles = (paths: readonly string[]): Promise<readonly string[]> =>
  Promise.all(paths.map(async (path) => {
    const text = reads.run(path, () => readHead(path, MAX_BYTES).catch(() => ""));
    return await awaitWithTimeout(TIMEOUT, text) ?? "";
  }));
