/**
 * Lets each OCF agent validate its parameters on a node before hb first starts there.
 *
 * A rejection is only a warning, because the resource may need a disk that is not mounted yet.
 * This does not call `hb agent validate`, whose arguments would show passwords in the process list.
 */
import { quoteShellArgument, shellCommand } from "../../base/mod.ts";
import {
  type AgentExecutionEnvironment,
  agentQueryInvocationOf,
  cloneMetaVariables,
  interpretAgentOutcome,
  isCheckAgent,
  OCF,
  resourceInstancesOf,
} from "../../engine/executor/mod.ts";
import {
  type ClusterConfig,
  findSecretsInParams,
  formatAgentRef,
  isPgsql,
  redactSecretsInText,
  type ResourceConfig,
} from "../../model/mod.ts";
import { pgsqlConfigOf, withHostChecks } from "../check/agent.ts";
import type { CliIo } from "../io.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import type { ProcedureStep } from "../ssh/procedure.ts";

const TIMEOUT_SECONDS = 20;
/** The exit statuses of timeout(1), after SIGTERM and after SIGKILL. */
const TIMED_OUT: readonly number[] = [124, 137];
/** Its validation runs `nginx -t` as root, without the confinement of a preflight. */
const NGINX_AGENT = "ocf:heartbeat:nginx";

export function planAgentValidation(
  host: RootShellHost,
  config: ClusterConfig,
  io: Pick<CliIo, "agentHost" | "printError">,
): readonly ProcedureStep[] {
  const resources = resourcesToValidate(config);
  if (resources.length === 0) return [];
  const environment = { ...io.agentHost(host.name), cluster: config.name };
  const run = async (): Promise<void> => {
    for (const resource of resources) {
      const reason = await whyRejected(host, resource, environment);
      if (reason === null) continue;
      io.printError(
        `Warning: agent validation failed: ${resource.id} (${formatAgentRef(resource.agent)}) on ` +
          `${host.name}: ${reason.replace(/\.$/, "")}. It may fail to start there. Correct its ` +
          "parameters or the host, unless it only lacks a disk or address that hb will provide",
      );
    }
  };
  return [{ where: host.name, what: "let the OCF agents validate their parameters", run }];
}

/** Adds the clone's variables, without which the agent of a replica rejects valid parameters. */
function resourcesToValidate(config: ClusterConfig): readonly ResourceConfig[] {
  return resourceInstancesOf(config)
    .filter(([{ agent }]) => agent.class === "ocf" && !isCheckAgent(agent))
    .filter(([{ agent }]) => formatAgentRef(agent) !== NGINX_AGENT)
    .map(([resource, clone]) => {
      const meta = Object.entries(clone === null ? {} : cloneMetaVariables(resource.id, clone))
        .map(([name, value]) => [`CRM_meta_${name}`, value]);
      const params = { ...resource.params, ...Object.fromEntries(meta) };
      return withHostChecks({ ...resource, params });
    });
}

async function whyRejected(
  host: RootShellHost,
  resource: ResourceConfig,
  environment: AgentExecutionEnvironment,
): Promise<string | null> {
  const invocation = agentQueryInvocationOf(resource, "validate-all", environment);
  if (invocation === null) return null;
  const { programs: [agent = ""], args, env } = invocation;
  // A shell cannot export a name with a hyphen, so env(1) sets those.
  const { exported = [], others = [] } = Object.groupBy(
    Object.entries(env).map(([name, value]) => `${name}=${value}`),
    (variable) => /^\w+=/.test(variable) ? "exported" : "others",
  );
  const command = shellCommand(["env", ...others, agent, ...args]);
  const script = [
    "cd /; umask 022",
    ...exported.map((variable) => `export ${quoteShellArgument(variable)}`),
    isPgsql(resource.agent) ? useCopyOfPgsqlConfig(resource) : "",
    `timeout -k 5 ${TIMEOUT_SECONDS} ${command} </dev/null 2>&1`,
  ].join("\n");
  const { status, stdout, stderr } = await host.shell.run("env -i /bin/sh -es", `{ ${script}\n}`);
  if (status === OCF.success || status === OCF.unimplemented) return null;
  if (TIMED_OUT.includes(status)) return `the agent did not finish within ${TIMEOUT_SECONDS}s`;
  const output = redactSecretsInText(stdout + stderr, findSecretsInParams(resource.params));
  const outcome = { kind: "exited", status, output, notes: [] } as const;
  const { reason, text } = interpretAgentOutcome(resource.agent, "start", outcome);
  return reason || text;
}

function useCopyOfPgsqlConfig(resource: ResourceConfig): string {
  const file = pgsqlConfigOf(resource);
  return sh`if [ -f ${file} ]; then
  copy=$(mktemp); trap 'rm -f "$copy"' EXIT
  cat ${file} >"$copy"; export OCF_RESKEY_config="$copy"
fi`;
}
