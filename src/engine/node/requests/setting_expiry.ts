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
import type { ExpiringSettingView } from "../snapshot/snapshot.ts";
import type { RuntimeSettings } from "./runtime_settings.ts";

interface Expiry extends TimedOverride {
  readonly end: Instant;
  /** The time by which the whole duration has certainly passed, whatever the wall clocks show. */
  readonly latest: Instant;
}

export class SettingExpiry {
  #settings: Settings | null = null;
  #known: readonly Expiry[] = [];

  constructor(
    private readonly self: NodeName,
    private readonly runtimeSettings: Pick<RuntimeSettings, "settings">,
    private readonly leadership: Pick<Leadership, "coordinating" | "members">,
    private readonly wall: Pick<WallClock, "at">,
  ) {}

  /**
   * Returns the runtime settings after undoing those whose time limit has passed. Each setting is
   * undone by only one node.
   */
  end(now: Instant): Settings {
    return this.#read(now).filter((one) => this.#localExpiryOf(one) <= now)
      .reduce(
        (all, { key }) => expireOverride(all, key, this.self, 0),
        this.runtimeSettings.settings,
      );
  }

  /**
   * The time at which this node next expires a setting. A setting that was already due when this
   * node became responsible for it needs no timer, because the next call of `end` undoes it.
   */
  deadline(now: Instant): Instant {
    return earliest(
      ...this.#read(now).map((one) => this.#localExpiryOf(one)).filter((expiresAt) =>
        expiresAt > now
      ),
    );
  }

  view(now: Instant): readonly ExpiringSettingView[] {
    return this.#read(now).flatMap(({ wish: override, node, key }) =>
      override === "ban" ? [] : { wish: override, node, left: this.timeLeft(key, now) ?? 0 }
    );
  }

  /** Returns the time until the runtime setting expires, or null if it has no time limit. */
  timeLeft(key: string, now: Instant): Millis | null {
    const expiresAt = this.#read(now).find((one) => one.key === key)?.end;
    return expiresAt === undefined ? null : Math.max(0, since(now, expiresAt));
  }

  /** When this node expires the setting, or `NEVER` if another node is responsible. */
  #localExpiryOf({ by, end: expiresAt, latest }: Expiry): Instant {
    if (by === this.self) return expiresAt;
    if (this.leadership.coordinating === null) return NEVER;
    return this.leadership.members.includes(by) ? latest : expiresAt;
  }

  #read(now: Instant): readonly Expiry[] {
    const { settings } = this.runtimeSettings;
    if (settings === this.#settings) return this.#known;
    this.#settings = settings;
    const before = this.#known;
    return this.#known = timedOverrides(settings).map((override) =>
      before.find(({ key, counter, by, until }) =>
        key === override.key && counter === override.counter && by === override.by &&
        until === override.until
      ) ?? this.#learn(override, now)
    );
  }

  #learn(override: TimedOverride, now: Instant): Expiry {
    const left = Math.min(override.length, Math.max(0, override.until - this.wall.at(now)));
    return { ...override, end: later(now, left), latest: later(now, override.length) };
  }
}
