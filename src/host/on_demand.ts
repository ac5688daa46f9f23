/** Functions that few commands need. Their code is loaded at the first call. */
import type * as firewalld from "./facts/firewalld.ts";
import type * as linkPorts from "./facts/closed_link_ports.ts";
import type * as shells from "./process/root_shell.ts";
import type * as tools from "./process/run_tool.ts";

export const runTool: typeof tools.runTool = async (...args) =>
  await (await import("./process/run_tool.ts")).runTool(...args);

export const firewallCmd: typeof firewalld.firewallCmd = async (...args) =>
  await (await import("./facts/firewalld.ts")).firewallCmd(...args);

export const readFirewall: typeof firewalld.readFirewall = async (...args) =>
  await (await import("./facts/firewalld.ts")).readFirewall(...args);

export const closedLinkPorts: typeof linkPorts.closedLinkPorts = async (...args) =>
  await (await import("./facts/closed_link_ports.ts")).closedLinkPorts(...args);

export const openRootShell: typeof shells.openRootShell = async (...args) =>
  await (await import("./process/root_shell.ts")).openRootShell(...args);
