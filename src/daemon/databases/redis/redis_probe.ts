/** Builds the report of a Redis instance from its server's answer and its files. */
import { ok } from "../../../base/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { lineageOf, type Millis, type RedisReport, UNKNOWN_COPY } from "../../../model/mod.ts";
import type { LocalHost } from "../local_database.ts";
import { type Params, type Probe, type Sample } from "../probe.ts";
import { dumpHeaderOf } from "./dump_header.ts";
import { RedisCopies } from "./redis_copies.ts";
import {
  readRedisConfig,
  readRedisFiles,
  type RedisConfig,
  type RedisFiles,
  writeStamp,
} from "./redis_files.ts";
import { parseInfo, type RedisInfo, requestInfo, saysFull } from "./redis_info.ts";
import { type Dump, RedisPositions } from "./redis_positions.ts";
import { parseStamp } from "./redis_stamp.ts";
import { UnloggedTraffic } from "./unlogged_traffic.ts";

const INTERVAL: Millis = 1000;

export class RedisProbe implements Probe {
  readonly #positions = new RedisPositions();
  readonly #copies = new RedisCopies();
  readonly #traffic = new UnloggedTraffic();
  #config: RedisConfig | undefined;
  #files: RedisFiles | null = null;
  /** The server's state when the files were last read and stamped. */
  #version: string | undefined;
  #hasWarned = false;

  constructor(private readonly host: Pick<LocalHost, "primary" | "warn">) {}

  /** With `appendonly yes`, Redis starts empty beside a dump, and later overwrites it. */
  get hasIgnoredDump(): boolean {
    const dump = this.#files?.dump;
    return this.#copies.stored.kind === "empty" && !!dump && !dumpHeaderOf(dump).isBlank;
  }

  noteStart(): RedisReport {
    this.#copies.memory = null;
    return { ...this.#positions.noteStart(), ...this.#data() };
  }

  async sample(params: Params): Promise<Sample> {
    const config = this.#config ? ok(this.#config) : await readRedisConfig(params);
    if (!config.ok) {
      this.#copies.disk = config.problem.isInstalled ? null : { file: null, stamp: null };
      return this.#withoutServer(config.problem.text);
    }
    const answer = await requestInfo(params, config.value.password);
    const info = parseInfo(answer);
    // After `CONFIG SET appendonly`, an administrator is about to change the file too.
    const isSettled = info !== null && config.value.isAppendOnly === (info.log.state !== "off");
    this.#config = isSettled ? config.value : undefined;
    if (info !== null) {
      return { facts: await this.#withServer(params, config.value, info), pause: INTERVAL };
    }
    this.#version = undefined;
    await this.#readFiles(params, config.value, undefined);
    return this.#withoutServer(answer);
  }

  #withoutServer(answer: string): Sample {
    const isFull = saysFull(answer);
    // The error for an unknown command repeats its arguments, which may be the password.
    const failure = answer.split(/[\r\n]|, with args/).find((line) => /^[^+$]/.test(line)) ??
      "no answer";
    const facts = { ...this.#positions.lastKnown(), ...this.#data(), isFull };
    return isFull ? { facts, pause: INTERVAL } : { facts, failure, pause: 5 * INTERVAL };
  }

  async #withServer(params: Params, config: RedisConfig, info: RedisInfo): Promise<RedisReport> {
    const at = bootNow();
    const primary = (info.role === "primary" ? undefined : this.host.primary()?.copy) ??
      UNKNOWN_COPY;
    const version = [versionOf(info), config.isAppendOnly, lineageOf(primary)[0]?.history].join();
    const hasChanged = version !== this.#version;
    if (hasChanged) await this.#readFiles(params, config, info.pid);
    const positions = this.#positions.read(info, at);
    const unlogged = this.#traffic.note(info, at);
    if (info.isLoading) return { ...positions, ...this.#data(), copy: UNKNOWN_COPY, isLive: false };
    this.#copies.noteServer(info, !positions.isRestored, primary);
    if (this.#files !== null && !this.#files.areForeign) {
      if (hasChanged && await this.#stamp(params, config, info, unlogged)) this.#version = version;
      this.#copies.noteGrowth(info);
    }
    return { ...positions, ...this.#data() };
  }

  #data(): RedisReport {
    const { stored, memory, disk } = this.#copies;
    const unlogged = disk?.stamp?.file?.unlogged;
    const copy = memory?.copy ?? stored;
    return { stored, copy, isLive: memory?.isLive ?? false, ...!!unlogged && { unlogged } };
  }

  async #readFiles(params: Params, config: RedisConfig, pid: number | undefined): Promise<void> {
    const files = this.#files = await readRedisFiles(params, config, pid);
    this.#copies.disk = files &&
      { file: config.isAppendOnly ? files.log : files.dump, stamp: parseStamp(files.stamp) };
    this.#positions.isAppendOnly = config.isAppendOnly;
    this.#positions.dump = dumpIn(files);
  }

  /** Returns false if the stamp must be written again. */
  async #stamp(
    params: Params,
    config: RedisConfig,
    info: RedisInfo,
    unlogged: number,
  ): Promise<boolean> {
    const [stamp, { disk }] = [this.#copies.nextStamp(info, unlogged), this.#copies];
    if (stamp === null || disk === null) return true;
    const written = await writeStamp(params, config, JSON.stringify(stamp));
    if (written.ok) this.#copies.disk = { ...disk, stamp };
    else if (!this.#hasWarned) {
      this.host.warn(
        `Redis position not saved: hb cannot write to ${config.directory}, so it may be unable ` +
          `to compare this node's data after a restart: ${written.problem}`,
      );
    }
    this.#hasWarned = !written.ok;
    return written.ok;
  }
}

/**
 * Changes if the files may have been replaced, or if the append-only file and the replication stream
 * have grown by different amounts, as with each ping to the replicas.
 */
function versionOf({ run, role, history, position, savedAt, log }: RedisInfo): string {
  const drift = log.state === "complete" ? position - log.size : log.state;
  return [run, role, history, savedAt, drift].join();
}

function dumpIn(files: RedisFiles | null): Dump {
  if (files === null) return {};
  return files.dump === null ? { position: 0 } : dumpHeaderOf(files.dump).point ?? {};
}
