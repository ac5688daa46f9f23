/** Functions that few commands need. Their code is loaded at the first call. */
import type * as fenceAgents from "./fence/agents.ts";
import type * as agents from "./agent/run_agent.ts";
import type * as fences from "./fence/run_fence.ts";
import type * as sbd from "./fence/sbd_check.ts";
import type * as units from "./checks/strays/units.ts";

export const runOperation: typeof agents.runOperation = async (...given) =>
  await (await import("./agent/run_agent.ts")).runOperation(...given);

export const runInquiry: typeof agents.runInquiry = async (...given) =>
  await (await import("./agent/run_agent.ts")).runInquiry(...given);

export const runFence: typeof fences.runFence = async (...given) =>
  await (await import("./fence/run_fence.ts")).runFence(...given);

export const askFenceAgent: typeof fenceAgents.askFenceAgent = async (...given) =>
  await (await import("./fence/agents.ts")).askFenceAgent(...given);

export const checkSbd: typeof sbd.checkSbd = async (...given) =>
  await (await import("./fence/sbd_check.ts")).checkSbd(...given);

export const scanUnits: typeof units.scanUnits = async (...given) =>
  await (await import("./checks/strays/units.ts")).scanUnits(...given);
