/** Derives the plain positions of a Redis report from a series of answers. */
import { type Instant, type Millis, millisBetween, type RedisReport } from "../../../model/mod.ts";
import type { RedisInfo } from "./redis_info.ts";

/** A current replica has every write that is older than this. */
const MAX_LAG: Millis = 5000;

/** Where in the replication stream a dump was taken. Empty if that is unknown. */
export interface Dump {
  readonly history?: string;
  readonly position?: number;
}

export class RedisPositions {
  dump: Dump = {};
  /** A start loads the append-only file. */
  isAppendOnly = false;
  /** The history of a dump from before the offsets began again, as at a start of Redis 6. */
  #obsolete: string | undefined;
  #last: RedisReport = {};
  /** The last position of the append-only file. */
  #logged: number | undefined;
  #recent: readonly { readonly at: Instant; readonly position: number }[] = [];

  noteStart(): RedisReport {
    this.#last = { isRestored: true };
    return { ...this.#last, ...this.#files() };
  }

  lastKnown(): RedisReport {
    return { history: this.dump.history, ...this.#last, ...this.#files() };
  }

  read(info: RedisInfo, at: Instant): RedisReport {
    const { role, history, position } = info;
    const isPrimary = role === "primary";
    const isRestored = role === "unlinked" && (this.#last.isRestored ?? info.isUnused);
    const fork = isPrimary ? this.#last.fork ?? this.#forkOf(info) : undefined;
    if (!isRestored) this.#noteFiles(info);
    const required = this.#required(info, at);
    this.#last = { history: info.isLoading ? "" : history, position, fork, isRestored };
    const more = isPrimary ? { required } : { isLinked: role === "linked" };
    return { ...this.#last, ...this.#files(), isPrimary, ...more };
  }

  #noteFiles({ history, position, log }: RedisInfo): void {
    const { dump } = this;
    this.#logged = log.state === "off" ? undefined : position;
    if (dump.history !== history && dump.position !== undefined && dump.position > position) {
      this.#obsolete = dump.history;
    }
  }

  #required({ history, position }: RedisInfo, at: Instant): number | undefined {
    const recent = history === this.#last.history ? this.#recent : [];
    const due = recent.findLastIndex((one) => millisBetween(one.at, at) >= MAX_LAG);
    this.#recent = [...recent.slice(Math.max(0, due)), { at, position }];
    return recent[due]?.position;
  }

  #files(): RedisReport {
    if (this.isAppendOnly) return { saved: this.#logged };
    const isObsolete = this.#obsolete && this.dump.history === this.#obsolete;
    const saved = isObsolete ? 0 : this.dump.position;
    return { saved, ...this.#logged !== undefined && { logged: this.#logged } };
  }

  /** A server that has only loaded its files does not know their position. */
  #forkOf({ fork }: RedisInfo): RedisReport["fork"] {
    return this.#last.isRestored ? { position: this.#files().saved } : fork ?? undefined;
  }
}
