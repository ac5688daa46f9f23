/**
 * Expires the runtime settings that have a time limit, as in `hb standby n2 --for 30m`.
 *
 * A node reads its wall clock only once per setting, when it first receives the setting. From then
 * on it measures the time with its boot clock. A jump of the wall clock therefore has no effect,
 * and the remaining time never exceeds the requested duration.
 *
 * Normally, the node that accepted the command expires the setting, so that one clock measures the
 * whole duration. The DC does so instead in two cases:
 * - The accepting node has left the cluster.
 * - The whole duration has passed since the DC received the setting. This covers an accepting node
 *   that was downgraded to an hb version that does not expire settings.
 */
import type { Leadership } from "../../coordinator/mod.ts";
import {
  earliestInstant,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  NEVER,
  type NodeName,
  type RuntimeSettingsByKey,
  type WallClock,
} from "../../../model/mod.ts";
import {
  removeExpiredRuntimeSetting,
  type TimeLimitedSetting,
  timeLimitedSettingsIn,
} from "../../settings/mod.ts";
import type { TimedStandbyOrMaintenanceView } from "../snapshot/snapshot.ts";
import type { RuntimeSettings } from "./runtime_settings.ts";

interface Expiry extends TimeLimitedSetting {
  readonly end: Instant;
  /**
   * The latest possible expiry time: when this node first saw the setting, plus the setting's
   * duration. This bound holds even if the nodes' wall clocks differ.
   */
  readonly latest: Instant;
}

export class SettingExpiry {
  #settings: RuntimeSettingsByKey | null = null;
  #known: readonly Expiry[] = [];

  constructor(
    private readonly self: NodeName,
    private readonly runtimeSettings: Pick<RuntimeSettings, "settings">,
    private readonly leadership: Pick<Leadership, "coordinating" | "members">,
    private readonly wall: Pick<WallClock, "at">,
  ) {}

  /**
   * Undoes the runtime settings whose time limit has passed, and returns the resulting settings. It
   * skips a setting if another node is responsible for undoing it.
   */
  end(now: Instant): RuntimeSettingsByKey {
    return this.#read(now).filter((one) => this.#localExpiryOf(one) <= now)
      .reduce(
        (all, { key }) => removeExpiredRuntimeSetting(all, key, this.self, 0),
        this.runtimeSettings.settings,
      );
  }

  /**
   * Returns the next future time at which this node must undo a runtime setting that has a time
   * limit. Settings that have already expired are ignored, because the next call of `end` undoes
   * them.
   */
  deadline(now: Instant): Instant {
    return earliestInstant(
      ...this.#read(now).map((one) => this.#localExpiryOf(one)).filter((expiresAt) =>
        expiresAt > now
      ),
    );
  }

  view(now: Instant): readonly TimedStandbyOrMaintenanceView[] {
    return this.#read(now).flatMap(({ kind, node, key }) =>
      kind === "ban" ? [] : { wish: kind, node, left: this.timeLeft(key, now) ?? 0 }
    );
  }

  /** Returns the time until the runtime setting expires, or null if it has no time limit. */
  timeLeft(key: string, now: Instant): Millis | null {
    const expiresAt = this.#read(now).find((one) => one.key === key)?.end;
    return expiresAt === undefined ? null : Math.max(0, millisBetween(now, expiresAt));
  }

  /**
   * Returns the time at which this node must undo a time-limited runtime setting. Returns `NEVER`
   * if another node is responsible for undoing it.
   */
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
    return this.#known = timeLimitedSettingsIn(settings).map((override) =>
      before.find(({ key, counter, by, until }) =>
        key === override.key && counter === override.counter && by === override.by &&
        until === override.until
      ) ?? this.#learn(override, now)
    );
  }

  #learn(override: TimeLimitedSetting, now: Instant): Expiry {
    const left = Math.min(override.length, Math.max(0, override.until - this.wall.at(now)));
    return {
      ...override,
      end: instantAfter(now, left),
      latest: instantAfter(now, override.length),
    };
  }
}
