/**
 * Redacts the secrets in a parsed configuration. It examines the keys that the schema marks as
 * sensitive.
 */
import {
  type AgentRef,
  type ClusterConfig,
  type FenceDeviceConfig,
  formatAgentRef,
} from "../../model/mod.ts";
import type { AgentMetadataByName } from "../host/agents.ts";
import type { RedactionRule, TomlTableSchema } from "../schema/decode.ts";
import { FENCE_DEVICE_SCHEMA, FENCING_SCHEMA } from "../schema/fence_schema.ts";
import { configFieldOfTomlKey } from "../schema/model_names.ts";
import { NOTIFY_SCRIPT_SCHEMA } from "../schema/notify_schema.ts";
import {
  ALERT_SCHEMA,
  HEARTBEAT_COMPAT_SCHEMA,
  SUPERVISED_PROGRAM_SCHEMA,
} from "../schema/integration_schema.ts";
import { RESOURCE_SCHEMA } from "../schema/resource_schema.ts";
import {
  createRedactor,
  extractSecretStrings,
  secretAgentParameterNames,
  type SensitiveConfigValue,
  type SensitiveValueRewriter,
} from "./rules.ts";

/**
 * Replaces every secret with `****`. The result is for display, and must never be applied.
 *
 * @param agents the agents' meta-data, which can declare a parameter private even if its name does
 * not suggest a secret.
 */
export const redactConfig = (
  config: ClusterConfig,
  agents: AgentMetadataByName = new Map(),
): ClusterConfig =>
  rewriteSensitiveValues(config, (values, agent) => {
    const privateNames = secretAgentParameterNames(agents, agent);
    return createRedactor(extractSecretStrings(values, privateNames), privateNames);
  });

/**
 * Redacts an agent reference for the status, because the reference of a Heartbeat script includes
 * its arguments.
 */
export function redactAgentArguments(agent: AgentRef): AgentRef {
  if (agent.class !== "heartbeat") return agent;
  const value: SensitiveConfigValue = { mark: "agent", name: "agent", words: agent.args };
  return { ...agent, args: createRedactor(extractSecretStrings([value], []), [])(value) };
}

/**
 * Given the sensitive values of one configuration object, such as a resource, returns a function
 * that rewrites each value. `agent` is the name of the object's agent, or an empty string if it has
 * none.
 */
type RewriteFor = (
  values: readonly SensitiveConfigValue[],
  agent: string,
) => SensitiveValueRewriter;

/**
 * Returns a copy of the configuration in which every value that the schema marks as sensitive has
 * been rewritten.
 */
export function rewriteSensitiveValues(
  config: ClusterConfig,
  rewriteFor: RewriteFor,
): ClusterConfig {
  const rewrite = <Table extends object>(
    schema: TomlTableSchema,
    table: Table,
    agent = "",
  ): Table => {
    const values: SensitiveConfigValue[] = [];
    rewriteTable(schema, table, (value) => {
      values.push(value);
      return value.words;
    });
    return rewriteTable(schema, table, rewriteFor(values, agent));
  };
  const rewriteDevice = (device: FenceDeviceConfig): FenceDeviceConfig => {
    const { agent } = device;
    if (agent.kind !== "command") {
      return rewrite(FENCE_DEVICE_SCHEMA, device, "name" in agent ? agent.name : "");
    }
    const { command, ...rest } = rewrite(FENCE_DEVICE_SCHEMA, {
      ...device,
      command: agent.command,
    });
    return { ...rest, agent: { ...agent, command } };
  };
  const { resources, fencing, alerts, notifyScripts, runs, heartbeat } = config;
  return {
    ...config,
    resources: resources.map((each) => rewrite(RESOURCE_SCHEMA, each, formatAgentRef(each.agent))),
    fencing: { ...rewrite(FENCING_SCHEMA, fencing), devices: fencing.devices.map(rewriteDevice) },
    alerts: alerts.map((each) => rewrite(ALERT_SCHEMA, each)),
    notifyScripts: notifyScripts.map((each) => rewrite(NOTIFY_SCRIPT_SCHEMA, each)),
    runs: runs.map((each) => rewrite(SUPERVISED_PROGRAM_SCHEMA, each)),
    heartbeat: heartbeat && rewrite(HEARTBEAT_COMPAT_SCHEMA, heartbeat),
  };
}

function rewriteTable<Table extends object>(
  schema: TomlTableSchema,
  table: Table,
  rewrite: SensitiveValueRewriter,
): Table {
  const result = { ...table } as Record<string, unknown>;
  for (const [key, { mark, read: { form } }] of Object.entries(schema)) {
    if (mark === undefined && form?.keys === undefined) continue;
    const name = configFieldOfTomlKey(key);
    const value = result[name];
    if (value === undefined || value === null) continue;
    result[name] = mark === undefined
      ? rewriteTable(form?.keys ?? {}, value, rewrite)
      : rewriteValue(mark, key, value as Value, rewrite);
  }
  return result as Table;
}

type Value = string | readonly string[] | AgentRef | Readonly<Record<string, string>>;

function rewriteValue(
  mark: RedactionRule,
  name: string,
  value: Value,
  rewrite: SensitiveValueRewriter,
): unknown {
  if (typeof value === "string") return rewriteSensitiveString(mark, name, value, rewrite);
  if (Array.isArray(value)) return rewrite({ mark, name, words: value });
  if (mark === "agent" && name === "agent") {
    const agent = value as AgentRef;
    if (agent.class !== "heartbeat") return agent;
    return { ...agent, args: rewrite({ mark, name, words: agent.args }) };
  }
  return Object.fromEntries(
    Object.entries(value).map((
      [key, text],
    ) => [key, rewriteSensitiveString(mark, key, String(text), rewrite)]),
  );
}

/**
 * Rewrites one sensitive string. In an agent reference such as `script::arg1::arg2`, only the
 * arguments of the Heartbeat script are rewritten.
 */
export function rewriteSensitiveString(
  mark: RedactionRule,
  name: string,
  text: string,
  rewrite: SensitiveValueRewriter,
): string {
  if (mark !== "agent") return rewrite({ mark, name, words: [text] }).join(" ");
  const [script, ...words] = text.split("::");
  return [script, ...rewrite({ mark, name: "agent", words })].join("::");
}
