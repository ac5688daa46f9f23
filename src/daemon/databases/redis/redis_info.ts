/** Requests and reads Redis's INFO, on the socket that `ocf:heartbeat:redis` gives it. */
import { openDescriptor } from "../../../host/file/new_file.ts";
import { libc, O_PATH } from "../../../host/system/libc.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import { idsOf, numberIn, type Params, TIMEOUT, valuesIn } from "../probe.ts";
import { runDirectoryOf, userOf } from "./redis_files.ts";

export interface RedisInfo {
  /** Changes with each start of the server. */
  readonly run: string;
  readonly pid: number | undefined;
  readonly role: "primary" | "linked" | "unlinked";
  readonly history: string;
  readonly position: number;
  /** Where the server left its former history. */
  readonly fork: { readonly history: string; readonly position: number } | null;
  /** The replication stream is as a start leaves it. From 7 on, Redis continues its dump's. */
  readonly isUnused: boolean;
  /** A replica that loads a dump has already dropped its data. */
  readonly isLoading: boolean;
  readonly savedAt: number | undefined;
  /** The append-only file. After a resynchronization, it has the old data until it is rewritten. */
  readonly log:
    | { readonly state: "off" | "rewriting" }
    /** Redis 7 omits from `size` the dump without keys with which a new file begins. */
    | { readonly state: "complete"; readonly size: number; readonly isNew: boolean };
}

/** Returns null if the text is an error. */
export function parseInfo(answer: string): RedisInfo | null {
  const text = (name: string): string => valuesIn(answer, name)[0]?.slice(0, 40) ?? "";
  const number = (name: string): number | undefined => numberIn(answer, name);
  const [history, position] = [text("master_replid"), number("master_repl_offset")];
  if (history === "" || position === undefined) return null;
  const next = number("second_repl_offset");
  const link = text("master_link_status") === "up" ? "linked" : "unlinked";
  const isRewriting = text("aof_rewrite_in_progress") === "1" ||
    text("aof_rewrite_scheduled") === "1" || text("aof_last_bgrewrite_status") === "err";
  const size = (number("aof_current_size") ?? 0) + (number("aof_buffer_length") ?? 0);
  const isNew = number("aof_base_size") === 0;
  const log: RedisInfo["log"] = isRewriting
    ? { state: "rewriting" }
    : { state: "complete", size, isNew };
  return {
    run: text("run_id"),
    pid: number("process_id"),
    role: text("role") === "master" ? "primary" : link,
    history,
    position,
    fork: next ? { history: text("master_replid2"), position: next - 1 } : null,
    isUnused: number("repl_backlog_histlen") === 0 &&
      next === (position > 0 ? position + 1 : undefined),
    isLoading: text("loading") === "1",
    savedAt: number("rdb_last_save_time"),
    log: text("aof_enabled") === "1" ? log : { state: "off" },
  };
}

export const saysFull = (answer: string): boolean => answer.includes("-ERR max number of clients");

const MAX_ANSWER = 65_536;

/** Saves a lookup in each sample. */
const UIDS = new Map<string, number | undefined>();

/** Redis's user could link the path to another socket, so this pins the file and checks its owner. */
async function connect(path: string, user: string): Promise<Deno.UnixConn> {
  const fd = await openDescriptor(path, O_PATH);
  if (fd < 0) throw new Error(`cannot open ${path}`);
  try {
    const pinned = `/proc/self/fd/${fd}`;
    const { uid } = await Deno.stat(pinned);
    if (uid !== UIDS.get(user)) UIDS.set(user, (await idsOf(user))?.uid);
    if (uid !== UIDS.get(user)) throw new Error(`${path} belongs to another user`);
    return await Deno.connect({ transport: "unix", path: pinned });
  } finally {
    libc().close(fd);
  }
}

/** Returns the server's answer, or why there is none. */
export async function requestInfo(params: Params, password: string | undefined): Promise<string> {
  const done = new AbortController();
  const request = exchange(params, password, done.signal).catch(String);
  const answer = await awaitWithTimeout(TIMEOUT, request) ?? "timed out";
  done.abort();
  return answer;
}

async function exchange(
  params: Params,
  password: string | undefined,
  signal: AbortSignal,
): Promise<string> {
  const path = `${runDirectoryOf(params)}/${params["socket_name"] || "redis.sock"}`;
  const connection = await connect(path, userOf(params));
  const login = password ? `AUTH ${JSON.stringify(password)}\r\n` : "";
  const request = `${login}INFO server\r\nINFO persistence\r\nINFO replication\r\nQUIT\r\n`;
  // A full server closes the connection at once, and its answer says so.
  await connection.write(new TextEncoder().encode(request)).catch(() => {});
  let answer = "";
  const collect = (bytes: Uint8Array): void => {
    answer = (answer + new TextDecoder().decode(bytes)).slice(0, MAX_ANSWER);
    if (answer.length === MAX_ANSWER) throw new Error("the response is too long");
  };
  await connection.readable.pipeTo(new WritableStream({ write: collect }), { signal })
    .catch((error) => answer += error);
  return answer;
}
