/** Asks Redis for its facts, on the socket that `ocf:heartbeat:redis` gives it. */
import { ok } from "../../base/mod.ts";
import { openDescriptor } from "../../host/file/new_file.ts";
import { bootNow } from "../../host/system/clock.ts";
import { libc, O_PATH } from "../../host/system/libc.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { type DatabaseFacts, type Instant, type Millis, millisBetween } from "../../model/mod.ts";
import { numberIn, type Params, type Probe, type Sample, TIMEOUT, valuesIn } from "./probe.ts";
import {
  type Dump,
  readDump,
  readRedisConfig,
  type RedisConfig,
  runDirectoryOf,
} from "./redis_files.ts";

const INTERVAL: Millis = 1000;
/** A current replica has every write that is older than this. */
const MAX_LAG: Millis = 5000;

/** The dump may have been replaced if one of these fields has changed. */
const DUMP_FIELDS = ["rdb_last_save_time", "master_replid", "master_link_status"];

export class RedisProbe implements Probe {
  #config: RedisConfig | undefined;
  #dump: Dump = {};
  #dumpVersion: string | undefined;
  /** The history of a dump from before the offsets began again, as at a start of Redis 6. */
  #obsolete: string | undefined;
  #last: DatabaseFacts = {};
  /** The position of the append-only file, which the file does not store. */
  #logged: number | undefined;
  #isAppendOnly = false;
  /** The last start has loaded that file, which an included configuration file may ask for. */
  #hasLoadedLog = false;
  #recent: readonly { readonly at: Instant; readonly position: number }[] = [];

  noteStart(): DatabaseFacts {
    this.#last = { isRestored: true };
    return { ...this.#last, ...this.#files() };
  }

  async sample(params: Params): Promise<Sample> {
    const config = this.#config ? ok(this.#config) : await readRedisConfig(params);
    if (!config.ok) return this.read(config.problem, bootNow());
    const done = new AbortController();
    const request = requestInfo(params, config.value, done.signal).catch(String);
    const info = await awaitWithTimeout(TIMEOUT, request) ?? "timed out";
    done.abort();
    const at = bootNow();
    const version = DUMP_FIELDS.flatMap((name) => valuesIn(info, name)).join();
    const isSame = version !== "" && version === this.#dumpVersion;
    this.#dumpVersion = version;
    this.#config = version === "" ? undefined : config.value;
    this.#isAppendOnly = config.value.isAppendOnly;
    return this.read(info, at, isSame ? this.#dump : await readDump(params, config.value));
  }

  read(info: string, at: Instant, dump: Dump = this.#dump): Sample {
    this.#dump = dump;
    const text = (name: string): string | undefined => valuesIn(info, name)[0]?.slice(0, 40);
    const [history, position] = [text("master_replid"), numberIn(info, "master_repl_offset")];
    if (history === undefined || position === undefined) {
      const isFull = info.includes("-ERR max number of clients");
      // The error for an unknown command repeats its arguments, which may be the password.
      const failure = info.split(/[\r\n]|, with args/).find((line) => /^[^+$]/.test(line)) ??
        "no answer";
      const facts = { history: dump.history, ...this.#last, ...this.#files(), isFull };
      return isFull ? { facts, pause: INTERVAL } : { facts, failure, pause: 5 * INTERVAL };
    }
    const [isPrimary, isLinked] = [text("role") === "master", text("master_link_status") === "up"];
    const isRestored = (this.#last.isRestored ?? isUnused(info, position)) && !isPrimary &&
      !isLinked;
    const fork = isPrimary ? this.#last.fork ?? this.#fork(info) : undefined;
    const hasLog = numberIn(info, "aof_enabled") === 1;
    if (isRestored) this.#hasLoadedLog = hasLog;
    else this.#logged = hasLog ? position : undefined;
    if (!isRestored && dump.history !== history && (dump.position ?? 0) > position) {
      this.#obsolete = dump.history;
    }
    if (history !== this.#last.history) this.#recent = [];
    // A replica that loads a dump has already dropped its data.
    this.#last = { history: text("loading") === "1" ? "" : history, position, fork, isRestored };
    const due = this.#recent.findLastIndex((one) => millisBetween(one.at, at) >= MAX_LAG);
    const more = isPrimary ? { required: this.#recent[due]?.position } : { isLinked };
    this.#recent = [...this.#recent.slice(Math.max(0, due)), { at, position }];
    return { facts: { ...this.#last, ...this.#files(), isPrimary, ...more }, pause: INTERVAL };
  }

  #files(): DatabaseFacts {
    if (this.#isAppendOnly || this.#hasLoadedLog) return { saved: this.#logged };
    const isObsolete = this.#obsolete && this.#dump.history === this.#obsolete;
    const saved = isObsolete ? 0 : this.#dump.position;
    return { saved, ...this.#logged !== undefined && { logged: this.#logged } };
  }

  /** A server that has only loaded its files does not know their position. */
  #fork(info: string): DatabaseFacts["fork"] {
    if (this.#last.isRestored) return { position: this.#files().saved };
    const next = numberIn(info, "second_repl_offset");
    const history = valuesIn(info, "master_replid2")[0]?.slice(0, 40);
    return next ? { history, position: next - 1 } : undefined;
  }
}

/** True if the replication stream is as a start leaves it. From 7 on, Redis continues its dump's. */
const isUnused = (info: string, position: number): boolean =>
  numberIn(info, "repl_backlog_histlen") === 0 &&
  numberIn(info, "second_repl_offset") === (position > 0 ? position + 1 : undefined);

/** Redis's user could link the path to another socket, so this pins the file and checks its owner. */
async function connect(path: string, uid: number): Promise<Deno.UnixConn> {
  const fd = await openDescriptor(path, O_PATH);
  if (fd < 0) throw new Error(`cannot open ${path}`);
  try {
    const pinned = `/proc/self/fd/${fd}`;
    if ((await Deno.stat(pinned)).uid !== uid) throw new Error(`${path} belongs to another user`);
    return await Deno.connect({ transport: "unix", path: pinned });
  } finally {
    libc().close(fd);
  }
}

async function requestInfo(
  params: Params,
  { password, uid }: RedisConfig,
  signal: AbortSignal,
): Promise<string> {
  const path = `${runDirectoryOf(params)}/${params["socket_name"] || "redis.sock"}`;
  const connection = await connect(path, uid);
  const login = password ? `AUTH ${JSON.stringify(password)}\r\n` : "";
  const request = `${login}INFO persistence\r\nINFO replication\r\nQUIT\r\n`;
  // A full server closes the connection at once, and its answer says so.
  await connection.write(new TextEncoder().encode(request)).catch(() => {});
  let answer = "";
  const collect = (bytes: Uint8Array): void => {
    answer = (answer + new TextDecoder().decode(bytes)).slice(0, 65_536);
  };
  await connection.readable.pipeTo(new WritableStream({ write: collect }), { signal })
    .catch((error) => answer += error);
  return answer;
}
