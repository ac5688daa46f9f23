/** Converts the agent and parameters of a primitive. */
import type { XmlElement } from "../../cib/mod.ts";
import {
  explainAgentNeedsCorosync,
  explainInvalidParamName,
  formatTomlKey,
  type TomlTable,
  VIP_PARAMS,
} from "../../../config/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import { formatAgentRef, isInProcessAgent, parseAgentRef } from "../../../model/mod.ts";
import { type ConvertedTomlTableBuilder, prefixLengthOfNetmask } from "../draft.ts";
import type { CibConversionTracker, EffectiveNvPair } from "./configuration.ts";

/**
 * Converts a primitive's `class`, `provider` and `type` to an hb agent name. Returns null if the
 * name is invalid, or if it names one of hb's built-in agents.
 */
export function formatCibAgent({ attributes }: XmlElement): string | null {
  const { class: standard = "", provider = "", type = "" } = attributes;
  const text = standard === "ocf"
    ? `ocf:${provider}:${type}`
    : `${standard === "service" ? "systemd" : standard}:${type}`;
  const parsed = parseAgentRef(text);
  return parsed.ok && !isInProcessAgent(parsed.value) ? formatAgentRef(parsed.value) : null;
}

/** Maps the IPaddr2 parameters that hb:vip supports to their names in hb:vip. */
const IPADDR_TO_VIP_PARAM: Readonly<Record<string, string>> = {
  ip: "address",
  cidr_netmask: "address",
  nic: "interface",
  iflabel: "label",
};

/**
 * Converts the parameters of an hb:vip resource to IPaddr2 parameters. Returns null unless the
 * resource has exactly one address.
 */
export function toIpaddr2Params(params: TomlTable): ReadonlyMap<string, string> | null {
  const [, ip, netmask] = /^([^\s,/]+)(?:\/(\d+))?$/.exec(String(params["address"] ?? "")) ?? [];
  if (ip === undefined) return null;
  return new Map(
    Object.entries(IPADDR_TO_VIP_PARAM).flatMap(([name, key]) => {
      const value = key !== "address" ? params[key] : name === "ip" ? ip : netmask;
      return value === undefined ? [] : [[name, String(value)]];
    }),
  );
}

/**
 * Writes the `agent` and `params` keys of a converted resource.
 *
 * @param alone true if an IPaddr2 agent may be replaced by hb's built-in agent hb:vip. It is false
 * for a template, a clone, or a resource that sets OCF_CHECK_LEVEL.
 */
export function writeAgentAndParams(
  configuration: CibConversionTracker,
  table: ConvertedTomlTableBuilder,
  element: XmlElement,
  params: readonly EffectiveNvPair[],
  alone: boolean,
): void {
  const agent = formatCibAgent(element);
  const agentAttributes = ["class", "provider", "type"];
  if (agent === null) return;
  // Keep a resource in the generated cluster.toml even if hb does not support its agent. If it were
  // dropped, the resources that depend on it could start without it.
  const unsupported = explainAgentNeedsCorosync(agent);
  if (unsupported !== null) {
    configuration.task.account.gathered("left", configuration.of(element, "type"), unsupported);
  }
  const address = alone && /^ocf:heartbeat:IPaddr2?$/.test(agent) ? addressOf(params) : null;
  if (address !== null) {
    configuration.set(table, "agent", "hb:vip", element, ...agentAttributes);
    const pairs = params.filter(({ name }) =>
      getOwnProperty(IPADDR_TO_VIP_PARAM, name) === "address"
    );
    const places = pairs.flatMap((pair) => configuration.of(pair.element));
    configuration.setBy(table, "params.address", address, places);
    for (const { name, value, element } of params) {
      const here = getOwnProperty(IPADDR_TO_VIP_PARAM, name);
      if (here !== "address") configuration.set(table, `params.${here}`, value, element);
    }
  } else if (agent.startsWith("heartbeat:")) {
    const places = params.filter(({ name }) => /^\d+$/.test(name))
      .toSorted((one, other) => Number(one.name) - Number(other.name));
    const text = [agent, ...places.map(({ value }) => value)].join("::");
    const origin = [element, ...places.map((pair) => pair.element)]
      .flatMap((one) =>
        one === element ? configuration.of(one, ...agentAttributes) : configuration.of(one)
      );
    configuration.setBy(table, "agent", text, origin);
    convertResourceParamsToToml(
      configuration,
      table,
      params.filter((pair) => !places.includes(pair)),
    );
  } else {
    configuration.set(table, "agent", agent, element, ...agentAttributes);
    if (element.attributes["class"] === "service") {
      table.note(
        "Pacemaker prefers an init script of this name. If one exists, use lsb:NAME instead.",
      );
    }
    convertResourceParamsToToml(configuration, table, params);
  }
}

export function convertResourceParamsToToml(
  configuration: CibConversionTracker,
  table: ConvertedTomlTableBuilder,
  params: readonly EffectiveNvPair[],
): void {
  for (const { name, value, element } of params) {
    if (value === "lrm://") {
      configuration.report(
        "left",
        element,
        "copy this value from its file in /var/lib/pacemaker/lrm/secrets",
      );
    } else if (explainInvalidParamName(name) === null) {
      configuration.set(table, `params.${formatTomlKey(name)}`, value, element);
    } else configuration.report("left", element, explainInvalidParamName(name) ?? "");
  }
}

/**
 * Returns the hb:vip address, such as `10.0.0.5/24`. Null if hb:vip cannot express all the IPaddr2
 * parameters.
 */
function addressOf(params: readonly EffectiveNvPair[]): string | null {
  const values = new Map(params.map(({ name, value }) => [name, value]));
  const nic = values.get("nic");
  if ([...values.keys()].some((name) => getOwnProperty(IPADDR_TO_VIP_PARAM, name) === undefined)) {
    return null;
  }
  if (nic !== undefined && !/^[^\s/:]{1,15}$/.test(nic)) return null;
  const label = values.get("iflabel");
  if (label !== undefined && VIP_PARAMS.label.explain(label, { interface: nic })) return null;
  const ip = values.get("ip") ?? "";
  const netmask = values.get("cidr_netmask");
  const isIpv6 = ip.includes(":");
  if (isIpv6 ? nic === undefined : !/^\d+\.\d+\.\d+\.\d+$/.test(ip)) return null;
  if (netmask === undefined) return isIpv6 ? null : ip;
  const prefix = /^\d+$/.test(netmask) ? Number(netmask) : prefixLengthOfNetmask(netmask);
  return !prefix ? null : `${ip}/${prefix}`;
}
