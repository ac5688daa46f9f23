/**
 * Implements crm_attribute, which reads and writes node attributes and cluster properties. Also
 * implements crm_master, crm_failcount and crm_standby, which are wrapper scripts in Pacemaker.
 */
import { equivalentConfigKeyHint } from "../../config/mod.ts";
import { getOwnProperty } from "../../base/mod.ts";
import { formatScore, INFINITY, parsesAsBooleanTrue } from "../../model/mod.ts";
import type { ResourceStatusOnNode } from "../../engine/node/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import {
  defineOptionParsingTool,
  hasToolOption,
  lastGivenOptionAmong,
  lastValueOfToolOption,
  type Options,
  parseToolOptions,
  type ToolOptionAliases,
} from "./options.ts";
import { listedProperties } from "./pacemaker_format.ts";
import { requestCibChanges } from "./request_changes.ts";
import { isCalledByAgentOrDrbdHandler } from "./shown_config.ts";
import {
  failWithNoSuchObject,
  failWithUnsupportedFeature,
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  sendToolControlRequest,
  ToolExitStatus,
  withActiveConfig,
  withClusterStatus,
} from "./tool.ts";

const COMMON: ToolOptionAliases = {
  query: "G query get-value",
  "update=": "v update attr-value",
  delete: "D delete delete-attr",
  "node=": "N node U uname",
  "lifetime=": "l lifetime",
  "id=": "i id attr-id",
  quiet: "q quiet Q",
  verbose: "V verbose",
};

const SPELLINGS: ToolOptionAliases = {
  ...COMMON,
  "name=": "n name attr-name",
  "type=": "t type",
  "set=": "s set-name",
  "default=": "d default",
  "promotion?": "p promotion",
  utilization: "z utilization",
  form: "inhibit",
};

/** The CIB section in which Pacemaker would store the attribute. Queries print it. */
type Scope = "nodes" | "status" | "crm_config";

interface Target {
  readonly scope: Scope;
  readonly utilization: boolean;
  /** The node that has the attribute. Null for the local node. */
  readonly node: string | null;
  readonly name: string;
}

export const runCrmAttribute = defineOptionParsingTool(
  SPELLINGS,
  async (options, call): Promise<ImitatedToolOutcome> => {
    const target = targetOf(options, call);
    if (typeof target === "string") {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.usage, target);
    }
    switch (lastGivenOptionAmong(options, ["update", "delete", "query"])) {
      case "update":
        return await write(target, lastValueOfToolOption(options, "update") ?? "", call);
      case "delete":
        return await write(target, null, call);
      case "query":
      case undefined:
        return await withClusterStatus(call, (document) => {
          const isSetting = target.scope === "crm_config" && !isCalledByAgentOrDrbdHandler(call) &&
            ["", "stonith-enabled"].includes(target.name);
          if (!isSetting) return query(target, document, options, call);
          return withActiveConfig(call, (config) => {
            const properties = listedProperties(config, document.snapshot);
            const snapshot = { ...document.snapshot, properties };
            return query(target, { ...document, snapshot }, options, call);
          });
        });
    }
  },
);

/** Returns the attribute that the options select, or an error message. */
function targetOf(options: Options, { environment }: ImitatedToolInvocation): Target | string {
  const promotion = promotionOf(options, environment("OCF_RESOURCE_INSTANCE"));
  if (promotion === null) {
    return "-p/--promotion must be called from an OCF resource agent or with a resource ID specified";
  }
  const name = promotion ?? lastValueOfToolOption(options, "name") ?? "";
  const node = lastValueOfToolOption(options, "node") ?? null;
  const utilization = hasToolOption(options, "utilization");
  const scope = scopeOf(options, node !== null || promotion !== undefined || utilization);
  return scope === null ? "Unknown lifetime or type" : { scope, utilization, node, name };
}

/**
 * Returns the name of the promotion score attribute that `--promotion` selects. Returns undefined
 * if the option is absent, and null if neither the option nor the environment names a resource.
 */
