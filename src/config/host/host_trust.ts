/**
 * Warns if non-root users can modify the programs that hb runs on this host, or read its secrets.
 */
import {
  type ClusterConfig,
  findSecretsInParams,
  formatAgentRef,
  type NodeName,
  type ResourceConfig,
} from "../../model/mod.ts";
import { agentPath } from "./agent_files.ts";
import {
  type HostFilePermissionLookup,
  type HostPrerequisiteProblem,
  hostPrerequisiteWarning,
} from "./host_safety.ts";
import { explainUntrustedPath, isReadableByOthers } from "../../files/paths/mod.ts";
import { arbiterFiles, fenceAgentNames, resolveProgramPath } from "./requirements.ts";
import type { TomlPath } from "../toml/tree.ts";

/**
 * Warns of programs and files that non-root users can modify, and of secrets that they can read.
 * @param file the path of the configuration file.
 */
export function findInsecureFilePermissions(
  config: ClusterConfig,
  node: NodeName,
  host: HostFilePermissionLookup,
  file: string,
): readonly HostPrerequisiteProblem[] {
  const { fencing: { devices, panic }, arbiter, keysFile } = config;
  const isWitness = config.nodes.some((each) => each.name === node && each.witness);
  const resources = isWitness ? [] : config.resources;
  return [
    ...warnIfModifiable([], "this file", file, host),
    ...warnIfModifiable(
      ["cluster", "keys"],
      "the directory of the keys file",
      folderOf(keysFile),
      host,
    ),
    ...checkAgents(resources, host),
    ...resources.flatMap(({ id, preflight, onDrain }, index) =>
      Object.entries({ preflight, on_drain: onDrain }).flatMap(([key, command]) =>
        command?.[0] === undefined ? [] : warnIfModifiable(
          ["resource", index, key],
          `the ${key} command of ${id}`,
          resolveProgramPath(command[0], host),
          host,
        )
      )
    ),
    ...resources.flatMap((resource, index) => trustOfCheck(resource, index, host, file)),
    ...devices.flatMap(({ name, agent, from }, index) =>
      from.includes(node)
        ? warnIfModifiable(
          ["fence", index, "agent"],
          `the agent of fence device ${name}`,
          fenceAgentNames(agent).flatMap((one) => resolveProgramPath(one, host) ?? [])[0] ?? null,
          host,
        )
        : []
    ),
    ...config.alerts.flatMap(({ name, command }, index) =>
      warnIfModifiable(["alert", index, "command"], `the command of alert ${name}`, command, host)
    ),
    ...config.notifyScripts.flatMap(({ command: [program = ""], user }, index) =>
      (user ?? "root") === "root"
        ? warnIfModifiable(
          ["notify", index, "command"],
          "a notify script",
          resolveProgramPath(program, host),
          host,
        )
        : []
    ),
    ...config.runs.flatMap(({ name, command: [program = ""], user }, index) =>
      user === "root"
        ? warnIfModifiable(
          ["run", index, "command"],
          `the command of [[run]] ${name}`,
          program,
          host,
        )
        : []
    ),
    ...openWebhooks(config, host, file),
    ...typeof panic === "string" ? [] : warnIfModifiable(
      ["fencing", "panic", 0],
      "the panic command",
      resolveProgramPath(panic[0] ?? "", host),
      host,
    ),
    ...arbiter === null
      ? []
      : arbiterFiles(arbiter).flatMap(([key, path]) =>
        warnIfModifiable(["arbiter", key], key, path, host)
      ),
    ...openSecrets(config, node, host, file),
  ];
}

/**
 * Warns of resource agents that non-root users can modify. Each agent is reported once, at the
 * first resource that uses it.
 */
function checkAgents(
  resources: readonly ResourceConfig[],
  host: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  const seen = new Set<string>();
  return resources.flatMap(({ agent }, index) => {
    const name = formatAgentRef(agent);
    if (seen.has(name)) return [];
    seen.add(name);
    return warnIfModifiable(["resource", index, "agent"], name, agentPath(agent, host), host);
  });
}

function trustOfCheck(
  { id, check }: ResourceConfig,
  index: number,
  host: HostFilePermissionLookup,
  file: string,
): readonly HostPrerequisiteProblem[] {
  if (check === undefined) return [];
  const { command = [], user = "root", http = "", headers = {} } = check;
  const path = ["resource", index, "check"];
  const program = command[0] && user === "root" ? resolveProgramPath(command[0], host) : null;
  const hasSecrets = Object.keys(headers).length > 0 ||
    findSecretsInParams({ http, words: command.join(" ") }).length > 0;
  return [
    ...warnIfModifiable([...path, "command"], `the check command of ${id}`, program, host),
    ...hasSecrets && isReadableByOthers(host.wayTo(file), host.self)
      ? [
        hostPrerequisiteWarning(
          path,
          `Non-root users can read secrets in the check of ${id}: chmod 600 ${file}`,
        ),
      ]
      : [],
  ];
}

function warnIfModifiable(
  path: TomlPath,
  what: string,
  file: string | null,
  { wayTo, self }: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  const why = file === null ? null : explainUntrustedPath(wayTo(file), self);
  return why === null
    ? []
    : [hostPrerequisiteWarning(path, `Non-root users can modify ${what}: ${why}`)];
}

const folderOf = (path: string): string => path.replace(/\/[^/]*$/, "") || "/";

/**
 * Warns if non-root users can read secret parameters in cluster.toml. It checks every resource, but
 * only the fence devices that this node may use.
 */
function openSecrets(
  { resources, fencing: { devices } }: ClusterConfig,
  node: NodeName,
  { wayTo, self }: HostFilePermissionLookup,
  file: string,
): readonly HostPrerequisiteProblem[] {
  if (!isReadableByOthers(wayTo(file), self)) return [];
  const warnOfSecret = (table: string, index: number, name: string, params: Params, hint = "") =>
    secretParams(params).slice(0, 1).map((param) =>
      hostPrerequisiteWarning(
        [table, index, "params", param],
        `Non-root users can read ${param} of ${name}: chmod 600 ${file}` +
          (/^pass(wd|word)$/.test(param) && hint !== ""
            ? `, ${hint} ${param}_script = "/PATH"`
            : ""),
      )
    );
  return [
    ...resources.flatMap(({ id, params }, index) => warnOfSecret("resource", index, id, params)),
    ...devices.flatMap(({ name, agent, from, params }, index) =>
      from.includes(node)
        ? warnOfSecret(
          "fence",
          index,
          name,
          params,
          agent.kind === "fence" ? "or supply it from a script:" : "",
        )
        : []
    ),
  ];
}

/**
 * Warns if non-root users can read a webhook URL, because anyone who knows the URL can post to it.
 */
const openWebhooks = (
  { alerts }: ClusterConfig,
  { wayTo, self }: HostFilePermissionLookup,
  file: string,
): readonly HostPrerequisiteProblem[] =>
  !isReadableByOthers(wayTo(file), self)
    ? []
    : alerts.flatMap(({ name, webhook }, index) =>
      webhook === null ? [] : [hostPrerequisiteWarning(
        ["alert", index, "webhook"],
        `Non-root users can read the webhook of ${name}: chmod 600 ${file}`,
      )]
    );

type Params = Readonly<Record<string, string>>;

const secretParams = (params: Params): readonly string[] =>
  Object.entries(params)
    .filter(([name, value]) => findSecretsInParams({ [name]: value }).length > 0)
    .map(([name]) => name);
