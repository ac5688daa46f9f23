/** A reference to a resource agent, such as `ocf:heartbeat:IPaddr2`. */
import * as v from "valibot";
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Infer } from "../schema.ts";

export const AGENT_REF_SCHEMA = v.variant("class", [
  v.object({ class: v.literal("hb"), type: v.literal("vip") }),
  v.object({ class: v.literal("ocf"), provider: v.string(), type: v.string() }),
  v.object({ class: v.literal("lsb"), type: v.string() }),
  v.object({ class: v.literal("systemd"), type: v.string() }),
  v.object({ class: v.literal("heartbeat"), type: v.string(), args: v.array(v.string()) }),
]);
export type AgentRef = Infer<typeof AGENT_REF_SCHEMA>;

/** Whether the daemon performs the agent's actions itself, without starting a program. */
export const isInProcessAgent = (agent: AgentRef): agent is Extract<AgentRef, { class: "hb" }> =>
  agent.class === "hb";

/**
 * Whether the agent is `hb:vip`. `isIpAddressAgent` also accepts external agents such as IPaddr2.
 */
export const isVirtualIp = (agent: AgentRef): boolean =>
  isInProcessAgent(agent) && agent.type === "vip";

/** True if the daemon implements the agent, so that no process has to be tracked. */
export const isBuiltIn = (agent: AgentRef): boolean =>
  isInProcessAgent(agent) ||
  (agent.class === "ocf" && agent.provider === "hb" && agent.type === "check");

/** A script in hb's executable. It shares the stock agent's name, and thus all rules for it. */
export const DISK_AGENT = "ocf:hb:Filesystem";

export const isDiskAgent = (agent: AgentRef): boolean => formatAgentRef(agent) === DISK_AGENT;

export const isTimer = (agent: AgentRef): boolean =>
  agent.class === "systemd" && agent.type.endsWith(".timer");

/** True if the agent only manages an IP address. */
export const isIpAddressAgent = (agent: AgentRef): boolean =>
  isVirtualIp(agent) || /^(IPaddr2?|IPv6addr)$/.test(agent.type);

export const FILE_SYSTEM_AGENT = /^(Filesystem|ZFS|symlink)$|\.(auto)?mount$/;
export const BLOCK_DEVICE_AGENT = /^(LVM|LVM-activate|drbd|drbddisk|iscsi|Raid1|mdraid|crypt)$/;

export const isDrbd = (agent: AgentRef): boolean => agent.class === "ocf" && agent.type === "drbd";

export const isStorageAgent = ({ type }: AgentRef): boolean =>
  FILE_SYSTEM_AGENT.test(type) || BLOCK_DEVICE_AGENT.test(type);

/** False for the agents that only support a service, such as its address or its storage. */
export const isServiceAgent = (agent: AgentRef): boolean =>
  !isBuiltIn(agent) && !isIpAddressAgent(agent) && !isStorageAgent(agent);

/**
 * True if agents of this class are given their clone instance number, which a globally unique clone
 * requires. As in Pacemaker, a clone with an agent of any other class is treated as anonymous.
 */
export const supportsUniqueClones = (agentClass: string): boolean =>
  ["ocf", "hb", "stonith"].includes(agentClass);

/** Matches the type suffix of a systemd unit name. Source: systemd.unit(5). */
const UNIT_TYPE = /\.(service|socket|device|mount|automount|swap|target|path|timer|slice|scope)$/;

/**
 * Returns the full name of a systemd unit. As in systemctl, a name without a unit type is a
 * service.
 */
export const fullSystemdUnitName = (name: string): string =>
  UNIT_TYPE.test(name) ? name : `${name}.service`;

const AGENT_CLASSES = ["hb", "ocf", "lsb", "systemd", "heartbeat"] as const;

/**
 * Matches a valid agent or provider name. Paths are rejected, because `..` or `/` would run an
 * agent from another directory.
 */
const FILE_NAME = /^[A-Za-z0-9_][A-Za-z0-9_.@:\\-]*$/;

/**
 * Parses an agent name such as `ocf:heartbeat:IPaddr2`. An error message describes the valid
 * syntax.
 */
export function parseAgentRef(text: string): Result<AgentRef, string> {
  const [agentClass, ...rest] = text.split(":");
  switch (agentClass as (typeof AGENT_CLASSES)[number]) {
    case "hb":
      return rest.length === 1 && rest[0] === "vip"
        ? ok({ class: "hb", type: "vip" })
        : refuse("the only built-in agent is hb:vip");
    case "ocf": {
      const [provider = "", type = ""] = rest;
      return rest.length === 2 && FILE_NAME.test(provider) && FILE_NAME.test(type)
        ? ok({ class: "ocf", provider, type })
        : refuse("an OCF agent is ocf:PROVIDER:TYPE, e.g. ocf:heartbeat:IPaddr2");
    }
    case "lsb": {
      const [type = ""] = rest;
      return rest.length === 1 && FILE_NAME.test(type)
        ? ok({ class: "lsb", type })
        : refuse("an init script is lsb:NAME, e.g. lsb:nginx for /etc/init.d/nginx");
    }
    case "systemd": {
      const type = rest.join(":");
      return FILE_NAME.test(type)
        ? ok({ class: "systemd", type })
        : refuse("a systemd unit is systemd:UNIT, e.g. systemd:nginx");
    }
    case "heartbeat": {
      const [type = "", ...args] = rest.join(":").split("::");
      return FILE_NAME.test(type) ? ok({ class: "heartbeat", type, args }) : refuse(
        "a Heartbeat script is heartbeat:SCRIPT::ARGUMENT, e.g. heartbeat:IPaddr::10.0.0.1",
      );
    }
    default:
      return refuse(
        `an agent name must begin with one of ${AGENT_CLASSES.map((name) => `${name}:`).join(" ")}`,
      );
  }
}

/** The inverse of `parseAgentRef`. */
export function formatAgentRef(agent: AgentRef): string {
  switch (agent.class) {
    case "ocf":
      return `ocf:${agent.provider}:${agent.type}`;
    case "heartbeat":
      return `heartbeat:${[agent.type, ...agent.args].join("::")}`;
    case "hb":
    case "lsb":
    case "systemd":
      return `${agent.class}:${agent.type}`;
  }
}