function promotionOf(options: Options, instance: string | undefined): string | null | undefined {
  if (!hasToolOption(options, "promotion")) return undefined;
  const resource = lastValueOfToolOption(options, "promotion") ?? instance;
  return resource ? `master-${resource}` : null;
}

/**
 * Returns the CIB section that `--lifetime` or `--type` selects, or null if the option's value is
 * unknown. Source: crm_attribute(8).
 * @param node selects the default section: true for node attributes, false for cluster properties.
 */
function scopeOf(options: Options, node: boolean): Scope | null {
  const lifetime = lastValueOfToolOption(options, "lifetime") ??
    lastValueOfToolOption(options, "type");
  switch (lifetime) {
    case undefined:
      if (hasToolOption(options, "promotion")) return "status";
      return node ? "nodes" : "crm_config";
    case "reboot":
    case "status":
      return "status";
    case "forever":
    case "nodes":
      return "nodes";
    case "crm_config":
      return "crm_config";
    default:
      return null;
  }
}

async function write(
  target: Target,
  value: string | null,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  const { scope, node, name } = target;
  if (name === "") {
    return printErrorAndReturnExitStatus(
      call,
      ToolExitStatus.usage,
      "must specify attribute name or pattern",
    );
  }
  if (scope === "crm_config") return await writeProperty(name, value, call);
  const at = node ?? call.environment("HB_NODE");
  return at === undefined
    ? await withClusterStatus(
      call,
      ({ snapshot }) => writeNodeAttribute(snapshot.node, target, value, call),
    )
    : await writeNodeAttribute(at, target, value, call);
}

/**
 * Sets or deletes a cluster property. Pacemaker's built-in options are stored in cluster.toml,
 * except `maintenance-mode`. That option and the custom properties of resource agents are stored as
 * runtime settings.
 */
async function writeProperty(
  name: string,
  value: string | null,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  if (name === "maintenance-mode") {
    return await sendToolControlRequest(call, "/control/maintenance", {
      on: parsesAsBooleanTrue(value),
      node: null,
    });
  }
  return name.includes("-") &&
      equivalentConfigKeyHint(name.replace(/^fencing-/, "stonith-")) !== null
    ? await requestCibChanges(call, `change the property ${name}`, [{
      kind: "property",
      values: new Map([[name, value]]),
    }])
    : await sendToolControlRequest(call, "/control/property", { name, value, ...origin(call) });
}

/** hb has no standby that a reboot ends. A refusal would abort a shutdown script. */
export function warnOfLastingStandby(node: string | undefined, call: ImitatedToolInvocation): void {
  call.printError(
    `${call.name}: warning: --lifetime reboot is not supported, so ${node ?? "this node"} ` +
      "stays in standby after a reboot. To end the standby, run: " +
      `crm_standby${node === undefined ? "" : ` -N ${node}`} -D`,
  );
}

function writeStandby(
  node: string,
  on: boolean,
  untilReboot: boolean,
  call: ImitatedToolInvocation,
): Promise<number> {
  if (on && untilReboot) warnOfLastingStandby(node, call);
  return sendToolControlRequest(call, `/control/${on ? "standby" : "online"}`, { node });
}

/**
 * Writes a node attribute. Standby and maintenance are node attributes in Pacemaker, but separate
 * runtime settings in hb.
 */
async function writeNodeAttribute(
  node: string,
  { scope, utilization, name }: Target,
  value: string | null,
  call: ImitatedToolInvocation,
): Promise<number> {
  const on = parsesAsBooleanTrue(value);
  if (name === "standby") return await writeStandby(node, on, scope === "status", call);
  if (name === "maintenance") {
    return scope === "status"
      ? failWithUnsupportedFeature(call, "maintenance until a reboot", "--lifetime forever")
      : await sendToolControlRequest(call, "/control/maintenance", { on, node });
  }
  const kept = utilization ? "utilization" : scope === "status" ? "reboot" : "forever";
  return await sendToolControlRequest(call, "/control/attribute", {
    node,
    name,
    value,
    scope: kept,
    ...kept === "reboot" ? {} : origin(call),
  });
}

