/** The named objects of cluster.toml: resources, groups, clones, constraints and fence devices. */
import { formatSpellingSuggestion, ok, refuse, type Result } from "../../base/mod.ts";
import { readConstraints } from "../build/constraints.ts";
import { ConfigNameIndex, RESOURCE_NAMESPACE_KINDS } from "../build/directory.ts";
import { decodeClusterTomlTables } from "../schema/cluster_schema.ts";
import { arrayItemsOf, isTable, readTomlValue } from "../toml/document.ts";
import { insertTomlItem } from "../toml/edits.ts";
import { ConfigProblemList } from "../toml/problem.ts";
import { parseTomlWithRecovery } from "../toml/syntax.ts";
import type { TomlTable } from "../toml/toml_text.ts";
import type { ConfigTextTransform } from "./config_edit.ts";

export const CONSTRAINT_KINDS = ["location", "colocation", "order"] as const;
const OBJECT_KINDS = [...RESOURCE_NAMESPACE_KINDS, ...CONSTRAINT_KINDS, "fence"] as const;

export type ConfigObjectKind = typeof OBJECT_KINDS[number];

export interface ConfigObject {
  readonly kind: ConfigObjectKind;
  /**
   * The object's name. For an unnamed constraint, it is the generated name that hb uses in
   * messages.
   */
  readonly name: string;
  readonly path: readonly [ConfigObjectKind, number];
  readonly table: TomlTable;
}

/**
 * Lists the named objects. It also works on a file with errors, such as the intermediate result of
 * several edits.
 */
export function listConfigObjects(text: string): readonly ConfigObject[] {
  const root = readTomlValue(text, []);
  if (!isTable(root)) return [];
  let generated: ReadonlyMap<string, string> | undefined;
  return OBJECT_KINDS.flatMap((kind) =>
    arrayItemsOf(root[kind]).flatMap((table, index): readonly ConfigObject[] => {
      if (!isTable(table)) return [];
      const path = [kind, index] as const;
      const name = table.name ?? (generated ??= constraintNames(text)).get(path.join());
      return [{ kind, name: String(name ?? `${kind}-${index + 1}`), path, table }];
    })
  );
}

/**
 * Maps the TOML path of each constraint table to its constraint's name. If a table defines several
 * constraints, the first name is used.
 */
function constraintNames(text: string): ReadonlyMap<string, string> {
  const problems = new ConfigProblemList("");
  const tree = parseTomlWithRecovery(text, problems);
  const draft = tree && decodeClusterTomlTables(tree, { what: "", problems });
  if (!draft) return new Map();
  const constraints = Object.values({ ...readConstraints(draft, new ConfigNameIndex(draft)) })
    .flat();
  return new Map(constraints.reverse().map(({ it, path }) => [path.join(), it.id]));
}

export const isConstraintObject = ({ kind }: ConfigObject): boolean =>
  CONSTRAINT_KINDS.some((each) => each === kind);

/**
 * Finds an object of one of the given `kinds` by name. It fails if the name is unknown or
 * ambiguous: a constraint or fence device may have the same name as a resource.
 */
export function findConfigObject(
  objects: readonly ConfigObject[],
  name: string,
  kinds: readonly ConfigObjectKind[] = OBJECT_KINDS,
): Result<ConfigObject, string> {
  const candidates = objects.filter(({ kind }) => kinds.includes(kind));
  const [found, second] = candidates.filter((each) => each.name === name);
  if (found !== undefined) {
    return second === undefined ? ok(found) : refuse(
      `the name ${name} is ambiguous: it is used in [[${found.kind}]] and [[${second.kind}]]`,
    );
  }
  const noun = kinds === OBJECT_KINDS ? "object" : kinds.join(", ").replace(/, (?=\w+$)/, " or ");
  const other = objects.find((each) => each.name === name);
  const hint = other === undefined
    ? formatSpellingSuggestion(name, candidates.map((each) => each.name))
    : `; the name belongs to ${other.kind} ${name}`;
  return refuse(`there is no ${noun} ${name}${hint}`);
}

/**
 * Adds a table to cluster.toml after the other tables of its kind. It fails if the name is already
 * in use.
 */
export const addConfigObject =
  (kind: ConfigObjectKind, table: TomlTable): ConfigTextTransform => (text) => {
    const taken = listConfigObjects(text).find(({ name }) => name === table.name);
    return taken === undefined
      ? insertTomlItem([kind], table)(text)
      : refuse(`${taken.kind} ${taken.name} already exists`);
  };

/** Returns the members of a group, or the resource or group that a clone contains. */
export function memberNamesOfGroupOrClone({ kind, table }: ConfigObject): readonly string[] {
  if (kind === "clone") return [String(table.of)];
  return kind === "group" ? arrayItemsOf(table.members).map(String) : [];
}
