/**
 * The end of what operators want for a while: `hb standby n2 --for 30m`.
 *
 * A node reads its wall clock once for each such wish: when it learns of it. From then on its boot clock
 * counts, so a wall clock that jumps changes nothing, and nothing lasts longer than it was asked for since
 * this node has known of it. The node that took the command takes the wish back, so that one clock decides
 * from the beginning to the end, however the others' clocks stand. Where that node is no member, the
 * coordinator does it. It also does it once it has itself known of the wish for the whole time: the other
 * node may have an older hb again.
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
  /** Then it has surely lasted for as long as it was to. */
  readonly latest: Instant;
}

export class SettingExpiry {
  #settings: Settings | null = null;
  #known: readonly Lifetime[] = [];

  constructor(
    private readonly self: NodeName,
    private readonly wishes: Pick<RuntimeSettings, "settings">,
    private readonly leadership: Pick<Leadership, "coordinating" | "members">,
    private readonly wall: Pick<WallClock, "at">,
  ) {}

  /** The settings without what is over, as far as this node takes it back. */
  end(now: Instant): Settings {
    return this.#read(now).filter((one) => this.#endOf(one) <= now)
      .reduce((all, { key }) => expireOverride(all, key, this.self, 0), this.wishes.settings);
  }

  /** What was over before it fell to this node ends with the next step, whatever that is for. */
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

  /** When this node takes it back; never: another one does. */
  #endOf({ by, end, latest }: Lifetime): Instant {
    if (by === this.self) return end;
    if (this.leadership.coordinating === null) return NEVER;
    return this.leadership.members.includes(by) ? latest : end;
  }

  #read(now: Instant): readonly Lifetime[] {
    const { settings } = this.wishes;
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
