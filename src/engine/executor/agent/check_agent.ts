/**
 * Handles the parameters of the built-in agent `ocf:hb:check`. That agent runs a health check and
 * stores the result in a node attribute, which location rules can test. A failed check does not
 * count as a resource failure.
 */
import {
  type AgentRef,
  asMariadbKind,
  CLIENT_TIMERS,
  isBuiltIn,
  type Millis,
  type ResourceConfig,
  writableCheckOf,
} from "../../../model/mod.ts";
import { resourceIdWithoutInstanceNumber } from "../clone_traits.ts";
import type { ResourceAgentOperation } from "../operation.ts";

type Params = ResourceConfig["params"];

export const isCheckAgent = (agent: AgentRef): boolean => agent.class === "ocf" && isBuiltIn(agent);

export const nodeAttributeForCheckResult = ({ id, params }: ResourceConfig): string =>
  params["name"] || resourceIdWithoutInstanceNumber(id);

/**
 * Returns the `weight` parameter of an `ocf:hb:check` resource that reads a number from a file.
 * Returns 0 if it runs a command instead. If the weight is not 0, the resulting node attribute is a
 * score rather than 1 (passed) or 0 (failed).
 */
export const fileCheckWeightOf = (params: Params): number =>
  params["file"] ? Number(params["weight"] ?? 0) : 0;

/** Supplies the command and the timers of a check with `database`, unless it has its own. */
export function withDatabaseDefaults(resource: ResourceConfig): ResourceConfig {
  const kind = asMariadbKind(resource.params["database"]);
  if (kind === undefined) return resource;
  const { timeout, fall } = CLIENT_TIMERS;
  const defaults = {
    command: writableCheckOf(kind),
    timeout: `${timeout / 1000}`,
    fall: `${fall}`,
  };
  return { ...resource, params: { ...defaults, ...resource.params } };
}

/** Returns the error in the parameters of `ocf:hb:check`, or null if they are valid. */
export function explainInvalidCheckAgentParams(params: Params): string | null {
  if (params["database"] && !asMariadbKind(params["database"])) {
    return `database must be mariadb or mysql, not ${params["database"]}`;
  }
  if (!params["command"] && !params["database"] && !params["file"]) return "command is missing";
  if ((params["command"] || params["database"]) && params["file"]) {
    return "specify either command or file, not both";
  }
  for (const [names, pattern, requirement] of FORMATS) {
    const wrong = names.map((name) => params[name]).find((text) => text && !pattern.test(text));
    if (wrong !== undefined) return `${requirement}, not ${wrong}`;
  }
  return null;
}

const FORMATS: readonly (readonly [readonly string[], RegExp, string])[] = [
  [["fall", "rise", "timeout"], /^0*[1-9]\d*$/, "fall, rise and timeout must be positive integers"],
  [["weight", "init_file"], /^[+-]?\d{1,10}$/, "weight and init_file must be integers"],
  [
    ["init_fail", "overwrite", "warn"],
    /^(true|false)$/,
    "init_fail, overwrite and warn must be true or false",
  ],
  [["if_insecure"], /^(pass|fail)$/, "if_insecure must be pass or fail"],
];

/**
 * Returns the timeout for the command that `ocf:hb:check` runs. The command should time out before
 * the agent's operation does, because an operation timeout would fail the resource.
 */
export function commandTimeoutOfCheckAgent(
  { resource: { params }, interval, timeout }: ResourceAgentOperation,
): Millis {
  const wanted = params["timeout"] ? Number(params["timeout"]) * 1000 : interval;
  const maxTimeout = Math.max(1000, timeout - 1000);
  return wanted < 1000 ? maxTimeout : Math.min(wanted, maxTimeout);
}

export const CHECK_AGENT_METADATA_XML = `<?xml version="1.0"?>
<resource-agent name="check" version="1.0">
<version>1.1</version>
<longdesc lang="en">
Runs a command periodically and stores the result in a node attribute: 1 if the command exits with
status 0, otherwise 0. Clone the resource and test the attribute in a location rule.
</longdesc>
<shortdesc lang="en">Stores a health check's result in a node attribute</shortdesc>
<parameters>
<parameter name="command">
<longdesc lang="en">The command to run with /bin/sh. Exit status 0 means success. Specify either command or file.</longdesc>
<shortdesc lang="en">Command</shortdesc>
<content type="string"/>
</parameter>
<parameter name="database">
<longdesc lang="en">mariadb or mysql: the default command then passes if the local server is writable. A group's replicated key sets this.</longdesc>
<shortdesc lang="en">Replicated database</shortdesc>
<content type="string"/>
</parameter>
<parameter name="name">
<longdesc lang="en">The name of the node attribute. Default: the resource name.</longdesc>
<shortdesc lang="en">Attribute</shortdesc>
<content type="string"/>
</parameter>
<parameter name="fall">
<longdesc lang="en">The number of consecutive failures that sets the attribute to 0.</longdesc>
<shortdesc lang="en">Failures</shortdesc>
<content type="integer" default="1"/>
</parameter>
<parameter name="rise">
<longdesc lang="en">The number of consecutive successes that sets the attribute back to 1.</longdesc>
<shortdesc lang="en">Successes</shortdesc>
<content type="integer" default="1"/>
</parameter>
<parameter name="timeout">
<longdesc lang="en">The command's timeout in seconds. Default: the monitor interval.</longdesc>
<shortdesc lang="en">Seconds</shortdesc>
<content type="integer"/>
</parameter>
<parameter name="user">
<longdesc lang="en">The user that runs the command. Default: root.</longdesc>
<shortdesc lang="en">User</shortdesc>
<content type="string"/>
</parameter>
<parameter name="default_user">
<longdesc lang="en">If user is not set and this user exists on the node, it runs the command.</longdesc>
<shortdesc lang="en">User, if it exists</shortdesc>
<content type="string"/>
</parameter>
<parameter name="if_insecure">
<longdesc lang="en">pass or fail: root does not run the command if another user can modify its first word's program. The check then has this result, and hb warns.</longdesc>
<shortdesc lang="en">Result of an insecure script</shortdesc>
<content type="string"/>
</parameter>
<parameter name="init_fail">
<longdesc lang="en">If true, the check starts as failed and needs rise successes.</longdesc>
<shortdesc lang="en">Start as failed</shortdesc>
<content type="boolean" default="false"/>
</parameter>
<parameter name="warn">
<longdesc lang="en">If false, a failure is expected and causes no warning.</longdesc>
<shortdesc lang="en">Warn of failures</shortdesc>
<content type="boolean" default="true"/>
</parameter>
<parameter name="file">
<longdesc lang="en">A file that contains a number. The check passes if it is 0 or the file is missing.</longdesc>
<shortdesc lang="en">Tracked file</shortdesc>
<content type="string"/>
</parameter>
<parameter name="weight">
<longdesc lang="en">With file: the attribute is the score 10 * number * weight. The check fails below -2530.</longdesc>
<shortdesc lang="en">Weight</shortdesc>
<content type="integer" default="0"/>
</parameter>
<parameter name="init_file">
<longdesc lang="en">With file: the number to write at the start if the file is missing.</longdesc>
<shortdesc lang="en">Initial number</shortdesc>
<content type="integer"/>
</parameter>
<parameter name="overwrite">
<longdesc lang="en">If true, init_file also replaces an existing file.</longdesc>
<shortdesc lang="en">Overwrite the file</shortdesc>
<content type="boolean" default="false"/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="20s"/>
<action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/>
<action name="validate-all" timeout="20s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
`;
