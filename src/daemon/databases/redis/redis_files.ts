/** The configuration file and the data files of an `ocf:heartbeat:redis` resource. */
import { Buffer } from "node:buffer";
import { resolve } from "node:path";
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { EXIT_NO_SUCH_USER } from "../../../host/process/as_user.ts";
import { describeProgramFailure } from "../../../host/process/program.ts";
import { type Params, runAs, valuesIn } from "../probe.ts";
import KEEP from "./keep_redis_files.sh" with { type: "text" };
import READ_CONFIG from "./read_redis_config.sh" with { type: "text" };
import READ_FILES from "./read_redis_files.sh" with { type: "text" };

const STAMP = "hb-position.json";
const WRITE = 'printf "%s\\n" "$2" >"$1.new" && sync -- "$1.new" && mv -fT -- "$1.new" "$1"';
const EXIT_NO_FILE = 66;

export interface RedisConfig {
  readonly password?: string;
  /** The agent takes the quotes for a part of the password. */
  readonly isPasswordQuoted: boolean;
  readonly isAppendOnly: boolean;
  /** An included file that hb cannot read may name other data files. */
  readonly isIncomplete: boolean;
  readonly directory: string;
  readonly names: readonly [dump: string, log: string, logs: string];
}

export interface ConfigProblem {
  readonly text: string;
  /** False on a node without Redis's user or configuration, such as one that only votes. */
  readonly isInstalled: boolean;
}

/** A dump, or the concatenated parts of an append-only file. */
export interface DataFile {
  readonly kind: "dump" | "log";
  readonly size: number;
  /** The first 512 bytes. */
  readonly head: Buffer;
}

export interface RedisFiles {
  readonly dump: DataFile | null;
  readonly log: DataFile | null;
  readonly stamp: string;
  /** The running server uses another directory. */
  readonly areForeign: boolean;
}

export const runDirectoryOf = (params: Params): string => params["rundir"] || "/var/run/redis";

export const userOf = (params: Params): string => params["user"] || "redis";

async function run(
  params: Params,
  script: string,
  args: readonly string[],
): Promise<Result<string, string>> {
  const outcome = await runAs(userOf(params), script, args);
  const problem = describeProgramFailure(outcome, "timed out");
  return problem === null && outcome.kind === "exited"
    ? ok(outcome.output.trim())
    : refuse(`${problem}`);
}

export async function readRedisConfig(params: Params): Promise<Result<RedisConfig, ConfigProblem>> {
  const files = params["config"]
    ? [params["config"]]
    : ["/etc/redis.conf", "/etc/redis/redis.conf"];
  const outcome = await runAs(userOf(params), READ_CONFIG, [runDirectoryOf(params), ...files]);
  if (outcome.kind !== "exited" || outcome.status !== 0) {
    const isMissing = outcome.kind === "exited" &&
      [EXIT_NO_FILE, EXIT_NO_SUCH_USER].includes(outcome.status);
    // The output may contain the password.
    const text = `Redis's user cannot read ${files.join(" or ")}`;
    return refuse({ text, isInstalled: !isMissing });
  }
  const settings = new Map(
    outcome.output.split("\n").map((line) => {
      const [, name, , value] = /^(\w+)\s+(["']?)(.*)\2$/s.exec(line.trim()) ?? [];
      return [name?.toLowerCase(), value];
    }),
  );
  return ok({
    password: settings.get("requirepass"),
    isPasswordQuoted: /^requirepass\s+["']/im.test(outcome.output),
    isAppendOnly: settings.get("appendonly")?.toLowerCase() === "yes",
    isIncomplete: settings.has("include"),
    directory: resolve(runDirectoryOf(params), settings.get("dir") ?? "."),
    names: [
      settings.get("dbfilename") ?? "dump.rdb",
      settings.get("appendfilename") ?? "appendonly.aof",
      settings.get("appenddirname") ?? "appendonlydir",
    ],
  });
}

/** Returns null if the files cannot be read. */
export async function readRedisFiles(
  params: Params,
  { directory, names, isIncomplete }: RedisConfig,
  pid: number | undefined,
): Promise<RedisFiles | null> {
  const output = await run(params, READ_FILES, [directory, ...names, STAMP, `${pid ?? 0}`]);
  if (!output.ok) return null;
  const fileOf = (kind: DataFile["kind"]): DataFile | null => {
    const [size, head = ""] = valuesIn(output.value, kind)[0]?.split(" ") ?? [];
    return size ? { kind, size: Number(size), head: Buffer.from(head, "base64") } : null;
  };
  const [dump, log] = [fileOf("dump"), fileOf("log")];
  if (isIncomplete && dump === null && log === null) return null;
  const [stamp = ""] = valuesIn(output.value, "stamp");
  return { dump, log, stamp, areForeign: valuesIn(output.value, "foreign").length > 0 };
}

export const writeStamp = (
  params: Params,
  { directory }: RedisConfig,
  text: string,
): Promise<Result<string, string>> => run(params, WRITE, [`${directory}/${STAMP}`, text]);

/** Returns the directory with the kept files, or "" if there are none. */
export async function keepRedisFiles(params: Params): Promise<Result<string, string>> {
  const config = await readRedisConfig(params);
  return config.ok
    ? await run(params, KEEP, [config.value.directory, ...config.value.names])
    : refuse(config.problem.text);
}
