/** Asks a Redis server for a sign of life, or stops it. */
import { type Millis, RESTART_LOADS_PASSWORD } from "../../../model/mod.ts";
import { servesUnderOverload } from "../overload.ts";
import { holdsWithin, type Params, runAs } from "../probe.ts";
import type { Answer, Server } from "../server.ts";
import { readRedisConfig, userOf } from "./redis_files.ts";
import { parseInfo, requestInfo, saysFull } from "./redis_info.ts";

/** `-BUSY` and `-LOADING` are missing, because they hit every client. */
const REFUSED_LOGIN = /^-(NOAUTH|WRONGPASS|NOPERM|ERR unknown command)/m;
const WRONG_PASSWORD = /^-(NOAUTH|WRONGPASS)/m;
const ANY_REFUSAL = /^-[A-Z]/m;

export class RedisServer implements Server {
  constructor(private readonly params: Params) {}

  async ask(): Promise<Answer | null> {
    const config = await readRedisConfig(this.params);
    const text = await requestInfo(this.params, config.ok ? config.value.password : undefined);
    const info = parseInfo(text);
    const file = this.params["config"] || "redis.conf";
    if (info !== null) {
      const remedy = `Remove the quotes around the password of requirepass in ${file}, and any ` +
        "replicaof line that CONFIG REWRITE has added";
      const isQuoted = config.ok && config.value.isPasswordQuoted;
      return { isPrimary: info.role === "primary", refusal: null, ...isQuoted && { remedy } };
    }
    if (saysFull(text)) return { isPrimary: undefined, refusal: "full" };
    const isEdited = WRONG_PASSWORD.test(text) && config.ok && !config.value.isPasswordQuoted &&
      !config.value.isIncomplete;
    const remedy = `Set requirepass in ${file} to the server's password, ` +
      (isEdited ? RESTART_LOADS_PASSWORD : "and allow INFO");
    return REFUSED_LOGIN.test(text) ? { isPrimary: undefined, refusal: "login", remedy } : null;
  }

  isOverloaded(period: Millis): boolean {
    return servesUnderOverload(Number(this.params["port"] || 6379), period);
  }

  async find(): ReturnType<Server["find"]> {
    const text = await this.#requestInfo();
    const info = parseInfo(text);
    if (info !== null) return { isPrimary: info.role === "primary" };
    return ANY_REFUSAL.test(text) ? { isPrimary: undefined } : null;
  }

  /** Only the server's own answer names its process, so this fails without a login. */
  async stop(timeout: Millis): Promise<boolean> {
    const pid = parseInfo(await this.#requestInfo())?.pid;
    if (!pid) return false;
    const send = async (signal: string): Promise<boolean> => {
      const outcome = await runAs(userOf(this.params), 'kill -s "$1" "$2"', [signal, `${pid}`]);
      return outcome.kind !== "exited" || outcome.status === 0;
    };
    await send("TERM");
    return await holdsWithin(timeout, async () => !await send("0") && await this.find() === null);
  }

  async #requestInfo(): Promise<string> {
    const config = await readRedisConfig(this.params);
    return await requestInfo(this.params, config.ok ? config.value.password : undefined);
  }
}
