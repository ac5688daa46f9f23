/**
 * Expires the runtime settings that have a time limit, as in `hb standby n2 --for 30m`.
 *
 * A node reads its wall clock once per setting, when it learns of it, and then counts on its boot
 * clock. A jump of the wall clock therefore has no effect, and the remaining time never exceeds the
 * requested duration.
 *
 * The node that accepted the command expires the setting, so that one clock measures the whole
 * duration. The DC does so if that node is not a member. It also does so once it has known the
 * setting for the whole duration, because that node may have been downgraded to an hb without
 * expiry.
 */
import type { Leadership } from "../../coordinator/mod.ts";
import {
  earliest,
  type Instant,
  later,
  type Millis,
  NEVER,
  type NodeName,
  type Settings,
  since,
  type WallClock,
} from "../../../model/mod.ts";
import { expireOverride, type TimedOverride, timedOverrides } from "../../settings/mod.ts";
import type { LimitedView } from "../snapshot/snapshot.ts";
import type { RuntimeSettings } from "./runtime_settings.ts";

interface Lifetime extends TimedOverride {
  readonly end: Instant;
  /** The time by which the whole duration has certainly passed, whatever the wall clocks show. */
  readonly latest: Instant;
}

export class SettingExpiry {
  #settings: Settings | null = null;
  #known: readonly Lifetime[] = [];

  constructor(
    private readonly self: NodeName,
    private readonly runtimeSettings: Pick<RuntimeSettings, "settings">,
    private readonly leadership: Pick<Leadership, "coordinating" | "members">,
    private readonly wall: Pick<WallClock, "at">,
  ) {}

  /** Returns the settings after undoing the expired ones that this node is responsible for. */
  end(now: Instant): Settings {
    return this.#read(now).filter((one) => this.#endOf(one) <= now)
      .reduce(
        (all, { key }) => expireOverride(all, key, this.self, 0),
        this.runtimeSettings.settings,
      );
  }

  /**
   * The next expiry. A setting that expired before this node became responsible for it ends in the
   * next step, without a timer.
   */
  deadline(now: Instant): Instant {
    return earliest(...this.#read(now).map((one) => this.#endOf(one)).filter((end) => end > now));
  }

  view(now: Instant): readonly LimitedView[] {
    return this.#read(now).flatMap(({ wish, node, key }) =>
      wish === "ban" ? [] : { wish, node, left: this.timeLeft(key, now) ?? 0 }
    );
  }

  /** Returns null if the setting has no time limit. */
  timeLeft(key: string, now: Instant): Millis | null {
    const end = this.#read(now).find((one) => one.key === key)?.end;
    return end === undefined ? null : Math.max(0, since(now, end));
  }

  /** When this node expires the setting, or `NEVER` if another node is responsible. */
  #endOf({ by, end, latest }: Lifetime): Instant {
    if (by === this.self) return end;
    if (this.leadership.coordinating === null) return NEVER;
    return this.leadership.members.includes(by) ? latest : end;
  }

  #read(now: Instant): readonly Lifetime[] {
    const { settings } = this.runtimeSettings;
    if (settings === this.#settings) return this.#known;
    this.#settings = settings;
    const before = this.#known;
    return this.#known = timedOverrides(settings).map((wish) =>
      before.find(({ key, counter, by, until }) =>
        key === wish.key && counter === wish.counter && by === wish.by && until === wish.until
      ) ?? this.#learn(wish, now)
    );
  }

  #learn(wish: TimedOverride, now: Instant): Lifetime {
    const left = Math.min(wish.length, Math.max(0, wish.until - this.wall.at(now)));
    return { ...wish, end: later(now, left), latest: later(now, wish.length) };
  }
}
