/** Parses corosync.conf. Source: corosync.conf(5). */
import type { ConfigConversionContext, ConverterInputFile } from "../task.ts";
import type { SourceStatement } from "../statement.ts";
import type { PacemakerNode } from "./nodes.ts";

/** A `name { … }` section, with its `key: value` settings and nested sections. */
interface Section {
  readonly name: string;
  readonly values: ReadonlyMap<string, CorosyncSetting>;
  readonly inner: readonly Section[];
}

export interface CorosyncSetting {
  readonly value: string;
  readonly statement: SourceStatement;
}

export interface CorosyncConf {
  readonly root: Section;
}

interface Open extends Section {
  readonly values: Map<string, CorosyncSetting>;
  readonly inner: Open[];
}

export const isCorosyncConf = ({ text }: ConverterInputFile): boolean =>
  /^[ \t]*totem[ \t]*\{/m.test(text);

export function readCorosyncConf(
  { account }: ConfigConversionContext,
  { name: file, text }: ConverterInputFile,
): CorosyncConf {
  const root = newSection("");
  const open: { section: Open; statement: SourceStatement }[] = [];
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    const words = line.trim();
    if (words === "" || words.startsWith("#")) continue;
    const redacted = words.replace(/\bkey[\s:=].*/, "key: ****");
    const statement = { file, line: index + 1, column: line.indexOf(words) + 1, text: redacted };
    const inside = open.at(-1)?.section ?? root;
    const [, begun] = /^(\w+)\s*\{\s*(?:#.*)?$/.exec(words) ?? [];
    const [, key, value = ""] = /^([^\s:]+)\s*:\s*(.*)$/.exec(words) ?? [];
    if (begun !== undefined) {
      if (open.length === MAX_DEPTH) {
        account.refused(statement, "sections are nested too deeply");
        break;
      }
      const section = newSection(begun);
      inside.inner.push(section);
      open.push({ section, statement });
    } else if (/^\}\s*(?:#.*)?$/.test(words)) {
      if (open.pop() === undefined) account.refused(statement, "this brace closes no section");
    } else if (key === undefined) {
      account.refused(statement, 'expected "key: value", "section {" or "}"');
    } else {
      account.enter(statement);
      const earlier = inside.values.get(key);
      if (earlier) account.needless(earlier.statement, "a later line overrides this setting");
      inside.values.set(key, { value, statement });
    }
  }
  for (const { statement } of open) account.refused(statement, "this section has no closing brace");
  return { root };
}

const MAX_DEPTH = 16;

/** Returns the last value of a key in a top-level section. */
export const findCorosyncSetting = (
  { root }: CorosyncConf,
  section: string,
  key: string,
): CorosyncSetting | undefined =>
  findCorosyncSections(root, section).flatMap(({ values }) => values.get(key) ?? []).at(-1);

/** All settings with their paths, such as `totem.interface.ttl`. */
export function* walkCorosyncSettings(
  section: Section,
  prefix = "",
): Generator<readonly [string, CorosyncSetting]> {
  for (const [key, setting] of section.values) yield [prefix + key, setting];
  for (const inner of section.inner) yield* walkCorosyncSettings(inner, `${prefix}${inner.name}.`);
}

/** Returns a node's entry in the nodelist. A matching name takes precedence over a matching ID. */
export function findNodelistEntry(
  { root }: CorosyncConf,
  { name, id }: PacemakerNode,
): Section["values"] | undefined {
  const members = findCorosyncSections(root, "nodelist", "node").map(({ values }) => values);
  const find = (key: string, value: string) =>
    members.find((member) => member.get(key)?.value === value);
  return find("name", name) ?? find("ring0_addr", name) ?? find("nodeid", id);
}

const newSection = (name: string): Open => ({ name, values: new Map(), inner: [] });

/**
 * Returns all corosync.conf sections that match a path of nested section names, such as `nodelist`,
 * `node`.
 */
export const findCorosyncSections = (
  root: Section,
  ...path: readonly string[]
): readonly Section[] =>
  path.reduce<readonly Section[]>(
    (sections, name) =>
      sections.flatMap(({ inner }) => inner.filter((section) => section.name === name)),
    [root],
  );
