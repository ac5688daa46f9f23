/**
 * Defines a kind of runtime setting: its key pattern, its value's encoding and its description in
 * the log.
 */
import { assert } from "../../base/mod.ts";
import {
  type NodeName,
  type RuntimeSetting,
  type RuntimeSettingsByKey,
  type SettingLogicalTimestamp,
  withRuntimeSetting,
} from "../../model/mod.ts";

/**
 * A function that returns a copy of the runtime settings with one setting changed. Its argument
 * `by` is the node that received the administrator's command.
 */
export type RuntimeSettingUpdater<Of extends readonly unknown[]> = (
  settings: RuntimeSettingsByKey,
  ...args: [...Of, by: NodeName, wallSeconds: number]
) => RuntimeSettingsByKey;

export interface RuntimeSettingValueCodec<Value> {
  readonly write: (value: Value) => string;
  /**
   * Parses the stored text of a setting. Returns null if it cannot, for example because a newer hb
   * version wrote the text.
   */
  readonly read: (text: string) => Value | null;
}

interface Entry<Names, Value> {
  readonly key: string;
  readonly names: Names;
  readonly value: Value;
  readonly stamp: SettingLogicalTimestamp;
}

/**
 * Caches the runtime settings grouped by key prefix. A `RuntimeSettingsByKey` object is immutable,
 * so each is grouped only once.
 */
const entriesByPrefix = new WeakMap<
  RuntimeSettingsByKey,
  ReadonlyMap<string, readonly [string, RuntimeSetting][]>
>();

function entriesWith(
  prefix: string,
  settings: RuntimeSettingsByKey,
): readonly [string, RuntimeSetting][] {
  const byPrefix = entriesByPrefix.get(settings) ??
    Map.groupBy(Object.entries(settings), ([key]) => key.split("/", 1).join());
  entriesByPrefix.set(settings, byPrefix);
  return byPrefix.get(prefix) ?? [];
}

export class RuntimeSettingDefinition<Names extends readonly string[], Value> {
  readonly #prefix: string;
  readonly #pattern: RegExp;

  /**
   * @param form the pattern of the setting's keys, such as `prefix/NAME/NAME`. Only the last NAME
   * may contain slashes.
   * @param describeChange returns the log text for a new value, or null if the setting is internal.
   */
  constructor(
    form: string,
    private readonly value: RuntimeSettingValueCodec<Value>,
    private readonly describeChange: (text: string | null, ...names: Names) => string | null,
  ) {
    const [prefix = "", ...names] = form.split("/");
    const patterns = names.map((_, at) => at === names.length - 1 ? "(.*)" : "([^/]*)");
    this.#prefix = prefix;
    this.#pattern = new RegExp(`^${[prefix, ...patterns].join("/")}$`, "s");
  }

  keyOf(names: Names): string {
    return [this.#prefix, ...names].join("/");
  }

  /**
   * Returns the names in a setting's key, such as `db` and `n1` in `cleanup/db/n1`. Null if the key
   * belongs to another kind of setting.
   */
  namesIn(key: string): Names | null {
    const found: readonly string[] | undefined = this.#pattern.exec(key)?.slice(1);
    return found === undefined ? null : found as Names;
  }

  /** The setting's value. Null if it is unset or cannot be parsed. */
  valueIn(settings: RuntimeSettingsByKey, ...names: Names): Value | null {
    const text = settings[this.keyOf(names)]?.value ?? null;
    return text === null ? null : this.value.read(text);
  }

  /**
   * Returns all settings of this kind that can be parsed. `first` filters them by the leading names
   * in their keys. For example, `db` selects `cleanup/db/n1`.
   */
  entriesIn(
    settings: RuntimeSettingsByKey,
    ...first: readonly string[]
  ): readonly Entry<Names, Value>[] {
    const start = [this.#prefix, ...first, ""].join("/");
    return entriesWith(this.#prefix, settings).flatMap(([key, { value: text, stamp }]) => {
      if (text === null || !key.startsWith(start)) return [];
      const [names, value] = [this.namesIn(key), this.value.read(text)];
      return names === null || value === null ? [] : [{ key, names, value, stamp }];
    });
  }

  /** Returns the settings of this kind that are set, but cannot be parsed. */
  unreadableIn(settings: RuntimeSettingsByKey): readonly Entry<Names, string>[] {
    return entriesWith(this.#prefix, settings).flatMap(([key, { value, stamp }]) => {
      const names = this.namesIn(key);
      const isUnreadable = names !== null && value !== null && this.value.read(value) === null;
      return isUnreadable ? [{ key, names, value, stamp }] : [];
    });
  }

  /**
   * Returns the values of the matching settings, indexed by the last name in each key, such as `n1`
   * in `cleanup/db/n1`.
   */
  valuesIn(
    settings: RuntimeSettingsByKey,
    ...first: readonly string[]
  ): Readonly<Record<string, Value>> {
    return Object.fromEntries(
      this.entriesIn(settings, ...first).map(({ names, value }) => [names.at(-1), value]),
    );
  }

  /** Writes the setting. A null value removes it. */
  readonly write: RuntimeSettingUpdater<[names: Names, value: Value | null]> = (
    settings,
    names,
    value,
    ...now
  ) => {
    const isPlain = names.slice(0, -1).every((name) => !name.includes("/"));
    assert(isPlain, "only the last name in a key may have a slash; others are from cluster.toml");
    const text = value === null ? null : this.value.write(value);
    return withRuntimeSetting(settings, this.keyOf(names), text, ...now);
  };

  /** Like `write`, but returns the settings untouched if the value is unchanged. */
  readonly change: RuntimeSettingUpdater<[names: Names, value: Value | null]> = (
    settings,
    names,
    ...args
  ) => {
    const written = this.write(settings, names, ...args);
    const key = this.keyOf(names);
    return (settings[key]?.value ?? null) === written[key]?.value ? settings : written;
  };

  /**
   * Describes a change of a setting for the log. Returns undefined if the key belongs to another
   * kind of setting, and null if the setting is internal.
   */
  describe(key: string, text: string | null): string | null | undefined {
    const names = this.namesIn(key);
    return names === null ? undefined : this.describeChange(text, ...names);
  }
}
