/**
 * `hb reload`: makes a service reload its own configuration through its agent, without a restart.
 */
import { preflightShellCode } from "../../daemon/mod.ts";
import { isSyntaxTest, isVirtualIp, type Millis, type ResourceConfig } from "../../model/mod.ts";
import { joinWithAnd } from "../../views/status/mod.ts";
import type { Command } from "../command.ts";
import { fetchActiveConfig } from "../config_file.ts";
import { CONTROL_SOCKET_OPTION, fetchDaemonStatus, printCommandFailure } from "../daemon_client.ts";
import { hasRejectedFiles } from "../deploy/rejection.ts";
import { watchCheck } from "../deploy/service.ts";
import { ExitCode } from "../exit_code.ts";
import { formatDurationAsMsOrSeconds } from "../format.ts";
import type { UnescapedCliIo } from "../io.ts";
import { nodesRunningResourceOperand, resolveResourceOperand } from "../target.ts";
import { describeUnverified, reloadAndVerify } from "./verified_reload.ts";

/** The old processes may still answer this long after a reload. */
const SETTLE_TIME: Millis = 500;
const TIMED_OUT = 124;

export const reloadCommand: Command = {
  name: "reload",
  operands: "RESOURCE",
  summary: "Reload a service on this node without restarting it",
  details:
    "The command fails if the health check then fails, or if nginx, httpd or HAProxy starts no\n" +
    "new workers. To reload cluster.toml instead, run: systemctl reload hb",
  examples: [
    { args: "nginx --if-running", purpose: "Reload nginx from a certificate hook on any node" },
  ],
  options: [
    { name: "if-running", help: "Succeed if the resource is stopped on this node" },
    CONTROL_SOCKET_OPTION,
  ],
  run: async (given, io) => {
    const [name = ""] = given.operands;
    const cannot = (why: string) => {
      io.printError(`Cannot reload ${name}: ${why}`);
      return ExitCode.couldNot;
    };
    const active = await fetchActiveConfig(given, io);
    if (!active.ok) return printCommandFailure(active.problem, io);
    const status = await fetchDaemonStatus(given, io);
    if (!status.ok) return printCommandFailure(status.problem, io);
    const resources = active.value?.resources ?? [];
    const resource = resources.find(({ id }) => id as string === name);
    const target = resolveResourceOperand(name, status.value);
    if (resource === undefined || target === null) {
      return cannot(
        `there is no such resource; the resources are ${
          joinWithAnd(resources.map(({ id }) => id))
        }`,
      );
    }
    if (isVirtualIp(resource.agent)) return cannot("a virtual IP does not support reload");
    const { madeBy } = status.value;
    const places = nodesRunningResourceOperand(target, status.value);
    const others = places.filter((node) => node !== madeBy);
    const isOptional = given.flags.has("if-running");
    // A service that is starting or has failed may already have read its old files.
    const mayRun = target.resources.some(({ on }) =>
      !on.some(({ node, state, busy }) => node === madeBy && state === "stopped" && busy === null)
    );
    if (isOptional && !mayRun) {
      io.print(`${name} is stopped on ${madeBy}, so it needs no reload`);
      return ExitCode.done;
    }
    if (!places.includes(madeBy)) {
      if (isOptional) {
        return cannot(`it is neither running nor stopped on ${madeBy}; see hb status`);
      }
      return cannot(
        others.length === 0
          ? "it is not running"
          : `it runs on ${joinWithAnd(others)}; run hb reload there`,
      );
    }
    const danger = await explainBadFiles(resource, io);
    if (danger !== null) return cannot(danger);
    const start = io.now();
    const reload = await reloadAndVerify(resource, madeBy, io);
    if (reload.kind === "rejected" || reload.kind === "failed") return cannot(reload.why);
    io.print(
      `${name} was reloaded on ${madeBy} after ${formatDurationAsMsOrSeconds(io.now() - start)}`,
    );
    if (reload.kind === "unverified") io.print(describeUnverified(name, reload.why));
    const service = { config: active.value!, status: status.value, resource, target };
    const check = await watchCheck(service, SETTLE_TIME, io);
    if (check?.verdict === "failed") {
      io.printError(`The health check of ${name} fails after the reload: ${check.detail}`);
      return ExitCode.couldNot;
    }
    if (others.length > 0) {
      io.print(`It runs on ${joinWithAnd(others)} too; run hb reload there`);
    }
    return ExitCode.done;
  },
};

/** certbot's hook reloads after a failed deployment, which these files may have caused. */
async function explainBadFiles(
  { id, agent, preflight }: ResourceConfig,
  io: UnescapedCliIo,
): Promise<string | null> {
  if (await hasRejectedFiles(id, io)) {
    return `a deployment has rejected its files. Correct them, and run: hb deploy ${id}`;
  }
  // A known server tests its syntax during the reload.
  if (preflight === undefined || isSyntaxTest(preflight)) return null;
  const { status } = await io.runTool(["sh", "-c", preflightShellCode(agent, preflight, null)]);
  return status === 0 || status === TIMED_OUT ? null : `its preflight fails with status ${status}`;
}
