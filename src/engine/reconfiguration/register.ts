/**
 * Stores one JSON value in the replicated runtime settings. A long value is split over several
 * settings. The write with the highest logical timestamp wins. The caller supplies the timestamp,
 * so that the order of writes follows the Paxos protocol and not the wall clock.
 */
import * as v from "valibot";
import {
  MAX_VALUE_OR_MESSAGE_LENGTH,
  mergeRuntimeSettings,
  type RuntimeSettingsByKey,
  type SettingLogicalTimestamp,
} from "../../model/mod.ts";

export class ReplicatedJsonRegister<Value> {
  /**
   * Caches parsed values. A value is split over several runtime settings, and the first setting's
   * object is the cache key. Every write replaces that object, so the cache never returns an
   * outdated value.
   */
  readonly #parsed = new WeakMap<object, Value | null>();

  constructor(
    private readonly name: string,
    private readonly schema: v.GenericSchema<unknown, Value>,
  ) {}

  /**
   * Returns the stored value. Returns null if there is none, or if this hb version cannot parse it.
   */
  read(settings: RuntimeSettingsByKey): Value | null {
    const first = settings[this.#key(0)];
    if (first === undefined || first.value === null) return null;
    if (!this.#parsed.has(first)) this.#parsed.set(first, this.#parse(settings, first.stamp));
    return this.#parsed.get(first) ?? null;
  }

  stamp(settings: RuntimeSettingsByKey): SettingLogicalTimestamp | null {
    return settings[this.#key(0)]?.stamp ?? null;
  }

  /**
   * Returns the settings with `value` stored under the logical timestamp `stamp`. Nothing changes
   * if the stored value has the same or a higher timestamp.
   */
  write(
    settings: RuntimeSettingsByKey,
    value: Value | null,
    stamp: SettingLogicalTimestamp,
  ): RuntimeSettingsByKey {
    const json = value === null ? "" : JSON.stringify(value);
    const entries: Record<string, RuntimeSettingsByKey[string]> = {};
    for (
      let at = 0;
      at * MAX_VALUE_OR_MESSAGE_LENGTH < json.length || this.#key(at) in settings;
      at++
    ) {
      const piece = json.slice(
        at * MAX_VALUE_OR_MESSAGE_LENGTH,
        (at + 1) * MAX_VALUE_OR_MESSAGE_LENGTH,
      );
      entries[this.#key(at)] = { value: piece === "" ? null : piece, stamp };
    }
    return mergeRuntimeSettings(settings, entries);
  }

  /**
   * Removes the value that was written with the given logical timestamp, by overwriting it with
   * null. The null needs a slightly higher timestamp, so "!" is appended to the writer's name in
   * the timestamp. Later writes still win, because "!" sorts before every character that a name can
   * contain.
   */
  clear(
    settings: RuntimeSettingsByKey,
    { counter, by }: SettingLogicalTimestamp,
  ): RuntimeSettingsByKey {
    return this.write(settings, null, { counter, by: `${by}!` as SettingLogicalTimestamp["by"] });
  }

  #key(piece: number): string {
    return `revision/${this.name}/${piece}`;
  }

  #parse(settings: RuntimeSettingsByKey, stamp: SettingLogicalTimestamp): Value | null {
    let json = "";
    for (let at = 0; isSameLogicalTimestamp(settings[this.#key(at)]?.stamp ?? null, stamp); at++) {
      json += settings[this.#key(at)]?.value ?? "";
    }
    try {
      return v.parse(this.schema, JSON.parse(json));
    } catch {
      return null;
    }
  }
}

export const isSameLogicalTimestamp = (
  one: SettingLogicalTimestamp | null,
  other: SettingLogicalTimestamp,
): boolean => one?.counter === other.counter && one.by === other.by;
