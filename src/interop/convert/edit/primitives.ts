/** Adds primitives and changes their parameters. */
import { childElementsNamed, type XmlElement } from "../../cib/mod.ts";
import { type TomlTable, VIP_PARAMS } from "../../../config/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import {
  convertResourceParamsToToml,
  toIpaddr2Params,
  writeAgentAndParams,
} from "../pacemaker/agent.ts";
import {
  convertCibUtilizationToToml,
  unsupportedAgentReason,
  usesOcfCheckLevel,
} from "../pacemaker/resources.ts";
import type { NameValuePairUpdates } from "./cib_change.ts";
import {
  asTomlTable,
  asTomlTables,
  type ClusterTomlEditBuffer,
  type ConfigObjectEntry,
  omitKeys,
} from "./edited_file.ts";
import { operationsToTomlKeys, withoutImplicitMonitor } from "./operations.ts";
import { CibChangeError } from "./cib_change_error.ts";
import { metaAttributesToTomlKeys } from "./settings.ts";
import {
  buildNvPairSetElement,
  convertCibFragment,
  nvPairNamesToRemove,
  xmlElement,
} from "./translate.ts";

const VIP = "hb:vip";
const IPADDR = { class: "ocf", provider: "heartbeat", type: "IPaddr2" };

export function primitiveToTomlKeys(file: ClusterTomlEditBuffer, element: XmlElement): TomlTable {
  const { id = "", template, description: _, ...agent } = element.attributes;
  if (template !== undefined) {
    throw new CibChangeError(`hb does not support @${template} in commands; use hb config edit`);
  }
  // Keep an existing resource's agent instead of converting it to hb:vip, because a new agent would
  // restart the resource.
  const current = file.find(id)?.table["agent"] ?? VIP;
  const sets = element.children.filter(({ name }) =>
    name !== "meta_attributes" && name !== "operations"
  );
  const mayBeVip = current === VIP && !usesOcfCheckLevel(element);
  return withoutImplicitMonitor(file, {
    name: id,
    ...agentKeys(file, xmlElement("primitive", { id, ...agent }, sets), mayBeVip),
    ...metaAttributesToTomlKeys(file, "resource", element),
    ...operationsToTomlKeys(
      file,
      childElementsNamed(element, "operations").flatMap(({ children, attributes }) => {
        if ("id-ref" in attributes) {
          throw new CibChangeError("hb does not support operations $id-ref");
        }
        return children;
      }),
    ),
  });
}

/**
 * Converts a CIB element's agent, parameters and utilization to the keys of a [[resource]] table.
 * The element may omit the agent.
 */
function agentKeys(file: ClusterTomlEditBuffer, element: XmlElement, mayBeVip: boolean): TomlTable {
  const tables = convertCibFragment(file, "resources", element, (configuration, copy) => {
    const table = configuration.task.draft.table("[[resource]]");
    const params = configuration.pairsIn(copy, "instance_attributes");
    const { class: standard, type } = copy.attributes;
    // Accept the class `hb`, because `crm configure show` prints it for hb's built-in agents.
    if (standard === "hb") configuration.set(table, "agent", `hb:${type}`, copy, "class", "type");
    if (standard === "hb" || standard === undefined) {
      convertResourceParamsToToml(configuration, table, params);
    } else {
      const problem = unsupportedAgentReason(copy);
      if (problem !== null) throw new CibChangeError(problem);
      writeAgentAndParams(configuration, table, copy, params, mayBeVip);
    }
    convertCibUtilizationToToml(configuration, table, copy);
  });
  return asTomlTables(tables["resource"])[0] ?? {};
}

export function updateParamsOrUtilization(
  file: ClusterTomlEditBuffer,
  id: string,
  key: "params" | "utilization",
  values: NameValuePairUpdates,
): void {
  const entry = file.primitive(id);
  const hasIpaddrName = [...values.keys()].some((name) =>
    getOwnProperty(VIP_PARAMS, name) === undefined
  );
  if (key === "params" && entry.table["agent"] === VIP && hasIpaddrName) {
    return updateVip(file, entry, values, true);
  }
  const set = buildNvPairSetElement(key === "params" ? "instance_attributes" : key, values);
  const merged = {
    ...omitKeys(asTomlTable(entry.table[key]), nvPairNamesToRemove(values)),
    ...asTomlTable(agentKeys(file, xmlElement("primitive", {}, [set]), false)[key]),
  };
  const isEmpty = Object.keys(merged).length === 0;
  file.update(entry, isEmpty ? omitKeys(entry.table, [key]) : { ...entry.table, [key]: merged });
}

/** Converts an hb:vip resource to IPaddr2, because hb:vip cannot be cloned. */
export function convertHbVipToIpaddr2(file: ClusterTomlEditBuffer, id: string): void {
  const entry = file.primitive(id);
  if (entry.table["agent"] === VIP) updateVip(file, entry, new Map(), false);
}

/**
 * Sets IPaddr2-style parameters on an hb:vip resource. If hb:vip does not support one of them, the
 * resource's agent is changed to IPaddr2.
 */
function updateVip(
  file: ClusterTomlEditBuffer,
  entry: ConfigObjectEntry,
  values: NameValuePairUpdates,
  mayBeVip: boolean,
): void {
  const current = asTomlTable(entry.table["params"]);
  const known = toIpaddr2Params(current);
  const native = omitKeys(current, ["address", "interface", "label"]);
  const set = buildNvPairSetElement("instance_attributes", new Map([...known ?? [], ...values]));
  const keys = agentKeys(file, xmlElement("primitive", IPADDR, [set]), mayBeVip);
  const isVip = keys["agent"] === VIP;
  const isMixed = [...values.keys()].some((name) => getOwnProperty(VIP_PARAMS, name) !== undefined);
  if (known === null || isMixed || (!isVip && Object.keys(native).length > 0)) {
    throw new CibChangeError(
      `${entry.name} uses parameters of hb:vip that IPaddr2 lacks; see hb agent meta hb:vip`,
    );
  }
  if (!isVip && !/^[\d.]+$|:/.test(String(asTomlTable(keys["params"])["ip"] ?? ""))) {
    throw new CibChangeError(`the ip parameter of ${entry.name} must be an IP address`);
  }
  if (!isVip) file.note(`The agent of ${entry.name} changes from hb:vip to ${keys["agent"]}`);
  file.update(entry, {
    ...entry.table,
    ...keys,
    params: { ...asTomlTable(keys["params"]), ...native },
  });
}