/**
 * Returns `{ fromAgent: true }` if a resource agent called the tool, and `{}` if not. The daemon
 * needs this field because it lets agents store permanent attributes and properties even without
 * quorum.
 */
const origin = (call: ImitatedToolInvocation): { readonly fromAgent?: true } =>
  call.environment("OCF_RESOURCE_INSTANCE") === undefined ? {} : { fromAgent: true };

function query(
  target: Target,
  document: StatusDocument,
  options: Options,
  call: ImitatedToolInvocation,
): number {
  const { scope, node, name } = target;
  const fallback = lastValueOfToolOption(options, "default");
  const values = valuesOf(target, document);
  if (values === null && fallback === undefined) {
    call.printError(`${call.name}: Could not map name=${node} to a UUID`);
    return failWithNoSuchObject(call);
  }
  const names = name === "" ? Object.keys(values ?? {}) : [name];
  const found = names.flatMap((each) => {
    const value = getOwnProperty(values ?? {}, each) ?? fallback;
    return value === undefined ? [] : [[each, value] as const];
  });
  for (const [each, value] of found) {
    call.print(
      hasToolOption(options, "quiet") ? value : `scope=${scope}  name=${each} value=${value}`,
    );
  }
  return found.length === 0 ? failWithNoSuchObject(call) : ToolExitStatus.ok;
}

/**
 * Returns the attributes or cluster properties in the target's scope, or null if the target's node
 * does not exist.
 */
function valuesOf(
  { scope, utilization, node, name: attribute }: Target,
  { snapshot }: StatusDocument,
): Readonly<Record<string, string>> | null {
  if (scope === "crm_config") return snapshot.properties;
  const name = node ?? snapshot.node;
  const found = snapshot.nodes.find((each) => (each.name as string) === name);
  if (found === undefined) return null;
  const { attributes, standby, maintenance } = found;
  if (attribute === "standby") return { standby: standby ? "on" : "off" };
  if (attribute === "maintenance") return { maintenance: String(maintenance) };
  if (utilization) return attributes.utilization;
  return scope === "status" ? attributes.transient : attributes.permanent;
}

const RESOURCE_SPELLINGS: ToolOptionAliases = { ...COMMON, "resource=": "r resource resource-id" };

/**
 * Implements crm_master, which reads or writes a promotion score. By default the score survives a
 * reboot, whereas one set with `crm_attribute --promotion` does not.
 */
