/**
 * Property tests that apply random edits to TOML text written in random syntax, and compare the
 * result with the same edit applied to plain JavaScript values.
 */
import "../../support/pure.ts";
import { assert, assertEquals, assertNotMatch } from "@std/assert";
import fc from "fast-check";
import { getStaticTOMLValue, parseTOML } from "toml-eslint-parser";
import {
  type ConfigTextTransform,
  insertTomlItem,
  setTomlValue,
  type TomlTable,
  type TomlValue,
  unsetTomlValue,
} from "../../../src/config/mod.ts";
import { isTable, isTomlArray } from "../../../src/config/toml/document.ts";
import type { TomlPath } from "../../../src/config/toml/tree.ts";

const RUNS = { numRuns: 400 };

const KEY = fc.constantFrom("a", "b", "name", "x.y", 'q"', "two words", "é");
const TEXT = fc.array(
  fc.constantFrom(
    ...`"'\\\n\r\t,={}[]#\x7f\x01\u2028é😀 `,
    '"""',
    "$&",
    "\n[[run]]\n",
    '"\nx = "',
  ),
  { maxLength: 4 },
).map((parts) => parts.join(""));
const SCALAR = fc.oneof(TEXT, fc.integer(), fc.boolean());

const tableOf = (depth: number): fc.Arbitrary<TomlTable> =>
  fc.dictionary(KEY, valueOf(depth - 1), {
    minKeys: depth > 1 ? 1 : 0,
    maxKeys: 3,
    noNullPrototype: true,
  });

const valueOf = (depth: number): fc.Arbitrary<TomlValue> =>
  depth === 0 ? SCALAR : fc.oneof(
    SCALAR,
    fc.array(valueOf(depth - 1), { maxLength: 3 }),
    tableOf(depth),
    fc.array(tableOf(depth), { maxLength: 3 }),
  );

const quoted = (value: TomlValue): string => JSON.stringify(value).replaceAll("\x7f", "\\u007f");
const dotted = (path: TomlPath): string =>
  path.filter((step) => typeof step === "string").map(quoted).join(".");

/** Serializes TOML with randomly chosen syntax and numbered comments. */
class Speller {
  /** The path of the value that each comment belongs to, indexed by the comment's number. */
  readonly owners: TomlPath[] = [];

  constructor(private readonly choices: Iterator<number>) {}

  pick<Choice>(...options: readonly Choice[]): Choice {
    return options[this.choices.next().value % options.length]!;
  }

  file(root: TomlTable): string {
    const text = [this.comment([]), ...this.body([], root)].join("\n") + this.pick("", "\n");
    return this.pick("", "\uFEFF") + text.replaceAll("\n", this.pick("\n", "\r\n"));
  }

  comment(owner: TomlPath): string {
    return `# <${this.owners.push(owner) - 1}>, "]`;
  }

  body(path: TomlPath, table: TomlTable): readonly string[] {
    const [pairs, sections]: [string[], string[]] = [[], []];
    for (const [key, value] of Object.entries(table)) {
      const here = [...path, key];
      if (isTable(value) && this.pick(true, false)) sections.push(...this.section(here, value));
      else if (
        isTomlArray(value) && value.length > 0 && value.every(isTable) && this.pick(true, false)
      ) {
        sections.push(...value.flatMap((item, index) => this.section([...here, index], item)));
      } else {
        pairs.push(
          ...this.pairs(here, path.length, value).map(([owner, text]) =>
            `${this.pick("", "\t")}${text} ${this.comment(owner)}`
          ),
        );
      }
    }
    return [...pairs, ...sections];
  }

  section(path: TomlPath, table: TomlTable): readonly string[] {
    const isItem = typeof path.at(-1) === "number";
    const body = this.body(path, table);
    if (!isItem && body[0] === "" && this.pick(true, false)) return body;
    const above = this.pick(true, false) ? ["", this.comment([]), "", this.comment(path)] : [];
    return [...above, isItem ? `[[${dotted(path)}]]` : ` [ ${dotted(path)} ]`, ...body];
  }

  pairs(path: TomlPath, depth: number, value: TomlValue): readonly (readonly [TomlPath, string])[] {
    return isTable(value) && Object.keys(value).length > 0 && this.pick(true, false)
      ? Object.entries(value).flatMap(([key, item]) => this.pairs([...path, key], depth, item))
      : [[path, dotted(path.slice(depth)) + this.pick("=", " = ") + this.inline(path, value)]];
  }

  inline(path: TomlPath, value: TomlValue): string {
    if (isTable(value)) {
      const pairs = Object.entries(value).flatMap(([key, item]) =>
        this.pairs([...path, key], path.length, item)
      );
      return `{${pairs.map(([, text]) => text).join(this.pick(",", " , "))} }`;
    }
    if (typeof value === "string" && this.pick(true, false)) {
      return `"""\n${quoted(value).slice(1)}""`;
    }
    if (!isTomlArray(value)) return quoted(value);
    const items = value.map((item, index) => {
      const comma = index < value.length - 1 ? "," : this.pick("", ",");
      const gap = this.pick(true, false) ? ` ${this.comment([...path, index])}\n  ` : "";
      return this.inline([...path, index], item) + this.pick(comma + gap, gap + comma);
    });
    return `[${this.pick("", "\n")}${items.join("")}]`;
  }
}

