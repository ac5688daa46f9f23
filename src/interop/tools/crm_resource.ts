/**
 * crm_resource: locates, moves, bans and cleans up resources, and reads and writes their
 * attributes.
 */
import { own, printableData } from "../../base/mod.ts";
import { type ClusterConfig, isVirtualIp, stripNumber } from "../../model/mod.ts";
import type { ResourceView, UnitView } from "../../engine/node/mod.ts";
import {
  activePlaces,
  forceField,
  partlyActiveOn,
  resourceNames,
  type StatusDocument,
} from "../../views/status/mod.ts";
import { banResource, clearResource } from "./ban.ts";
import { resourceElement } from "./cib_writer/resources.ts";
import { resourceInventory } from "./mon/text.ts";
import { monView } from "./mon/view.ts";
import { operationLines } from "./operation_lines.ts";
import { has, lastOf, type Options, type Spellings, valueOf, withOptions } from "./options.ts";
import { amounts, capital, metaOfResource, metaPairs } from "./pacemaker_terms.ts";
import { requestChanges } from "./request_changes.ts";
import { shownConfig } from "./shown_config.ts";
import {
  type Call,
  change,
  Exit,
  fail,
  lacks,
  type Outcome,
  withConfig,
  withStatus,
} from "./tool.ts";
import { printXml } from "./xml.ts";

const SPELLINGS: Spellings = {
  "resource=": "r resource",
  "node=": "N node H",
  locate: "W locate",
  "list raw": "l list-raw",
  "get=": "g get-parameter",
  meta: "m meta",
  utilization: "z utilization",
  cleanup: "C cleanup R refresh P reprobe",
  "operation=": "n operation",
  "interval=": "I interval",
  move: "M move",
  xml: "q query-xml w query-xml-raw",
  secrets: "show-secrets",
  quiet: "Q quiet",
  force: "f force",
  verbose: "V verbose",
  "set=": "p set-parameter",
  "unset=": "d delete-parameter",
  "value=": "v parameter-value",
  ban: "B ban",
  clear: "U clear",
  expired: "e expired",
  promoted: "promoted master",
  "lifetime=": "u lifetime",
  list: "L list",
  operations: "O list-operations",
  "all operations": "o list-all-operations",
  why: "Y why",
  restart: "restart",
  "timeout=": "T timeout",
  "--wait": "wait",
  "--constraints": "a constraints A stack",
  "--fail": "F fail",
  "--delete": "D delete",
  "--force-…": "force-start force-stop force-promote force-demote",
  "--force-…?": "force-check validate",
  "--list-agents": "list-standards list-ocf-providers",
  "--list-agents?": "list-agents",
  "--list-agents=": "show-metadata",
};

/** The alternative to suggest for each command that hb does not support. */
const INSTEAD: Readonly<Record<string, string>> = {
  "--wait": "hb move, hb start, hb stop or hb restart, which wait for completion",
  "--constraints": "hb explain, which lists each constraint with its score",
  "--fail": "hb simulate --fail, or hb restart",
  "--delete": "crm configure delete, or hb resource remove",
  "--force-…": "hb agent test, or run hb unmanage and then call the agent manually",
  "--list-agents": "ls /usr/lib/ocf/resource.d/*, and the agents' own meta-data",
};

const COMMANDS = [
  "locate",
  "list raw",
  "list",
  "operations",
  "all operations",
  "why",
  "xml",
  "get",
  "set",
  "unset",
  "cleanup",
  "move",
  "ban",
  "clear",
  "restart",
] as const;

