/**
 * One value of a TOML text, changed where it stands: all else, comments and order too, stays as it was.
 *
 *     defaults.failure_timeout      a key of [defaults]
 *     resource.web.params.port      a key of the [[resource]] with the name web
 */
import type { AST } from "toml-eslint-parser";
import { nearest, ok, refuse, type Result } from "../../model/mod.ts";
import { parse } from "./parser.ts";
import { namesOf } from "./tree.ts";
import { tomlKey } from "./toml_text.ts";

/** A key with its value, and all names that lead to it. */
interface Place {
  readonly path: readonly string[];
  readonly pair: AST.TOMLKeyValue;
}

/** A table with a header of its own. */
interface Section {
  readonly path: readonly string[];
  readonly table: AST.TOMLTable;
}

/**
 * @param value as TOML writes it; null: the key is taken out.
 * @returns the new text; the problem completes "Cannot set PATH: …".
 */
export function editToml(text: string, path: string, value: string | null): Result<string, string> {
  const parsed = parse(text);
  if ("fault" in parsed) return refuse(`the file is not valid TOML: ${parsed.fault.reason}`);
  const names = path.split(".");
  if (names.length < 2 || names.includes("")) {
    return refuse("the path must be TABLE.KEY or TABLE.NAME.KEY, e.g. resource.web.monitor");
  }
  const sections = sectionsOf(parsed.program);
  const places = sections.flatMap(placesOf);
  const found = places.find((place) => isSame(place.path, names));
  if (found !== undefined) {
    return ok(value === null ? without(text, found.pair) : replaced(text, found.pair.value, value));
  }
  if (value === null) return refuse("it is not in the file");
  return insert(text, names, value, sections, places);
}

const isSame = (one: readonly string[], other: readonly string[]): boolean =>
  one.length === other.length && one.every((name, at) => name === other[at]);

function sectionsOf({ body: [{ body }] }: AST.TOMLProgram): readonly Section[] {
  const named = new Map<string, string>();
  return body.flatMap((table) => {
    if (table.type !== "TOMLTable") return [];
    const key = table.resolvedKey.join(".");
    const name = nameIn(table);
    if (name !== null) named.set(key, name);
    // The tables within a [[resource]] belong to its name, too.
    const path = table.resolvedKey.map((step, at) =>
      typeof step === "string"
        ? step
        : named.get(table.resolvedKey.slice(0, at + 1).join(".")) ?? String(step + 1)
    );
    return [{ path, table }];
  });
}

function nameIn({ body }: AST.TOMLTable): string | null {
  const pair = body.find(({ key }) => namesOf(key).join(".") === "name");
  return pair?.value.type === "TOMLValue" && pair.value.kind === "string" ? pair.value.value : null;
}

const placesOf = ({ path, table }: Section): readonly Place[] =>
  table.body.flatMap((pair) => inside(path, pair));

function inside(before: readonly string[], pair: AST.TOMLKeyValue): readonly Place[] {
  const path = [...before, ...namesOf(pair.key)];
  const members = pair.value.type === "TOMLInlineTable" ? pair.value.body : [];
  return [{ path, pair }, ...members.flatMap((member) => inside(path, member))];
}

const replaced = (text: string, { range }: AST.TOMLNode, value: string): string =>
  `${text.slice(0, range[0])}${value}${text.slice(range[1])}`;

/** With its line and the comment there; within an inline table only with its comma. */
function without(text: string, pair: AST.TOMLKeyValue): string {
  const [start, end] = pair.range;
  if (pair.parent.type !== "TOMLInlineTable") {
    const next = text.indexOf("\n", end);
    const first = text.lastIndexOf("\n", start - 1) + 1;
    return `${text.slice(0, first)}${next < 0 ? "" : text.slice(next + 1)}`;
  }
  const [after = ""] = /^\s*,\s*/.exec(text.slice(end)) ?? [];
  const [before = ""] = after === "" ? /,\s*$/.exec(text.slice(0, start)) ?? [] : [];
  return `${text.slice(0, start - before.length)}${text.slice(end + after.length)}`;
}

/** Where the nearest table around the key ends; a table that is missing comes last. */
function insert(
  text: string,
  names: readonly string[],
  value: string,
  sections: readonly Section[],
  places: readonly Place[],
): Result<string, string> {
  for (let depth = names.length - 1; depth > 0; depth -= 1) {
    const around = names.slice(0, depth);
    const line = lineOf(names.slice(depth), value);
    const inline = places.find(({ path }) => isSame(path, around))?.pair.value;
    if (inline?.type === "TOMLInlineTable") return ok(intoInline(text, inline, line));
    if (inline !== undefined) return refuse(`${around.join(".")} is a value, not a table`);
    const section = sections.find(({ path }) => isSame(path, around));
    if (section !== undefined) return ok(intoSection(text, section.table, line));
  }
  const [table = "", name = "", ...rest] = names;
  const known = sections.flatMap(({ path }) =>
    path.length === 2 && path[0] === table ? path[1] ?? [] : []
  );
  if (known.length > 0 || rest.length > 0) {
    const meant = nearest(name, known);
    const there = known.length === 0 ? "" : `; the file defines ${known.join(", ")}`;
    return refuse(
      `there is no ${table} ${name}${meant === null ? there : `; did you mean ${meant}?`}`,
    );
  }
  const line = lineOf([name], value);
  return ok(`${text.trimEnd()}\n\n[${tomlKey(table)}]\n${line}\n`);
}

const lineOf = ([first = "", ...rest]: readonly string[], value: string): string =>
  `${tomlKey(first)} = ${rest.length === 0 ? value : `{ ${lineOf(rest, value)} }`}`;

function intoInline(text: string, { body, range }: AST.TOMLInlineTable, line: string): string {
  const last = body.at(-1);
  if (last === undefined) return `${text.slice(0, range[0])}{ ${line} }${text.slice(range[1])}`;
  return `${text.slice(0, last.range[1])}, ${line}${text.slice(last.range[1])}`;
}

/** Behind the last key of the table, and the comment in its line. */
function intoSection(text: string, table: AST.TOMLTable, line: string): string {
  const end = table.body.at(-1)?.range[1] ?? table.key.range[1];
  const next = text.indexOf("\n", end);
  return next < 0
    ? `${text}\n${line}\n`
    : `${text.slice(0, next + 1)}${line}\n${text.slice(next + 1)}`;
}