const entriesOf = (value: TomlValue): readonly (readonly [string | number, TomlValue])[] =>
  isTomlArray(value) ? [...value.entries()] : isTable(value) ? Object.entries(value) : [];

const placesIn = (
  value: TomlValue,
  path: TomlPath = [],
): readonly (readonly [TomlPath, TomlValue])[] => [
  [path, value],
  ...entriesOf(value).flatMap(([key, item]) => placesIn(item, [...path, key])),
];

/**
 * The reference implementation of an edit: returns `root` with the value at the path replaced, or
 * removed if the new value is null.
 */
function replaced(
  root: TomlValue,
  [step, ...rest]: TomlPath,
  value: TomlValue | null,
): TomlValue | null {
  if (step === undefined) return value;
  const entries = entriesOf(root).flatMap(([key, item]) => {
    const next = key === step ? replaced(item, rest, value) : item;
    return next === null ? [] : [[key, next] as const];
  });
  return isTomlArray(root) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
}

/**
 * Returns all scalars in a value, keyed by their paths. Empty tables and arrays are left out,
 * because an edit that removes the last entry of an implicitly defined one also removes the
 * container.
 */
const scalarsIn = (root: TomlValue): TomlTable =>
  Object.fromEntries(
    placesIn(root).filter(([, value]) => typeof value !== "object")
      .map(([path, value]) => [JSON.stringify(path), value]),
  );

interface Trial {
  readonly edit: ConfigTextTransform;
  readonly expected: TomlValue | null;
  readonly mayRemoveComments?: boolean;
}

function property(
  name: string,
  make: (path: TomlPath, old: TomlValue, value: TomlValue, speller: Speller) => Trial | false,
): void {
  Deno.test(name, async () => {
    await fc.assert(
      fc.property(
        tableOf(3),
        valueOf(2),
        fc.iterator(fc.noBias(fc.nat(5039)), { minLength: Infinity }),
        (root, value, choices) => {
          const speller = new Speller(choices);
          const text = speller.file(root);
          const trials = placesIn(root).flatMap(([path, old]) => {
            const trial = make(path, old, value, speller);
            return trial ? [{ path, ...trial }] : [];
          });
          fc.pre(trials.length > 0);
          const { path, edit, expected, mayRemoveComments } = speller.pick(...trials);
          const result = edit(text);
          const context = `${JSON.stringify(path)}\n${text}\n=>\n${
            result.ok ? result.value : result.problem
          }`;
          assert(result.ok, context);
          const actual = getStaticTOMLValue(
            parseTOML(result.value.replace(/^\uFEFF/, ""), { tomlVersion: "1.0" }),
          );
          assertEquals(
            scalarsIn(actual as TomlValue),
            scalarsIn(replaced(root, path, expected)!),
            context,
          );
          const otherComments = (source: string): readonly number[] =>
            [...source.matchAll(/# <(\d+)>, "\]\r?$/gm)].map(([, number]) => Number(number))
              .filter((number) =>
                !mayRemoveComments ||
                path.some((step, index) => speller.owners[number]![index] !== step)
              );
          assertEquals(otherComments(result.value), otherComments(text), context);
          assertEquals(result.value.startsWith("\uFEFF"), text.startsWith("\uFEFF"));
          assertNotMatch(result.value, text.includes("\r") ? /(?<!\r)\n/ : /\r/);
        },
      ),
      RUNS,
    );
  });
}

property(
  "setTomlValue replaces one value and keeps all comments",
  (path, old, value) =>
    typeof old !== "object" && { edit: setTomlValue(path, value), expected: value },
);

property(
  "setTomlValue adds one key and keeps all comments",
  (path, old, value) =>
    isTable(old) &&
    { edit: setTomlValue([...path, "new.key"], value), expected: { ...old, "new.key": value } },
);

property("setTomlValue replaces the content of a table or an array", (path, old, value) => {
  const expected = isTomlArray(old)
    ? [{ added: value }, ...old.slice(1).reverse()]
    : { added: value };
  return typeof old === "object" &&
    { edit: setTomlValue(path, expected), expected, mayRemoveComments: true };
});

property(
  "unsetTomlValue removes one value and only its own comments",
  (path) =>
    path.length > 0 && { edit: unsetTomlValue(path), expected: null, mayRemoveComments: true },
);

property(
  "insertTomlItem inserts at any position and keeps all comments",
  (path, old, value, speller) => {
    if (!isTomlArray(old)) return false;
    const index = speller.pick(...old.keys(), old.length);
    const item = old.every(isTable) ? { value } : value;
    return { edit: insertTomlItem(path, item, index), expected: old.toSpliced(index, 0, item) };
  },
);