export const crmResource = withOptions(SPELLINGS, async (options, call): Promise<Outcome> => {
  const missing = lastOf(options, Object.keys(INSTEAD));
  if (missing !== undefined) {
    return lacks(call, `crm_resource ${missing}`, own(INSTEAD, missing) ?? "hb help");
  }
  const resource = valueOf(options, "resource") ?? null;
  const node = valueOf(options, "node") ?? null;
  const command = lastOf(options, COMMANDS);
  switch (command) {
    case "set":
    case "unset":
      return await set(resource ?? "", command, options, call);
    case "cleanup":
      return await change(call, "/control/cleanup", { resource, node });
    case "move":
      if (has(options, "lifetime")) {
        return lacks(call, "a lifetime for a move", "hb move, which leaves no constraint behind");
      }
      if (!has(options, "force")) return await change(call, "/control/move", { resource, node });
      return await withStatus(
        call,
        ({ snapshot }) =>
          change(call, "/control/move", { resource, node, ...forceField(true, snapshot) }),
      );
    case "ban":
    case "clear":
      // hb removes expired bans automatically.
      if (command === "clear" && has(options, "expired")) return Exit.ok;
      if (resource === null) return fail(call, Exit.usage, "Must supply a resource id with -r");
      return await withStatus(call, (document) => {
        const { snapshot } = document;
        const unit = snapshot.units.find((one) =>
          resourceNames({ units: [one] }).includes(stripNumber(resource))
        );
        if (unit === undefined) return notFound(resource, call);
        return command === "ban"
          ? banResource(resource, unit, snapshot, options, call)
          : clearResource(resource, options, call);
      });
    case "restart":
      return { hb: [["restart", resource ?? ""]] };
    case "get":
      return await get(resource, options, call);
    case "xml":
      return await withConfig(call, async (config) => {
        const shown = await shownConfig(call, config, has(options, "secrets"));
        const element = resourceElement(resource ?? "", shown);
        if (element === null) return notFound(resource, call);
        call.print(["Resource XML:", ...printXml(element)]);
        return Exit.ok;
      });
    case undefined:
      return fail(call, Exit.usage, "Must specify a command option");
    default:
      return await withStatus(call, (document) => tell(command, resource, options, document, call));
  }
});

/** Runs the read-only commands, which need only the cluster status. */
function tell(
  command: "locate" | "list raw" | "list" | "operations" | "all operations" | "why",
  resource: string | null,
  options: Options,
  document: StatusDocument,
  call: Call,
): number {
  const { snapshot } = document;
  if (resource !== null && find(resource, document) === null) return notFound(resource, call);
  switch (command) {
    case "locate":
      return locate(resource, options, document, call);
    case "list raw":
      for (const { id } of snapshot.units.flatMap(({ resources }) => resources)) call.print(id);
      return Exit.ok;
    case "list":
      call.tabulate(resourceInventory(monView(printableData(document))));
      return Exit.ok;
    case "operations":
    case "all operations": {
      const node = valueOf(options, "node") ?? null;
      call.print(operationLines(document, { resource, node, all: command === "all operations" }));
      return Exit.ok;
    }
    case "why":
      snapshot.units.filter((unit) => resource === null || find(resource, document)?.unit === unit)
        .forEach((unit) => call.print(whyLine(unit, document)));
      return Exit.ok;
  }
}

function whyLine(unit: UnitView, { snapshot }: StatusDocument): string {
  if (partlyActiveOn(unit, snapshot).length > 0) return `Resource ${unit.name} is running`;
  const why = unit.targetRole === "stopped" ? "it is disabled" : unit.blocked;
  return `Resource ${unit.name} is not running${why === null ? "" : `: ${why}`}`;
}

/**
 * Sets or deletes an attribute. `target-role` and `is-managed` become runtime settings; other
 * attributes change cluster.toml.
 */
async function set(
  resource: string,
  command: "set" | "unset",
  options: Options,
  call: Call,
): Promise<Outcome> {
  const name = valueOf(options, command) ?? "";
  const value = command === "set" ? valueOf(options, "value") ?? null : null;
  if (command === "set" && value === null) {
    return fail(call, Exit.usage, "-p needs a value: -v VALUE");
  }
  const asked = has(options, "meta") ? wishOf(name, value) : null;
  if (asked !== null) return await change(call, asked, { resource });
  if (has(options, "utilization")) {
    return lacks(
      call,
      "setting utilization with this command",
      "hb set resource.NAME.utilization.KEY VALUE",
    );
  }
  const kind = has(options, "meta") ? "meta" : "params";
  return await requestChanges(call, `${command} ${name} of ${resource}`, [
    { kind, id: stripNumber(resource), values: new Map([[name, value]]) },
  ]);
}

/**
 * Returns the control path that sets a meta attribute as a runtime setting, or null if there is
 * none.
 * @param value null restores the default.
 */
