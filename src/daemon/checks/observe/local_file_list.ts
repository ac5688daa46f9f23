/** Reads this node's list of a resource's files, again only if its configuration may have changed. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { readText } from "../../../host/file/text_file.ts";
import { bootNow } from "../../../host/system/clock.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import {
  type Instant,
  type Millis,
  millisBetween,
  type ResourceConfig,
} from "../../../model/mod.ts";
import { readStartCommand } from "./start_command.ts";
import { type FileList, readFileList } from "./file_list.ts";
import type { FailingShell } from "./named_files.ts";

/** An include outside `compare` can change too. */
const MAX_AGE: Millis = 600_000;
const MAX_OUTPUT = 8 * 2 ** 20;

interface Reading {
  readonly hashes: string;
  readonly at: Instant;
  readonly list: Result<FileList, string>;
}

const READINGS = new WeakMap<ResourceConfig, Reading>();

class ListError extends Error {}

/** @param compared the hashes of the files in `compare`. */
export async function fileListOf(
  resource: ResourceConfig,
  compared: ReadonlyMap<string, string>,
  run: RunUtility,
): Promise<Result<FileList, string>> {
  const [hashes, last] = [[...compared].join(), READINGS.get(resource)];
  if (last?.hashes === hashes && millisBetween(last.at, bootNow()) < MAX_AGE) return last.list;
  const { agent } = resource;
  const host = shellOf(run);
  const startCommand = (): Promise<readonly string[]> =>
    agent.class === "systemd" ? readStartCommand(host, agent.type) : Promise.resolve([]);
  const list = await readFileList(host, resource, startCommand).then(ok, (error) => {
    if (error instanceof ListError) return refuse(error.message);
    throw error;
  });
  READINGS.set(resource, { hashes, at: bootNow(), list });
  return list;
}

const shellOf = (run: RunUtility): FailingShell => ({
  run: async (script) => (await run(["sh", "-c", script], MAX_OUTPUT)).output,
  succeeds: async (script) => (await run(["sh", "-c", script], 1024)).status === 0,
  read: (path) => readText(path).then((text) => text.ok ? text.value : null),
  fail: (problem) => {
    throw new ListError(problem);
  },
});
