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
import type { AgentDescriptions } from "../host/agents.ts";
import type { Sensitivity, TableSchema } from "../schema/decode.ts";
import { FENCE, FENCING } from "../schema/fence_schema.ts";
import { modelName } from "../schema/model_names.ts";
import { NOTIFY } from "../schema/notify_schema.ts";
import { ALERT, COMPAT, RUN } from "../schema/integration_schema.ts";
import { RESOURCE } from "../schema/resource_schema.ts";
import {
  type MarkedValue,
  type MarkedValueRewriter,
  privateParams,
  redactor,
  secretsIn,
} from "./rules.ts";

/**
 * Replaces every secret with `****`. The result is for display, and must never be applied.
 *
 * @param agents the agents' meta-data, which can declare a parameter private even if its name does
 * not suggest a secret.
 */
export const redactConfig = (
  config: ClusterConfig,
  agents: AgentDescriptions = new Map(),
): ClusterConfig =>
  rewriteMarked(config, (values, agent) => {
    const privateNames = privateParams(agents, agent);
    return redactor(secretsIn(values, privateNames), privateNames);
  });

/**
 * Redacts an agent reference for the status, because the reference of a Heartbeat script includes
 * its arguments.
 */
export function redactAgent(agent: AgentRef): AgentRef {
  if (agent.class !== "heartbeat") return agent;
  const value: MarkedValue = { mark: "agent", name: "agent", words: agent.args };
  return { ...agent, args: redactor(secretsIn([value], []), [])(value) };
}

/**
 * Returns the function that rewrites the sensitive values of one object, such as a resource.
 * `agent` is the name of the object's agent, or empty if it has none.
 */
type RewriteFor = (values: readonly MarkedValue[], agent: string) => MarkedValueRewriter;

/**
 * Returns a copy of the configuration in which every value that the schema marks as sensitive has
 * been rewritten.
 */
export function rewriteMarked(config: ClusterConfig, rewriteFor: RewriteFor): ClusterConfig {
  const rewrite = <Table extends object>(schema: TableSchema, table: Table, agent = ""): Table => {
    const values: MarkedValue[] = [];
    rewriteTable(schema, table, (value) => {
      values.push(value);
      return value.words;
    });
    return rewriteTable(schema, table, rewriteFor(values, agent));
  };
  const rewriteDevice = (device: FenceDeviceConfig): FenceDeviceConfig => {
    const { agent } = device;
    if (agent.kind !== "command") return rewrite(FENCE, device, "name" in agent ? agent.name : "");
    const { command, ...rest } = rewrite(FENCE, { ...device, command: agent.command });
    return { ...rest, agent: { ...agent, command } };
  };
  const { resources, fencing, alerts, notifyScripts, runs, heartbeat } = config;
  return {
    ...config,
    resources: resources.map((each) => rewrite(RESOURCE, each, formatAgentRef(each.agent))),
    fencing: { ...rewrite(FENCING, fencing), devices: fencing.devices.map(rewriteDevice) },
    alerts: alerts.map((each) => rewrite(ALERT, each)),
    notifyScripts: notifyScripts.map((each) => rewrite(NOTIFY, each)),
    runs: runs.map((each) => rewrite(RUN, each)),
    heartbeat: heartbeat && rewrite(COMPAT, heartbeat),
  };
}

function rewriteTable<Table extends object>(
  schema: TableSchema,
  table: Table,
  rewrite: MarkedValueRewriter,
): Table {
  const result = { ...table } as Record<string, unknown>;
  for (const [key, { mark, read: { form } }] of Object.entries(schema)) {
    if (mark === undefined && form?.keys === undefined) continue;
    const name = modelName(key);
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
  mark: Sensitivity,
  name: string,
  value: Value,
  rewrite: MarkedValueRewriter,
): unknown {
  if (typeof value === "string") return rewriteString(mark, name, value, rewrite);
  if (Array.isArray(value)) return rewrite({ mark, name, words: value });
  if (mark === "agent" && name === "agent") {
    const agent = value as AgentRef;
    if (agent.class !== "heartbeat") return agent;
    return { ...agent, args: rewrite({ mark, name, words: agent.args }) };
  }
  return Object.fromEntries(
    Object.entries(value).map((
      [key, text],
    ) => [key, rewriteString(mark, key, String(text), rewrite)]),
  );
}

/**
 * Rewrites one sensitive string. If it is an agent reference, only the Heartbeat script's arguments
 * are rewritten, which follow the script name and are separated by `::`.
 */
export function rewriteString(
  mark: Sensitivity,
  name: string,
  text: string,
  rewrite: MarkedValueRewriter,
): string {
  if (mark !== "agent") return rewrite({ mark, name, words: [text] }).join(" ");
  const [script, ...words] = text.split("::");
  return [script, ...rewrite({ mark, name: "agent", words })].join("::");
}
