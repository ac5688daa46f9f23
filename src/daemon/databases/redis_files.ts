/** The configuration file and the data files of an `ocf:heartbeat:redis` resource. */
import { resolve } from "node:path";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { describeProgramFailure } from "../../host/process/program.ts";
import { type Params, runAs } from "./probe.ts";
import KEEP from "./keep_redis_files.sh" with { type: "text" };
import READ_CONFIG from "./read_redis_config.sh" with { type: "text" };

const READ_HEADER = 'cd -- "$1" && { [ ! -e "$2" ] || od -An -v -tu1 -N 512 -- "$2"; }';

export interface RedisConfig {
  readonly uid: number;
  readonly password?: string;
  readonly isAppendOnly: boolean;
  /** An included file may name other data files. */
  readonly hasIncludes: boolean;
  readonly directory: string;
  readonly names: readonly [dump: string, ...logs: string[]];
}

/** Where in the replication stream a dump was taken. Empty if that is unknown. */
export interface Dump {
  readonly history?: string;
  readonly position?: number;
}

export const runDirectoryOf = (params: Params): string => params["rundir"] || "/var/run/redis";

async function run(
  params: Params,
  script: string,
  args: readonly string[],
): Promise<Result<string, string>> {
  const outcome = await runAs(params["user"] || "redis", script, args);
  const problem = describeProgramFailure(outcome, "timed out");
  return problem === null && outcome.kind === "exited"
    ? ok(outcome.output.trim())
    : refuse(`${problem}`);
}

/** Like the agent, this follows no `include`. */
export async function readRedisConfig(params: Params): Promise<Result<RedisConfig, string>> {
  const files = params["config"]
    ? [params["config"]]
    : ["/etc/redis.conf", "/etc/redis/redis.conf"];
  const text = await run(params, READ_CONFIG, files);
  // The output may contain the password.
  if (!text.ok) return refuse(`Redis's user cannot read ${files.join(" or ")}`);
  const settings = new Map(
    text.value.split("\n").map((line) => {
      const [, name, , value] = /^(\w+)\s+(["']?)(.*)\2$/.exec(line.trim()) ?? [];
      return [name, value];
    }),
  );
  return ok({
    uid: Number(settings.get("uid")),
    password: settings.get("requirepass"),
    isAppendOnly: settings.get("appendonly") === "yes",
    hasIncludes: settings.has("include"),
    directory: resolve(runDirectoryOf(params), settings.get("dir") ?? "/var/lib/redis"),
    names: [
      settings.get("dbfilename") ?? "dump.rdb",
      settings.get("appendfilename") ?? "appendonly.aof",
      settings.get("appenddirname") ?? "appendonlydir",
    ],
  });
}

/** The header has named strings. A first byte of 0xc0 to 0xc2 marks an integer of 1, 2 or 4 bytes. */
export async function readDump(
  params: Params,
  { directory, names, hasIncludes }: RedisConfig,
): Promise<Dump> {
  const text = await run(params, READ_HEADER, [directory, names[0]]);
  if (!text.ok) return {};
  if (text.value === "") return hasIncludes ? {} : { position: 0 };
  const bytes = text.value.split(/\s+/).map(Number);
  const header = String.fromCharCode(...bytes);
  const field = (name: string): string => {
    const at = header.indexOf(name);
    const [first = 0, ...rest] = at < 0 ? [] : bytes.slice(at + name.length);
    return first < 0xc0
      ? String.fromCharCode(...rest.slice(0, first))
      : `${rest.slice(0, 2 ** (first - 0xc0)).reduceRight((sum, byte) => 256 * sum + byte, 0)}`;
  };
  const [history, position] = [field("repl-id"), field("repl-offset")];
  return /^[\da-f]{40} \d{1,15}$/.test(`${history} ${position}`)
    ? { history, position: Number(position) }
    : {};
}

/** Returns the directory with the kept files, or "" if there are none. */
export const keepRedisFiles = (
  params: Params,
  { directory, names }: RedisConfig,
): Promise<Result<string, string>> => run(params, KEEP, [directory, ...names]);
