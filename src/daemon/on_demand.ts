/** Functions that few commands need. Their code is loaded at the first call. */
import type * as fenceAgents from "./fence/agents.ts";
import type * as agents from "./agent/run_agent.ts";
import type * as fences from "./fence/run_fence.ts";
import type * as sbd from "./fence/sbd_check.ts";
import type * as units from "./checks/strays/units.ts";

export const runOperation: typeof agents.runOperation = async (...args) =>
  await (await import("./agent/run_agent.ts")).runOperation(...args);

export const runInquiry: typeof agents.runInquiry = async (...args) =>
  await (await import("./agent/run_agent.ts")).runInquiry(...args);

export const runFence: typeof fences.runFence = async (...args) =>
  await (await import("./fence/run_fence.ts")).runFence(...args);

export const queryFenceMetadata: typeof fenceAgents.queryFenceMetadata = async (...args) =>
  await (await import("./fence/agents.ts")).queryFenceMetadata(...args);

export const checkSbd: typeof sbd.checkSbd = async (...args) =>
  await (await import("./fence/sbd_check.ts")).checkSbd(...args);

export const scanUnits: typeof units.scanUnits = async (...args) =>
  await (await import("./checks/strays/units.ts")).scanUnits(...args);
