/** Functions that few commands need. Their code is loaded at the first call. */
import type * as firewalld from "./facts/firewalld.ts";
import type * as linkPorts from "./facts/closed_link_ports.ts";
import type * as shells from "./process/root_shell.ts";
import type * as tools from "./process/run_tool.ts";

export const runTool: typeof tools.runTool = async (...given) =>
  await (await import("./process/run_tool.ts")).runTool(...given);

export const firewallCmd: typeof firewalld.firewallCmd = async (...given) =>
  await (await import("./facts/firewalld.ts")).firewallCmd(...given);

export const readFirewall: typeof firewalld.readFirewall = async (...given) =>
  await (await import("./facts/firewalld.ts")).readFirewall(...given);

export const closedLinkPorts: typeof linkPorts.closedLinkPorts = async (...given) =>
  await (await import("./facts/closed_link_ports.ts")).closedLinkPorts(...given);

export const openRootShell: typeof shells.openRootShell = async (...given) =>
  await (await import("./process/root_shell.ts")).openRootShell(...given);
