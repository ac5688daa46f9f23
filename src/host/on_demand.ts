/** Functions that few commands need. Their code is loaded at the first call. */
import type * as listeners from "./net/listeners.ts";
import type * as firewalld from "./facts/firewalld.ts";
import type * as linkPorts from "./facts/closed_link_ports.ts";
import type * as storage from "./facts/unit_storage.ts";
import type * as kill from "./process/kill.ts";
import type * as shells from "./process/root_shell.ts";
import type * as tools from "./process/run_tool.ts";

export const runHostUtilityLazily: typeof tools.runHostUtility = async (...args) =>
  await (await import("./process/run_tool.ts")).runHostUtility(...args);

export const runFirewallCmdLazily: typeof firewalld.runFirewallCmd = async (...args) =>
  await (await import("./facts/firewalld.ts")).runFirewallCmd(...args);

export const readFirewalldRulesLazily: typeof firewalld.readFirewalldRules = async (...args) =>
  await (await import("./facts/firewalld.ts")).readFirewalldRules(...args);

export const closedLinkPorts: typeof linkPorts.warnOfFirewalledHeartbeatPorts = async (...args) =>
  await (await import("./facts/closed_link_ports.ts")).warnOfFirewalledHeartbeatPorts(...args);

export const openRootShell: typeof shells.openRootShell = async (...args) =>
  await (await import("./process/root_shell.ts")).openRootShell(...args);

export const findUnitPortsLazily: typeof listeners.findUnitPorts = async (...args) =>
  await (await import("./net/listeners.ts")).findUnitPorts(...args);

export const findProcessTreeLazily: typeof kill.findProcessTree = async (...args) =>
  await (await import("./process/kill.ts")).findProcessTree(...args);

export const readUnitStorage: typeof storage.readUnitStorage = async (...args) =>
  await (await import("./facts/unit_storage.ts")).readUnitStorage(...args);
