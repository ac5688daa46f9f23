/** Changes meta attributes, resource and operation defaults, and cluster properties. */
import { parsesAsBooleanTrue } from "../../../model/mod.ts";
import { childElementsNamed, type XmlElement } from "../../cib/mod.ts";
import type { TomlTable } from "../../../config/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import {
  convertRscAndOpDefaults,
  isMetaAttribute,
  tomlKeyOfMetaAttribute,
  writeMetaAttributesToTomlTable,
} from "../pacemaker/meta.ts";
import { convertClusterProperties, tomlPathOfProperty } from "../pacemaker/properties.ts";
import { dropInapplicableCloneLimits } from "../pacemaker/resources.ts";
import type { NameValuePairUpdates } from "./cib_change.ts";
import { asTomlTable, asTomlTables, type ClusterTomlEditBuffer, omitKeys } from "./edited_file.ts";
import { CibChangeError } from "./cib_change_error.ts";
import {
  buildNvPairSetElement,
  convertCibFragment,
  nvPairNamesToRemove,
  xmlElement,
} from "./translate.ts";

function checkMetaNames(names: Iterable<string>): void {
  for (const name of names) {
    if (isMetaAttribute(name)) continue;
    throw new CibChangeError(
      `hb does not support the meta attribute ${name}; see hb help config resource`,
    );
  }
}

/**
 * Converts the meta attributes of a CIB element to cluster.toml keys. `current` holds the keys that
 * the resource, group or clone already has and will keep.
 */
export function metaAttributesToTomlKeys(
  file: ClusterTomlEditBuffer,
  kind: "resource" | "group" | "clone",
  element: XmlElement,
  current: TomlTable = {},
): TomlTable {
  const sets = childElementsNamed(element, "meta_attributes");
  const given = sets.flatMap((set) => childElementsNamed(set, "nvpair"));
  checkMetaNames(given.flatMap(({ attributes }) => attributes["name"] ?? []));
  const tables = convertCibFragment(
    file,
    "resources",
    xmlElement(kind, {}, sets),
    (configuration, copy) => {
      const pairs = configuration.pairsIn(copy, "meta_attributes");
      const promotable = current["promotable"] === true ||
        pairs.some(({ name, value }) => name === "promotable" && parsesAsBooleanTrue(value));
      const fitting = kind === "clone" && current["unique"] !== true
        ? dropInapplicableCloneLimits(configuration, pairs, promotable)
        : pairs;
      // Convert the meta attributes as if the resource were promotable, so that
      // `target-role=Promoted` is kept. A later command may put the resource in a promotable clone.
      // The finished cluster.toml is validated after the last command.
      const table = configuration.task.draft.table(`[[${kind}]]`);
      writeMetaAttributesToTomlTable(configuration, table, fitting, { kind, promotable: true });
    },
  );
  const keys = asTomlTables(tables[kind])[0] ?? {};
  if ("stickiness" in keys) warnOfDisabledFailback(file);
  return keys;
}

export function updateMetaAttributes(
  file: ClusterTomlEditBuffer,
  id: string,
  values: NameValuePairUpdates,
): void {
  const entry = file.resourceLike(id);
  checkMetaNames(values.keys());
  const kept = omitKeys(
    entry.table,
    [...values.keys()].flatMap((name) => tomlKeyOfMetaAttribute(name) ?? []),
  );
  const element = xmlElement(entry.kind, {}, [buildNvPairSetElement("meta_attributes", values)]);
  file.update(entry, { ...kept, ...metaAttributesToTomlKeys(file, entry.kind, element, kept) });
}

/**
 * Warns that location preferences will not move a running resource. The reason is that stickiness
 * is infinite by default in hb, but 0 in Pacemaker. There is no warning if `auto_failback` is
 * enabled.
 */
export function warnOfDisabledFailback(file: ClusterTomlEditBuffer): void {
  if (asTomlTable(file.root["cluster"])["auto_failback"] === true) return;
  file.note(
    "Stickiness is infinite because auto_failback is false, so preferences do not move a running " +
      "resource. For Pacemaker's behaviour, run: hb set cluster.auto_failback true",
  );
}

const OPERATION_DEFAULTS: Readonly<Record<string, string>> = {
  timeout: "timeout",
  "on-fail": "on_fail",
};

export function updateResourceOrOpDefaults(
  file: ClusterTomlEditBuffer,
  section: "rsc_defaults" | "op_defaults",
  values: NameValuePairUpdates,
): void {
  const isMeta = section === "rsc_defaults";
  if (isMeta) checkMetaNames(values.keys());
  for (const name of nvPairNamesToRemove(values)) {
    const key = isMeta ? tomlKeyOfMetaAttribute(name) : getOwnProperty(OPERATION_DEFAULTS, name);
    if (key === undefined) throw new CibChangeError(`hb does not support ${name} in ${section}`);
    file.unset(isMeta ? ["defaults", key] : ["defaults", "operation", key]);
  }
  merge(
    file,
    convertCibFragment(
      file,
      section,
      buildNvPairSetElement("meta_attributes", values),
      convertRscAndOpDefaults,
    ),
  );
}

export function updateClusterProperties(
  file: ClusterTomlEditBuffer,
  values: NameValuePairUpdates,
): void {
  for (const name of nvPairNamesToRemove(values)) {
    const path = tomlPathOfProperty(name);
    if (path === null) {
      throw new CibChangeError(`hb has no setting to remove for the property ${name}`);
    }
    file.unset(path);
  }
  const set = buildNvPairSetElement("cluster_property_set", values);
  const tables = convertCibFragment(file, "crm_config", set, (configuration) => {
    for (const { element } of convertClusterProperties(configuration)) {
      configuration.report("left", element, "add a [watchdog] table with hb config edit");
    }
    // Some legacy cluster properties become resource or operation defaults, so convert those too.
    convertRscAndOpDefaults(configuration);
  });
  merge(file, tables);
  if (asTomlTable(tables["fencing"])["enabled"] === true && file.entries("fence").length === 0) {
    file.note(
      "Until you add a fence device, the takeover of a service that must run once waits for " +
        "hb fence confirm",
    );
  }
  if ("timeout" in asTomlTable(tables["fencing"])) {
    for (const { name } of file.entries("fence").filter(({ table }) => "timeout" in table)) {
      file.note(`${name} keeps its own timeout; change it with pcmk_reboot_timeout`);
    }
  }
}

function merge(file: ClusterTomlEditBuffer, tables: TomlTable, path: readonly string[] = []): void {
  for (const [key, value] of Object.entries(tables)) {
    if (typeof value === "object") merge(file, asTomlTable(value), [...path, key]);
    else file.set([...path, key], value);
    if (key === "stickiness") warnOfDisabledFailback(file);
  }
}