function wishOf(name: string | undefined, value: string | null): string | null {
  const said = value?.toLowerCase() ?? null;
  switch (name) {
    case "target-role":
      if (said === "stopped") return "/control/stop";
      return said === "started" || said === null ? "/control/start" : null;
    case "is-managed":
      if (said === "false") return "/control/unmanage";
      return said === "true" || said === null ? "/control/manage" : null;
    default:
      return null;
  }
}

function locate(
  name: string | null,
  options: Options,
  document: StatusDocument,
  call: Call,
): number {
  const found = find(name, document);
  if (found === null) return notFound(name, call);
  const places = activePlaces(found, document.snapshot);
  if (places.length === 0) {
    call.complain(`resource ${name} is NOT running`);
    return Exit.ok;
  }
  for (const { node, promoted } of places) {
    const role = promoted ? " Promoted" : "";
    call.print(has(options, "quiet") ? node : `resource ${name} is running on: ${node}${role}`);
  }
  return Exit.ok;
}

/**
 * Prints an attribute. Meta attributes come from the cluster status if it includes them, and all
 * other values from cluster.toml.
 */
async function get(name: string | null, options: Options, call: Call): Promise<Outcome> {
  const attribute = valueOf(options, "get") ?? "";
  return await withStatus(call, (document) => {
    const found = find(name, document);
    if (found === null) return notFound(name, call);
    const now = has(options, "meta") ? metaOf(found, attribute) : undefined;
    if (now !== undefined) {
      call.print(now);
      return Exit.ok;
    }
    return withConfig(call, async (config) => {
      const value = own(await configuredOf(name ?? "", options, config), attribute);
      if (value === undefined) call.complain(`Attribute '${attribute}' not found for '${name}'`);
      else call.print(value);
      return Exit.ok;
    });
  });
}

async function configuredOf(
  name: string,
  options: Options,
  { resources, groups, clones, defaults }: ClusterConfig,
): Promise<Readonly<Record<string, string>>> {
  const resource = resources.find(({ id }) => id === stripNumber(name));
  if (has(options, "meta")) {
    const group = groups.find((each) =>
      each.name as string === name || each.members.some((id) => id === resource?.id)
    );
    const clone = clones.find((each) =>
      each.name as string === name || each.of === (group?.name ?? resource?.id)
    );
    return Object.fromEntries([
      ...resource === undefined ? [] : metaOfResource(resource),
      ...metaPairs({ ...defaults, ...clone?.meta, ...group?.meta, ...resource?.meta }),
    ]);
  }
  if (has(options, "utilization")) return Object.fromEntries(amounts(resource?.utilization ?? {}));
  if (resource === undefined || !isVirtualIp(resource.agent)) return resource?.params ?? {};
  const { ipaddrParams } = await import("../convert/mod.ts");
  return { ...Object.fromEntries(ipaddrParams(resource.params) ?? []), ...resource.params };
}

interface Found {
  readonly unit: UnitView;
  readonly resources: readonly ResourceView[];
}

/** Finds a resource, instance, group or clone by name. */
function find(name: string | null, { snapshot }: StatusDocument): Found | null {
  for (const unit of snapshot.units) {
    if ((unit.name as string) === name) return { unit, resources: unit.resources };
    const resources = unit.resources.filter(({ id }) =>
      (id as string) === name || (unit.clone?.unique && stripNumber(id) === name)
    );
    if (resources.length > 0) return { unit, resources };
  }
  return null;
}

function metaOf({ unit, resources: [resource] }: Found, name: string): string | undefined {
  if (resource === undefined) return undefined;
  const { targetRole, managed, migrationThreshold } = resource;
  const meta: Readonly<Record<string, string | undefined>> = {
    "target-role": targetRole === null ? undefined : capital(targetRole),
    "is-managed": String(managed),
    "migration-threshold": String(migrationThreshold),
    notify: unit.clone?.notify ? "true" : undefined,
    promotable: unit.clone === null ? undefined : String(unit.clone.promotable),
    "globally-unique": unit.clone === null ? undefined : String(unit.clone.unique),
  };
  return own(meta, name);
}

function notFound(name: string | null, call: Call): number {
  call.complain(`${call.name}: Resource '${name}' not found`);
  return fail(call, Exit.noSuch, "Error performing operation: No such object");
}
