/** Parses corosync.conf. Source: corosync.conf(5). */
import type { OldFile, Task } from "../task.ts";
import type { Statement } from "../statement.ts";
import type { OldNode } from "./nodes.ts";

/** A `name { … }` section, with its `key: value` settings and nested sections. */
interface Section {
  readonly name: string;
  readonly values: ReadonlyMap<string, Setting>;
  readonly inner: readonly Section[];
}

export interface Setting {
  readonly value: string;
  readonly statement: Statement;
}

export interface Corosync {
  readonly root: Section;
}

interface Open extends Section {
  readonly values: Map<string, Setting>;
  readonly inner: Open[];
}

export const isCorosync = ({ text }: OldFile): boolean => /^[ \t]*totem[ \t]*\{/m.test(text);

export function readCorosync({ account }: Task, { name: file, text }: OldFile): Corosync {
  const root = newSection("");
  const open: { section: Open; statement: Statement }[] = [];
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
export const settingOf = ({ root }: Corosync, section: string, key: string): Setting | undefined =>
  sectionsOf(root, section).flatMap(({ values }) => values.get(key) ?? []).at(-1);

/** All settings with their paths, such as `totem.interface.ttl`. */
export function* settingsIn(section: Section, prefix = ""): Generator<readonly [string, Setting]> {
  for (const [key, setting] of section.values) yield [prefix + key, setting];
  for (const inner of section.inner) yield* settingsIn(inner, `${prefix}${inner.name}.`);
}

/** Returns a node's entry in the nodelist. A matching name takes precedence over a matching ID. */
export function memberOf({ root }: Corosync, { name, id }: OldNode): Section["values"] | undefined {
  const members = sectionsOf(root, "nodelist", "node").map(({ values }) => values);
  const find = (key: string, value: string) =>
    members.find((member) => member.get(key)?.value === value);
  return find("name", name) ?? find("ring0_addr", name) ?? find("nodeid", id);
}

const newSection = (name: string): Open => ({ name, values: new Map(), inner: [] });

/** All sections at the end of a path of names. */
export const sectionsOf = (root: Section, ...path: readonly string[]): readonly Section[] =>
  path.reduce<readonly Section[]>(
    (sections, name) =>
      sections.flatMap(({ inner }) => inner.filter((section) => section.name === name)),
    [root],
  );
