/**
 * Settings that Pacemaker's commands change in the running cluster, and hb has in cluster.toml. No
 * command changes that file, for it must be the same on all nodes: the user is told what to write.
 */
import {
  keyHere,
  parseConfig,
  type ParsedConfig,
  type TomlValue,
  tomlValue,
} from "../config/mod.ts";
import { isSecretName, own } from "../model/mod.ts";
import { type Call, Exit, fail, type Outcome, withConfig } from "./tool.ts";

export interface Setting {
  /** Pacemaker's name for it: `migration-threshold`. */
  readonly name: string;
  /** Null: remove it. */
  readonly value: string | null;
  /** The default place; some names have one of their own. */
  readonly of: SettingPlace;
}

/** `[cluster]`, `[defaults]`, or a resource, group or clone by its name. */
type SettingPlace =
  | { readonly table: "cluster" | "defaults" }
  | { readonly named: string; readonly params: boolean };

/** Prints the lines to change. @returns an error; 0: the file has them already. */
export const tellOfFile = (call: Call, settings: readonly Setting[]): Promise<Outcome> =>
  withConfig(call, (_, text, parsed) => {
    const lines = text.split("\n");
    return tell(call, settings.map((setting) => changeOf(setting, parsed, lines)));
  });

function tell(call: Call, changes: readonly Change[]): number {
  const unable = changes.find((change) => change.kind === "unable");
  if (unable !== undefined) return fail(call, Exit.usage, unable.why);
  const open = changes.flatMap((change) => change.kind === "open" ? [change.what] : []);
  if (open.length === 0) return Exit.ok;
  call.complain([
    `${call.name}: nothing was changed, because hb stores this setting in cluster.toml. Edit ` +
    "that file on all nodes:",
    ...open.map((what) => `  ${what}`),
    "Then run on each node: systemctl reload hb",
  ]);
  return Exit.unimplemented;
}

type Change =
  | { readonly kind: "said" }
  | { readonly kind: "open"; readonly what: string }
  | { readonly kind: "unable"; readonly why: string };

function changeOf(setting: Setting, parsed: ParsedConfig, lines: readonly string[]): Change {
  const place = placeOf(setting, parsed);
  if (place === null) return { kind: "unable", why: `there is no ${nameOf(setting)}` };
  const { header, title, path, key } = place;
  const around = parsed.locate(path);
  const at = parsed.locate([...path, key]);
  const isThere = at.line !== around.line || at.column !== around.column;
  if (setting.value === null) {
    return isThere ? { kind: "open", what: `line ${at.line}: remove ${key}` } : { kind: "said" };
  }
  const literal = literalOf(setting.value, place);
  if (!literal.good) return { kind: "unable", why: literal.why };
  const wanted = `${key} = ${isSecretName(key) ? '"…"' : literal.text}`;
  if (isThere) {
    const said = (lines[at.line - 1] ?? "").slice(at.column - 1);
    const isSaid = said.startsWith(literal.text) && !/^[\w.]/.test(said.slice(literal.text.length));
    return isSaid ? { kind: "said" } : { kind: "open", what: `line ${at.line}: ${wanted}` };
  }
  const hasTable = path.length > 1 || lines[around.line - 1]?.includes(header) === true;
  const where = hasTable
    ? `below line ${around.line}, ${title}`
    : `at the end, below a new ${header}`;
  return { kind: "open", what: `${where}: ${wanted}` };
}

interface Place {
  /** `[[resource]]` */
  readonly header: string;
  /** For people: `params of web`. */
  readonly title: string;
  readonly path: readonly (string | number)[];
  readonly key: string;
  readonly isParam: boolean;
}

/** Null: there is nothing of that name. */
function placeOf({ name, of }: Setting, { config }: ParsedConfig): Place | null {
  if ("table" in of) {
    const { key = name.replaceAll("-", "_"), table = of.table } = keyHere(name) ?? {};
    return { header: `[${table}]`, title: `in [${table}]`, path: [table], key, isParam: false };
  }
  const { named, params } = of;
  const kinds = [
    ["resource", config?.resources.map(({ id }) => id as string)],
    ["group", config?.groups.map((group) => group.name as string)],
    ["clone", config?.clones.map((clone) => clone.name as string)],
  ] as const;
  for (const [kind, names = []] of kinds) {
    const at = names.indexOf(named);
    if (at < 0) continue;
    const header = `[[${kind}]]`;
    const key = params ? name : keyHere(name)?.key ?? name.replaceAll("-", "_");
    const title = `${params ? "params" : header} of ${named}`;
    const path = params ? [kind, at, "params"] : [kind, at];
    return { header, title, path, key, isParam: params };
  }
  return null;
}

const nameOf = ({ name, of }: Setting): string =>
  "table" in of ? name : `resource, group or clone ${of.named}`;

type Literal =
  | { readonly good: true; readonly text: string }
  | { readonly good: false; readonly why: string };

/** The value as TOML: the first form that `parseConfig` accepts, else its complaint. */
function literalOf(value: string, { header, key, isParam }: Place): Literal {
  if (isParam) return { good: true, text: tomlValue(value) };
  const low = value.toLowerCase();
  const plain: TomlValue = /^-?\d+$/.test(value) ? Number(value) : own(BOOLEANS, low) ?? low;
  const ways = [plain, value, low, `${value}s`].map(tomlValue);
  const objections = ways.map((way) =>
    parseConfig(`${header}\n${key} = ${way}\n`, "cluster.toml").problems
      .find(({ line, severity }) => line === 2 && severity === "error")?.message
  );
  const good = objections.indexOf(undefined);
  return good < 0
    ? { good: false, why: objections[0] ?? "the value is invalid" }
    : { good: true, text: ways[good] ?? "" };
}

/** Source: Pacemaker's crm_str_to_boolean. */
const BOOLEANS: Readonly<Record<string, boolean>> = {
  true: true,
  on: true,
  yes: true,
  false: false,
  off: false,
  no: false,
};
