/**
 * Edits a resource's operations in cluster.toml. The resource's `monitor` key is treated as one of
 * these operations.
 */
import {
  descendantsOf,
  parseCibDurationMillis,
  readCibRole,
  type XmlElement,
} from "../../cib/mod.ts";
import { parseDurationMillis, type TomlTable } from "../../../config/mod.ts";
import { ACTIONS_WITH_CONFIGURABLE_TIMEOUT } from "../../../model/mod.ts";
import { OperationConverter } from "../pacemaker/operations.ts";
import { asTomlTable, asTomlTables, type ClusterTomlEditBuffer, omitKeys } from "./edited_file.ts";
import { CibChangeError } from "./cib_change_error.ts";
import { convertCibFragment, xmlElement } from "./translate.ts";

/**
 * Actions that agents list in their meta-data, but that neither Pacemaker nor hb schedules from an
 * `<op>` element.
 */
const UNSCHEDULED = ["status", "meta-data", "validate-all", "reload-agent", "methods"];

const OPTIONS = ("id name description interval timeout role on-fail start-delay enabled " +
  "record-pending depth OCF_CHECK_LEVEL").split(" ");

/**
 * Returns the options of an `<op>` element: its XML attributes and its nested `<nvpair>` elements.
 */
const optionsOf = (op: XmlElement): ReadonlyMap<string, string> =>
  new Map([
    ...[...descendantsOf(op)].filter(({ name }) => name === "nvpair")
      .map(({ attributes: { name = "", value = "" } }) => [name, value] as const),
    ...Object.entries(op.attributes),
  ]);

/**
 * Rejects unknown operations and options. The converter would skip them, which would hide a typing
 * error.
 */
function checkNames(op: XmlElement): void {
  const { name = "" } = op.attributes;
  if (![...ACTIONS_WITH_CONFIGURABLE_TIMEOUT, ...UNSCHEDULED].includes(name)) {
    throw new CibChangeError(
      `hb does not support the operation ${name}; use ${
        ACTIONS_WITH_CONFIGURABLE_TIMEOUT.join(", ")
      }`,
    );
  }
  const unknown = [...optionsOf(op).keys()].find((option) => !OPTIONS.includes(option));
  if (unknown !== undefined) {
    throw new CibChangeError(`hb does not support ${unknown} in op ${name}`);
  }
}

/** Converts `<op>` elements to the keys `monitor` and `operation`. */
export function operationsToTomlKeys(
  file: ClusterTomlEditBuffer,
  operations: readonly XmlElement[],
): TomlTable {
  operations.forEach(checkNames);
  const all = xmlElement("operations", {}, operations);
  const tables = convertCibFragment(file, "resources", all, (configuration, copy) => {
    // Pass `true` (promotable), so that the converter keeps the `role` of each operation. A later
    // change may put the resource in a promotable clone. The finished cluster.toml is validated in
    // any case.
    const table = configuration.task.draft.table("[[resource]]");
    new OperationConverter(configuration, table, true).convert([copy]);
  });
  return asTomlTables(tables["resource"])[0] ?? {};
}

const replacesDefaultMonitor = ({ interval, depth, role }: TomlTable): boolean =>
  interval !== undefined && !depth && role !== "promoted";

/**
 * Turns off hb's default monitor for a resource, because Pacemaker runs only the monitors that a
 * resource defines. It changes nothing if one of the resource's own monitors already replaces the
 * default.
 */
export function withoutImplicitMonitor(
  file: ClusterTomlEditBuffer,
  resource: TomlTable,
): TomlTable {
  if (operationsIn(resource).some(replacesDefaultMonitor)) return resource;
  if (operationsIn(resource).every(({ interval }) => interval === undefined)) {
    file.note(`${resource["name"]} has no monitor operation, so hb will not detect its failures`);
  }
  const isOff = asTomlTable(file.root["defaults"])["monitor"] === "off";
  return isOff ? resource : { ...resource, monitor: "off" };
}

const identity = ({ name, depth = 0, role = "" }: TomlTable): string => `${name} ${depth} ${role}`;
const BASIC_MONITOR = identity({ name: "monitor" });

export function operationNameDepthRoleKey(op: XmlElement): string {
  const { name = "", role, OCF_CHECK_LEVEL: depth = 0 } = Object.fromEntries(optionsOf(op));
  const word = readCibRole(role) ?? "started";
  return identity({ name, depth, role: word === "started" ? "" : word });
}

function operationsIn({ monitor, operation }: TomlTable): readonly TomlTable[] {
  const tables = asTomlTables(operation);
  if (monitor === undefined || monitor === "off") return tables;
  const basic = tables.find((table) => identity(table) === BASIC_MONITOR);
  const merged = { name: "monitor", ...basic, interval: monitor };
  return basic ? tables.map((table) => table === basic ? merged : table) : [merged, ...tables];
}

function withOperations(resource: TomlTable, operation: readonly TomlTable[]): TomlTable {
  const rest = omitKeys(resource, ["operation"]);
  return operation.length === 0 ? rest : { ...rest, operation };
}

function withoutOperation(resource: TomlTable, removed: string): TomlTable {
  return withOperations(
    omitKeys(resource, removed === BASIC_MONITOR ? ["monitor"] : []),
    asTomlTables(resource["operation"]).filter((table) => identity(table) !== removed),
  );
}

export function addOrReplaceResourceOperation(
  file: ClusterTomlEditBuffer,
  id: string,
  op: XmlElement,
  replace: boolean,
): void {
  const entry = file.primitive(id);
  const keys = operationsToTomlKeys(file, [op]);
  const wanted = operationNameDepthRoleKey(op);
  const isSame = (table: TomlTable): boolean => identity(table) === wanted;
  if (!replace && operationsIn(entry.table).some(isSame)) {
    throw new CibChangeError(
      `${id} already has a ${op.attributes["name"]} operation for this role and depth; ` +
        "update or remove that operation",
    );
  }
  const tables = asTomlTables(entry.table["operation"]);
  const at = tables.findIndex(isSame);
  const updated = withOperations(
    { ...withoutOperation(entry.table, wanted), ...keys },
    tables.toSpliced(at < 0 ? tables.length : at, 1, ...asTomlTables(keys["operation"])),
  );
  file.update(entry, wanted === BASIC_MONITOR ? withoutImplicitMonitor(file, updated) : updated);
}

export function removeMatchingResourceOperations(
  file: ClusterTomlEditBuffer,
  id: string,
  op: XmlElement,
): void {
  const entry = file.primitive(id);
  const found = operationsIn(entry.table).filter((table) => matches(table, op));
  if (found.length === 0) {
    throw new CibChangeError(`${id} has no matching ${op.attributes["name"]} operation`);
  }
  const updated = found.map(identity).reduce(withoutOperation, entry.table);
  const wasBasic = found.some(replacesDefaultMonitor);
  file.update(entry, wasBasic ? withoutImplicitMonitor(file, updated) : updated);
}

function matches(table: TomlTable, op: XmlElement): boolean {
  return [...optionsOf(op)].every(([name, value]) => {
    const current = table[name.replaceAll("-", "_")];
    if (name === "OCF_CHECK_LEVEL") return Number(value) === (table["depth"] ?? 0);
    if (name === "role") return readCibRole(value) === (current ?? "started");
    return ["interval", "timeout", "start-delay"].includes(name)
      ? parseCibDurationMillis(value) === parseDurationMillis(String(current ?? "0s"))
      : value === String(current);
  });
}