export async function runCrmMaster(call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> {
  const read = parseToolOptions(call.args, RESOURCE_SPELLINGS);
  if (!read.ok) return printErrorAndReturnExitStatus(call, ToolExitStatus.error, read.problem);
  const resource = lastValueOfToolOption(read.value, "resource") ??
    call.environment("OCF_RESOURCE_INSTANCE");
  if (!resource) {
    return printErrorAndReturnExitStatus(call, ToolExitStatus.error, "No resource specified");
  }
  return await runCrmAttribute({
    ...call,
    args: ["-n", `master-${resource}`, "--lifetime", "forever", ...forwardedOptions(read.value)],
  });
}

export const runCrmStandby = defineOptionParsingTool(
  RESOURCE_SPELLINGS,
  async (options, call): Promise<number> => {
    const command = lastGivenOptionAmong(options, ["query", "update", "delete"]) ?? "query";
    return await withClusterStatus(call, async ({ snapshot }) => {
      const node = lastValueOfToolOption(options, "node") ?? snapshot.node;
      const seen = snapshot.nodes.find(({ name }) => (name as string) === node);
      if (seen === undefined) {
        return printErrorAndReturnExitStatus(call, ToolExitStatus.noSuch, `Unknown node ${node}`);
      }
      if (command !== "query") {
        const on = command === "update" &&
          parsesAsBooleanTrue(lastValueOfToolOption(options, "update"));
        return await writeStandby(node, on, scopeOf(options, true) === "status", call);
      }
      const value = seen.standby ? "on" : "off";
      call.print(
        hasToolOption(options, "quiet") ? value : `scope=nodes  name=standby value=${value}`,
      );
      return ToolExitStatus.ok;
    });
  },
  ToolExitStatus.error,
);

const FAILCOUNT_SPELLINGS: ToolOptionAliases = {
  ...RESOURCE_SPELLINGS,
  "operation=": "n operation",
  "interval=": "I interval",
};

export const runCrmFailcount = defineOptionParsingTool(
  FAILCOUNT_SPELLINGS,
  async (options, call): Promise<number> => {
    const resource = lastValueOfToolOption(options, "resource");
    if (resource === undefined) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.usage,
        "No resource name specified",
      );
    }
    const node = lastValueOfToolOption(options, "node");
    if (isClearRequest(options, call)) {
      return await withClusterStatus(
        call,
        ({ snapshot }) =>
          sendToolControlRequest(call, "/control/cleanup", {
            resource,
            node: node ?? snapshot.node,
          }),
      );
    }
    return await withClusterStatus(call, (document) => {
      const count = countFailures(resource, node, options, document);
      const operation = lastValueOfToolOption(options, "operation");
      const suffix = operation === undefined ? "" : `#${operation}_${intervalOf(options)}`;
      const name = `fail-count-${resource}${suffix}`;
      call.print(
        hasToolOption(options, "quiet") ? count : `scope=status  name=${name} value=${count}`,
      );
      return ToolExitStatus.ok;
    });
  },
);

/**
 * Whether crm_failcount must clear the failures. As in Pacemaker, `-v 0` is an old spelling of
 * `--delete`, and any other value is ignored with a warning.
 */
function isClearRequest(options: Options, call: ImitatedToolInvocation): boolean {
  const value = lastValueOfToolOption(options, "update");
  if (value !== undefined && value !== "0") {
    call.printError("warning: ignoring deprecated option '-v' with nonzero value");
  }
  const commands = value === "0" ? ["query", "delete", "update"] : ["query", "delete"];
  return (lastGivenOptionAmong(options, commands) ?? "query") !== "query";
}

function countFailures(
  resource: string,
  node: string | undefined,
  options: Options,
  { snapshot }: StatusDocument,
): string {
  const on = node ?? snapshot.node;
  const here: ResourceStatusOnNode | undefined = snapshot.units.flatMap(({ resources }) =>
    resources
  )
    .find(({ id }) => (id as string) === resource)?.on
    .find((place) => (place.node as string) === on);
  const operation = lastValueOfToolOption(options, "operation");
  const counted =
    here?.failures.filter(({ action, interval }) =>
      operation === undefined || (action === operation && interval === intervalOf(options))
    ) ?? [];
  return formatScore(Math.min(INFINITY, counted.reduce((sum, { count }) => sum + count, 0)));
}

/**
 * Parses `--interval` to milliseconds: `10s`, `10000ms`, `1min` or `1h`. A bare number means
 * seconds.
 */
function intervalOf(options: Options): number {
  const [, number, unit = "s"] = /^\s*(\d+)\s*(ms|msec|s|sec|m|min|h|hr)?\s*$/
    .exec(lastValueOfToolOption(options, "interval") ?? "0") ?? [];
  const factor = unit.startsWith("ms") ? 1 : unit.startsWith("m") ? 60_000 : 1000;
  return Number(number ?? 0) * (unit.startsWith("h") ? 3_600_000 : factor);
}

/** Returns the options to pass on to `crm_attribute`: all except `--resource`. */
const forwardedOptions = ({ given }: Options): readonly string[] =>
  given.flatMap(([meaning, value]) => {
    if (meaning === "resource") return [];
    return value === null ? [`--${meaning}`] : [`--${meaning}`, value];
  });
