/** Reads the operations of a resource, with `op_defaults` as the fallback for their settings. */
import {
  type Millis,
  type OnFail,
  type OperationOptions,
  parsePacemakerBoolean,
} from "../../model/mod.ts";
import { type AgentClassProviderType, compareVersions } from "../../engine/scheduler/mod.ts";
import {
  childElementsNamed,
  elementAtPath,
  firstChildElementNamed,
  type XmlElement,
} from "./element.ts";
import { mergeNvSets, type NvPairs } from "./nvpairs.ts";
import type { CibReadContext } from "./reading.ts";
import { parseCibDurationMillis, readCibEnumValue, readCibInterval, readCibRole } from "./value.ts";

/** An `op` element with its parsed name, interval and enabled flag. */
export interface CibOperation {
  readonly element: XmlElement;
  readonly name: string;
  readonly interval: Millis;
  readonly enabled: boolean;
}

export function findCibOperations(
  reading: CibReadContext,
  primitive: XmlElement,
): readonly CibOperation[] {
  const found = firstChildElementNamed(primitive, "operations");
  const operations = found === null ? null : reading.resolve(found);
  return childElementsNamed(operations, "op").flatMap((reference): readonly CibOperation[] => {
    const element = reading.resolve(reference);
    if (element === null) return [];
    const { name, interval, enabled } = element.attributes;
    if (name === undefined) return [];
    return [{
      element,
      name,
      interval: readCibInterval(interval),
      enabled: parsePacemakerBoolean(enabled) ?? true,
    }];
  });
}

/** Returns the operations with `on-fail=block`. As in Pacemaker, `id-ref` is not followed here. */
export const operationsWithOnFailBlock = (
  primitive: XmlElement,
): readonly Pick<CibOperation, "name" | "interval">[] =>
  childElementsNamed(primitive, "operations").flatMap((operations) =>
    childElementsNamed(operations, "op")
  )
    .filter(({ attributes }) => attributes["on-fail"] === "block")
    .flatMap(({ attributes: { name, interval } }) =>
      name === undefined ? [] : [{ name, interval: readCibInterval(interval) }]
    );

/**
 * Returns the effective settings of an operation. Its XML attributes override its meta attributes,
 * which override `op_defaults`.
 */
export function effectiveOperationSettings(
  reading: CibReadContext,
  agent: AgentClassProviderType,
  operation: CibOperation | null,
  name: string,
  interval: Millis,
): NvPairs {
  const context = { attributes: null, agent, operation: { name, interval } };
  const defaults = elementAtPath(reading.configuration, "op_defaults");
  const settings: NvPairs = new Map();
  mergeNvSets(reading, defaults, { sets: "meta_attributes" }, settings, context);
  if (operation === null) return settings;
  const spec = { sets: "meta_attributes", overwrite: true };
  mergeNvSets(reading, operation.element, spec, settings, context);
  for (const [key, value] of Object.entries(operation.element.attributes)) settings.set(key, value);
  return settings;
}

/** Converts an operation to the scheduler's input format. */
export function toSchedulerOperationOptions(
  reading: CibReadContext,
  agent: AgentClassProviderType,
  operation: CibOperation,
): OperationOptions {
  const { name, interval, enabled, element } = operation;
  return {
    name,
    interval,
    role: readCibRole(element.attributes["role"]),
    enabled,
    ...extractOnFailOption(effectiveOperationSettings(reading, agent, operation, name, interval)),
  };
}

/** Extracts the only operation setting that affects scheduling, `on-fail`. */
export function extractOnFailOption(settings: NvPairs): Pick<OperationOptions, "onFail"> {
  const onFail = parseOnFailKeyword(settings.get("on-fail"));
  if (onFail === null) return {};
  // Treat the `on-fail` values `ban` and `restart-container` as `restart`. The difference matters
  // only to the code that reads failures from the operation history.
  return { onFail: onFail === "ban" || onFail === "restart-container" ? "restart" : onFail };
}

/** Parses a timeout. A missing or invalid value gives Pacemaker's default of 20 s. */
export function parseOperationTimeout(text: string | undefined): Millis {
  const timeout = parseCibDurationMillis(text);
  return timeout === null || timeout < 0 ? 20_000 : timeout;
}

/** Parses `on-fail`. Null if the value is missing or unknown. */
export function parseOnFailKeyword(
  value: string | undefined,
): OnFail | "ban" | "restart-container" | null {
  const word = readCibEnumValue(value, ON_FAIL);
  return word === "migrate" ? "ban" : word === "nothing" ? "ignore" : word;
}

const ON_FAIL = [
  ...["block", "fence", "standby", "ignore", "stop", "restart", "demote"] as const,
  ...["restart-container", "migrate", "nothing"] as const,
];

/**
 * True if the CIB comes from Pacemaker before 1.1.17, which keeps one fail count per resource
 * instead of one per operation.
 */
export const usesLegacyPerResourceFailcounts = (cib: XmlElement): boolean =>
  compareVersions(cib.attributes["crm_feature_set"] ?? null, "3.0.13") < 0;
