/**
 * Calls a STONITH plugin of cluster-glue, as Heartbeat did.
 *
 * An `external/` plugin is a program that takes its parameters from the environment, where other
 * users cannot read them. All other plugins are libraries, which cluster-glue's `stonith` command
 * loads; -E makes it read the environment too. Sources: README.external and external.c of
 * cluster-glue 1.0.12, and Pacemaker's fence_legacy.
 */
import type { FenceAgentOperation } from "../../engine/fencing/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  fenceAgentEnv,
  type FenceAgentInvocation,
  type FenceAgentPathsAndNames,
  fencePlugOf,
  fenceProgramPaths,
} from "./call.ts";

const EXTERNAL = "external/";

/**
 * Builds the command line and environment for a STONITH plugin. Returns an error message if the
 * plugin cannot perform the action.
 */
export function buildStonithPluginCall(
  name: string,
  operation: FenceAgentOperation,
  host: FenceAgentPathsAndNames,
): Result<FenceAgentInvocation, string> {
  const { action, device } = operation;
  // A STONITH plugin's `status` command reports on the fence device, not on a node's power state.
  if (action === "status") {
    return refuse("a STONITH plugin cannot report a node's power state; set verify = false");
  }
  const common = fenceAgentEnv(host);
  const env = {
    // The external/sbd plugin fails if it cannot read Pacemaker's stonith-timeout. `timeout_bypass`
    // disables that check, and sbd_check.ts checks hb's fencing timeout instead.
    ...name === "external/sbd" && { timeout_bypass: "yes" },
    ...device.params,
    ...LOGGING,
    ...common,
    PATH: `${host.pluginScripts}:${common["PATH"]}`,
  };
  const call = name.startsWith(EXTERNAL)
    ? {
      programs: pluginPaths(name.slice(EXTERNAL.length), host),
      args: action === "monitor" ? ["status"] : [VERB[action], fencePlugOf(operation)],
    }
    : {
      programs: fenceProgramPaths("stonith", host),
      args: [
        ...["-t", name, "-E"],
        ...action === "monitor" ? ["-S"] : ["-T", VERB[action], fencePlugOf(operation)],
      ],
    };
  return ok({ ...call, env });
}

const VERB = { off: "off", reboot: "reset", on: "on" } as const;

/**
 * Makes ha_log.sh, which STONITH plugins use for logging, print each message once to standard
 * error.
 */
const LOGGING = {
  HA_LOGD: "no",
  HA_LOGFACILITY: "none",
  HA_LOGFILE: "/dev/stderr",
  HA_LOGTAG: "",
  HA_DATEFMT: "",
  HA_debug: "0",
};

function pluginPaths(
  name: string,
  { plugins }: FenceAgentPathsAndNames,
): readonly [string, ...string[]] {
  const [first = name, ...others] = plugins.map((directory) => `${directory}/${name}`);
  return [first, ...others];
}
