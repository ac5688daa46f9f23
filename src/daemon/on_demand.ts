/** Functions that few commands need. Their code is loaded at the first call. */
import type * as fenceAgents from "./fence/agents.ts";
import type * as agents from "./agent/run_agent.ts";
import type * as fences from "./fence/run_fence.ts";
import type * as sbd from "./fence/sbd_check.ts";
import type * as files from "./checks/observe/files.ts";
import type * as disks from "./checks/disks/users/child.ts";
import type * as scan from "./checks/scan/scan.ts";
import type * as output from "./checks/readiness/server_output.ts";
import type * as checks from "./checks/probe/local_check.ts";
import type * as sites from "./checks/probe/request_site.ts";
import type * as login from "./databases/pgsql/pgsql_login.ts";
import type * as trial from "./link/trial.ts";
import type * as units from "./checks/strays/units.ts";

export const runAgentOperationLazily: typeof agents.runAgentOperation = async (
  operation,
  ...args
) => {
  (await import("./agent/start_guard/permit.ts")).setPermitFor(
    operation.resource,
    operation.action,
  );
  return await (await import("./agent/run_agent.ts")).runAgentOperation(operation, ...args);
};

export const runAgentMetadataOrValidationLazily: typeof agents.runAgentMetadataOrValidation =
  async (...args) =>
    await (await import("./agent/run_agent.ts")).runAgentMetadataOrValidation(...args);

export const runFenceOperationLazily: typeof fences.runFenceOperation = async (...args) =>
  await (await import("./fence/run_fence.ts")).runFenceOperation(...args);

export const queryFenceAgentMetadataLazily: typeof fenceAgents.queryFenceMetadata = async (
  ...args
) => await (await import("./fence/agents.ts")).queryFenceMetadata(...args);

export const clusterMountsLazily: typeof files.clusterMounts = async (...args) =>
  await (await import("./checks/observe/files.ts")).clusterMounts(...args);

export const runFileScanLazily: typeof scan.runFileScan = async () =>
  await (await import("./checks/scan/scan.ts")).runFileScan();

export const serveDiskRequestLazily: typeof disks.serveDiskRequest = async (...args) =>
  await (await import("./checks/disks/users/child.ts")).serveDiskRequest(...args);

export const redactServerOutputLazily: typeof output.redactServerOutput = async (...args) =>
  await (await import("./checks/readiness/server_output.ts")).redactServerOutput(...args);

export const tryLinksLazily: typeof trial.tryLinks = async (...args) =>
  await (await import("./link/trial.ts")).tryLinks(...args);

export const checkSbdLazily: typeof sbd.checkSbd = async (...args) =>
  await (await import("./fence/sbd_check.ts")).checkSbd(...args);

export const findActiveOrEnabledUnitsLazily: typeof units.findActiveOrEnabledSystemdUnits = async (
  ...args
) => await (await import("./checks/strays/units.ts")).findActiveOrEnabledSystemdUnits(...args);

export const runLocalHealthCheckLazily: typeof checks.runLocalHealthCheck = async (...args) =>
  await (await import("./checks/probe/local_check.ts")).runLocalHealthCheck(...args);

export const runPgsqlLoginLazily: typeof login.runPgsqlLogin = async (...args) =>
  await (await import("./databases/pgsql/pgsql_login.ts")).runPgsqlLogin(...args);

export const isVirtualMachineLazily = async (): Promise<boolean> =>
  await (await import("./fence/virtual_machine.ts")).isVirtualMachine();

export const requestSiteLazily: typeof sites.requestSite = async (...args) =>
  await (await import("./checks/probe/request_site.ts")).requestSite(...args);
