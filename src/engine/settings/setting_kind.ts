/** One kind of setting: its key, the type of its value, and how both are written, read and told. */
import { assert } from "../../base/mod.ts";
import {
  type NodeName,
  type Setting,
  type Settings,
  type Stamp,
  writeSetting,
} from "../../model/mod.ts";

/** Writes one setting now: `by` is the node that took the command. */
export type Writer<Of extends readonly unknown[]> = (
  settings: Settings,
  ...given: [...Of, by: NodeName, wallSeconds: number]
) => Settings;

export interface ValueForm<Value> {
  readonly write: (value: Value) => string;
  /** Null: a later hb has written it. */
  readonly read: (text: string) => Value | null;
}

interface Entry<Names, Value> {
  readonly key: string;
  readonly names: Names;
  readonly value: Value;
  readonly stamp: Stamp;
}

/** By the first words of their keys. A map of settings never changes, so each is looked through once. */
const known = new WeakMap<Settings, ReadonlyMap<string, readonly [string, Setting][]>>();

function entriesWith(word: string, settings: Settings): readonly [string, Setting][] {
  const byWord = known.get(settings) ??
    Map.groupBy(Object.entries(settings), ([key]) => key.split("/", 1).join());
  known.set(settings, byWord);
  return byWord.get(word) ?? [];
}

export class SettingKind<Names extends readonly string[], Value> {
  readonly #word: string;
  readonly #pattern: RegExp;

  /**
   * @param form of its key, `word/NAME/NAME`; only the last name may hold slashes.
   * @param tell a change in words, by the value's text; null: it is only bookkeeping.
   */
  constructor(
    form: string,
    private readonly value: ValueForm<Value>,
    private readonly tell: (text: string | null, ...names: Names) => string | null,
  ) {
    const [word = "", ...names] = form.split("/");
    const patterns = names.map((_, at) => at === names.length - 1 ? "(.*)" : "([^/]*)");
    this.#word = word;
    this.#pattern = new RegExp(`^${[word, ...patterns].join("/")}$`, "s");
  }

  keyOf(names: Names): string {
    return [this.#word, ...names].join("/");
  }

  /** Null: the key is of another kind. */
  namesIn(key: string): Names | null {
    const found: readonly string[] | undefined = this.#pattern.exec(key)?.slice(1);
    return found === undefined ? null : found as Names;
  }

  /** Null: it is not set, or not understood. */
  valueIn(settings: Settings, ...names: Names): Value | null {
    const text = settings[this.keyOf(names)]?.value ?? null;
    return text === null ? null : this.value.read(text);
  }

  /** All that are set, and understood. @param first of their names. */
  entriesIn(settings: Settings, ...first: readonly string[]): readonly Entry<Names, Value>[] {
    const start = [this.#word, ...first, ""].join("/");
    return entriesWith(this.#word, settings).flatMap(([key, { value: text, stamp }]) => {
      if (text === null || !key.startsWith(start)) return [];
      const [names, value] = [this.namesIn(key), this.value.read(text)];
      return names === null || value === null ? [] : [{ key, names, value, stamp }];
    });
  }

  /** The values of those, by the last of their names. */
  valuesIn(settings: Settings, ...first: readonly string[]): Readonly<Record<string, Value>> {
    return Object.fromEntries(
      this.entriesIn(settings, ...first).map(({ names, value }) => [names.at(-1), value]),
    );
  }

  /** Null takes it back. */
  readonly write: Writer<[names: Names, value: Value | null]> = (
    settings,
    names,
    value,
    ...now
  ) => {
    const isPlain = names.slice(0, -1).every((name) => !name.includes("/"));
    assert(isPlain, "only the last name in a key may have a slash; others are from cluster.toml");
    const text = value === null ? null : this.value.write(value);
    return writeSetting(settings, this.keyOf(names), text, ...now);
  };

  /** As `write`; but what is so already is not written again. */
  readonly change: Writer<[names: Names, value: Value | null]> = (settings, names, ...given) => {
    const written = this.write(settings, names, ...given);
    const key = this.keyOf(names);
    return (settings[key]?.value ?? null) === written[key]?.value ? settings : written;
  };

  /** A change in words. Undefined: the key is of another kind. */
  describe(key: string, text: string | null): string | null | undefined {
    const names = this.namesIn(key);
    return names === null ? undefined : this.tell(text, ...names);
  }
}
