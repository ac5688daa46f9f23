/**
 * Compares the schemas of messages and saved files with golden files. A golden file has one field
 * per line, and `?` marks a field with a default.
 *
 *     # level 1: a keepalive
 *     hears[].seq: number, whole, at least 0
 *     lent?: number, at least 0, or null
 *
 * `--rewrite` records a change only if it is compatible: data from an older hb still matches the
 * schema, and an older hb can ignore the new fields. Any other change must raise the version in the
 * first line. See src/protocol-versions.md.
 */
import { assertEquals } from "@std/assert";
import type { GenericSchema } from "valibot";

const FOLDER = new URL("../golden/schema/", import.meta.url);

/** Compares `schema` with tests/golden/schema/NAME.txt. @param version for example `level 1`. */
export async function assertSchema(
  name: string,
  about: string,
  version: string,
  schema: GenericSchema,
): Promise<void> {
  const file = new URL(`${name}.txt`, FOLDER);
  const fields = fieldsOf(schema);
  const whole = `# ${version}: ${about}\n\n${fields.join("\n")}\n`;
  const before = await Deno.readTextFile(file).catch(() => null);
  const [head = "", , ...known] = before?.trimEnd().split("\n") ?? [];
  if (before !== null && numberIn(version) <= numberIn(head)) {
    assertEquals(
      breakingSchemaChanges(known, fields),
      [],
      `${name} could not be read by an hb of ${version}: give it a default, or raise that`,
    );
  }
  if (Deno.args.includes("--rewrite")) return await Deno.writeTextFile(file, whole);
  assertEquals(before, whole, `${name}.txt differs; see --rewrite`);
}

export const goldenSchemas = (): readonly string[] =>
  [...Deno.readDirSync(FOLDER)].map(({ name }) => name.replace(/\.txt$/, "")).sort();

const numberIn = (text: string): number => Number(/^(?:# )?\w+ (\d+)/.exec(text)?.[1]);

/**
 * Lists the incompatible changes between two schemas: fields that were removed or changed, and new
 * fields without a default.
 */
export function breakingSchemaChanges(
  before: readonly string[],
  now: readonly string[],
): readonly string[] {
  const gone = before.filter((line) => !now.includes(line)).map((line) => `gone: ${line}`);
  const needed = now.filter((line) => !before.includes(line) && !isOptional(line, before))
    .map((line) => `needed: ${line}`);
  return [...gone, ...needed];
}

/**
 * Returns true if a field may be missing in data from an older hb. This requires that the field, or
 * an object that contains it, is new and has a default.
 * @param line the field's line in the golden file.
 * @param before the lines of the old schema.
 */
function isOptional(line: string, before: readonly string[]): boolean {
  const path = line.split(": ")[0] ?? "";
  return [...path.matchAll(/\?/g)].some(({ index }) => {
    const upTo = path.slice(0, index + 1);
    return !before.some((known) => known.startsWith(upTo) || known.startsWith(upTo.slice(0, -1)));
  });
}

/** The subset of Valibot's schema structure that hb's schemas use. */
interface Part {
  readonly kind: "schema" | "validation" | "transformation";
  readonly type: string;
  readonly requirement?: unknown;
  readonly pipe?: readonly Part[];
  readonly entries?: Readonly<Record<string, Part>>;
  readonly options?: readonly (Part | string)[];
  readonly wrapped?: Part;
  readonly item?: Part;
  readonly items?: readonly Part[];
  readonly value?: Part;
  readonly literal?: unknown;
}

const fieldsOf = (schema: GenericSchema): readonly string[] =>
  linesOf("", schema as unknown as Part, []);

/**
 * Returns one golden-file line for each field of the Valibot schema `part`.
 *
 * @param rules constraints from the enclosing schemas.
 */
function linesOf(path: string, part: Part, rules: readonly string[]): readonly string[] {
  if (part.pipe !== undefined) {
    const flat = flatten(part.pipe);
    const last = flat.findLast(({ kind }) => kind === "schema") as Part;
    const more = flat.filter(({ kind }) => kind === "validation").map(ruleOf);
    return linesOf(path, last, [...more, ...rules]);
  }
  switch (part.type) {
    case "object":
      return [
        ...rules.map((rule) => `${path}: ${rule}`),
        ...Object.entries(part.entries ?? {}).flatMap(([name, inner]) => {
          const at = `${path === "" ? "" : `${path}.`}${name}`;
          return inner.type === "optional"
            ? linesOf(`${at}?`, inner.wrapped as Part, [])
            : linesOf(at, inner, []);
        }),
      ];
    case "nullable":
      return linesOf(path, part.wrapped as Part, [...rules, "or null"]);
    case "array": {
      const pair = part.item?.type === "strict_tuple" ? part.item.items : undefined;
      return pair === undefined
        ? linesOf(`${path}[]`, part.item as Part, rules)
        : linesOf(`${path}{}`, pair[1] as Part, rules);
    }
    case "tuple":
      return (part.items ?? []).flatMap((item, at) => linesOf(`${path}[${at}]`, item, []));
    case "record":
      return linesOf(`${path}{}`, part.value as Part, rules);
    case "variant":
    case "union":
      return (part.options ?? []).flatMap((option, at) =>
        linesOf(`${path}(${at + 1})`, option as Part, rules)
      );
    case "picklist":
      return [formatField(path, `one of ${part.options?.join(" ")}`, rules)];
    case "literal":
      return [formatField(path, JSON.stringify(part.literal), rules)];
    default:
      return [formatField(path, part.type, rules)];
  }
}

const flatten = (pipe: readonly Part[]): readonly Part[] =>
  pipe.flatMap((part) => part.pipe === undefined ? part : flatten(part.pipe));

const formatField = (path: string, what: string, rules: readonly string[]): string =>
  `${path}: ${[what, ...rules].join(", ")}`;

function ruleOf({ type, requirement }: Part): string {
  switch (type) {
    case "safe_integer":
      return "whole";
    case "min_value":
      return `at least ${requirement}`;
    case "max_value":
      return `at most ${requirement}`;
    case "min_length":
      return `of ${requirement} or more`;
    case "max_length":
      return `of ${requirement} or less`;
    default:
      return type;
  }
}
