/** Functions that few commands need. Their code is loaded at the first call. */
import type * as fenceAgents from "./fence/agents.ts";
import type * as agents from "./agent/run_agent.ts";
import type * as fences from "./fence/run_fence.ts";
import type * as firewalld from "../host/facts/firewalld.ts";
import type * as linkPorts from "../host/facts/closed_link_ports.ts";
import type * as sbd from "./fence/sbd_check.ts";
import type * as shells from "../host/process/root_shell.ts";
import type * as tools from "../host/process/run_tool.ts";
import type * as units from "./checks/strays/units.ts";

export const runOperation: typeof agents.runOperation = async (...given) =>
  await (await import("./agent/run_agent.ts")).runOperation(...given);

export const runInquiry: typeof agents.runInquiry = async (...given) =>
  await (await import("./agent/run_agent.ts")).runInquiry(...given);

export const runFence: typeof fences.runFence = async (...given) =>
  await (await import("./fence/run_fence.ts")).runFence(...given);

export const askFenceAgent: typeof fenceAgents.askFenceAgent = async (...given) =>
  await (await import("./fence/agents.ts")).askFenceAgent(...given);

export const runTool: typeof tools.runTool = async (...given) =>
  await (await import("../host/process/run_tool.ts")).runTool(...given);

export const firewallCmd: typeof firewalld.firewallCmd = async (...given) =>
  await (await import("../host/facts/firewalld.ts")).firewallCmd(...given);

export const readFirewall: typeof firewalld.readFirewall = async (...given) =>
  await (await import("../host/facts/firewalld.ts")).readFirewall(...given);

export const closedLinkPorts: typeof linkPorts.closedLinkPorts = async (...given) =>
  await (await import("../host/facts/closed_link_ports.ts")).closedLinkPorts(...given);

export const checkSbd: typeof sbd.checkSbd = async (...given) =>
  await (await import("./fence/sbd_check.ts")).checkSbd(...given);

export const openRootShell: typeof shells.openRootShell = async (...given) =>
  await (await import("../host/process/root_shell.ts")).openRootShell(...given);

export const scanUnits: typeof units.scanUnits = async (...given) =>
  await (await import("./checks/strays/units.ts")).scanUnits(...given);
