/** Converts `op` elements to the `monitor` key and `[[resource.operation]]` tables. */
import {
  childElementsNamed,
  parseCibDurationMillis,
  parseOnFailKeyword,
  readCibInteger,
  readCibRole,
  type XmlElement,
} from "../../cib/mod.ts";
import { isOnFailValidForAction, type TomlValue } from "../../../config/mod.ts";
import {
  ACTIONS_WITH_CONFIGURABLE_TIMEOUT,
  type ActionWithConfigurableTimeout,
  formatMillis,
  type Millis,
  parsePacemakerBoolean,
} from "../../../model/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import type { SourceStatement } from "../statement.ts";
import type { CibConversionTracker } from "./configuration.ts";
import {
  type SettingOmissionReason,
  unconvertedSettingReason,
  unnecessarySettingReason,
} from "../reason.ts";
import { toTomlDuration } from "./toml_values.ts";

/**
 * A setting of an operation, from an XML attribute or a nested `nvpair`, with its position in the
 * input.
 */
interface Setting {
  readonly value: string;
  readonly statements: readonly SourceStatement[];
}

interface Operation {
  readonly element: XmlElement;
  readonly name: string;
  readonly interval: Millis;
  readonly settings: ReadonlyMap<string, Setting>;
}

export class OperationConverter {
  readonly #keys = new Set<string>();
  readonly #intervals = new Set<Millis>();

  constructor(
    readonly configuration: CibConversionTracker,
    readonly table: ConvertedTomlTableBuilder,
    readonly promotable: boolean,
  ) {}

  /**
   * Writes a resource's operations to its TOML table.
   *
   * @param sets the `operations` elements that apply to the resource.
   * @returns true if the resource has an ordinary monitor: recurring, with depth 0, and not for the
   * Promoted or Stopped role.
   */
  convert(sets: readonly XmlElement[]): boolean {
    const { configuration } = this;
    const all = sets.flatMap((set) => configuration.resolve(set) ?? [])
      .flatMap((set) => childElementsNamed(set, "op"))
      .flatMap((op) => configuration.resolve(op) ?? [])
      .map((element) => readOperation(configuration, element));
    // Write the recurring operations first, and then those without an interval. A monitor without
    // an interval is a probe, and only its timeout is used.
    const recurring = all.filter(({ interval }) => interval > 0);
    for (const one of [...recurring, ...all.filter(({ interval }) => interval === 0)]) {
      const reason = this.#write(one);
      if (reason !== null) configuration.report(reason.outcome, one.element, reason.text);
    }
    return recurring.some(({ name, settings }) =>
      name === "monitor" && depthOf(settings) === 0 &&
      !["promoted", "stopped"].includes(readCibRole(settings.get("role")?.value) ?? "")
    );
  }

  #write(operation: Operation): SettingOmissionReason | null {
    const { name, interval, settings } = operation;
    if (!ACTIONS_WITH_CONFIGURABLE_TIMEOUT.some((known) => known === name)) {
      return unnecessarySettingReason(`hb does not schedule the ${name} operation`);
    }
    const isMonitor = name === "monitor";
    const role = readCibRole(settings.get("role")?.value);
    if (isMonitor && role === "stopped") {
      return unconvertedSettingReason(
        "hb does not monitor stopped resources; it probes them when a node joins",
      );
    }
    const ofRole = role === "promoted" || (role === "unpromoted" && this.promotable) ? role : null;
    if (!this.promotable && (role === "promoted" || name === "promote" || name === "demote")) {
      return unnecessarySettingReason("the resource is not promotable");
    }
    const depth = depthOf(settings);
    const key = `${name} ${depth} ${ofRole ?? ""}`;
    if (this.#keys.has(key)) {
      return interval === 0
        ? unnecessarySettingReason("probes use the timeout of the monitor")
        : unconvertedSettingReason("hb supports only one monitor for each depth and role");
    }
    if (isMonitor && interval === 0 && (depth > 0 || ofRole !== null)) {
      return unnecessarySettingReason("probes use the basic monitor, without a depth or role");
    }
    const keys = this.#keysOf(operation, { isMonitor, depth, role: ofRole });
    const [only] = keys;
    if (only === undefined) return unnecessarySettingReason("hb runs this operation by default");
    this.#keys.add(key);
    this.#fill(name, keys, operation);
    return null;
  }

  #fill(name: string, keys: readonly Key[], operation: Operation): void {
    const [only] = keys;
    const { configuration, table } = this;
    if (name === "monitor" && keys.length === 1 && only?.key === "interval") {
      table.set("monitor", only.value, only.statements);
      configuration.carried(operation.element, "name");
    } else {
      const inner = table.inner("operation");
      configuration.set(inner, "name", name, operation.element, "name");
      for (const { key, value, statements } of keys) inner.set(key, value, statements);
    }
    this.#reportRemainingSettings(operation);
  }

  /**
   * Reports the settings of an operation that were not converted, unless they have their default
   * values.
   */
  #reportRemainingSettings({ name, settings }: Operation): void {
    const { configuration } = this;
    for (const [key, { statements, value }] of settings) {
      if (key === "id") continue;
      if (isDefaultSetting(key, value)) {
        for (const one of statements) configuration.task.account.carried(one);
      } else if (key === "on-fail" && parseOnFailKeyword(value) !== "ban") {
        configuration.reportStatements(
          "needless",
          statements,
          "Pacemaker ignores this setting for this operation",
        );
      } else {
        configuration.reportStatements(
          "left",
          statements,
          `hb does not support this ${key} value for ${name}`,
        );
      }
    }
  }

  #keysOf(
    { name: action, settings, interval }: Operation,
    { isMonitor, depth, role }: { isMonitor: boolean; depth: number; role: MonitorRole },
  ): readonly Key[] {
    const keys: Key[] = [];
    const add = (name: string, key: string, value: TomlValue | null) => {
      const statements = settings.get(name)?.statements;
      if (statements !== undefined && value !== null) keys.push({ key, value, statements });
    };
    if (isMonitor && interval > 0) {
      const free = this.#freeInterval(interval);
      add("interval", "interval", formatMillis(free));
      for (const one of free === interval ? [] : settings.get("interval")?.statements ?? []) {
        this.configuration.task.account.changed(
          one,
          "adjusted because each monitor needs a distinct interval",
        );
      }
    }
    if (depth > 0) add(DEPTH, "depth", depth);
    if (role !== null) add("role", "role", role);
    add("timeout", "timeout", toTomlDuration(settings.get("timeout")?.value));
    const onFail = parseOnFailKeyword(settings.get("on-fail")?.value);
    const isAllowed = onFail !== null && onFail !== "ban" && onFail !== "restart-container" &&
      isOnFailValidForAction(action as ActionWithConfigurableTimeout, role, onFail);
    add("on-fail", "on_fail", isAllowed ? onFail : null);
    if (!isMonitor) return keys;
    add("start-delay", "start_delay", toTomlDuration(settings.get("start-delay")?.value));
    if (parsePacemakerBoolean(settings.get("enabled")?.value) === false) {
      add("enabled", "enabled", false);
    }
    return keys;
  }

  /**
   * Returns an interval that no other monitor of the resource uses, by adding whole seconds if
   * necessary. If two monitors had the same interval, Pacemaker would run only one of them.
   */
  #freeInterval(interval: Millis): Millis {
    let free = interval;
    while (this.#intervals.has(free)) free += 1000;
    this.#intervals.add(free);
    return free;
  }
}

type MonitorRole = "promoted" | "unpromoted" | null;

interface Key {
  readonly key: string;
  readonly value: TomlValue;
  readonly statements: readonly SourceStatement[];
}

/** True if a setting has its default value or no effect. */
function isDefaultSetting(key: string, value: string): boolean {
  switch (key) {
    case "interval":
    case "start-delay":
    case "depth":
    case "OCF_CHECK_LEVEL":
      return (parseCibDurationMillis(value) ?? 1) === 0;
    case "role":
      return readCibRole(value) !== "stopped";
    case "enabled":
      return parsePacemakerBoolean(value) === true;
    default:
      return key === "record-pending" || key === "description";
  }
}

const DEPTH = "OCF_CHECK_LEVEL";

function readOperation(configuration: CibConversionTracker, element: XmlElement): Operation {
  const settings = new Map<string, Setting>();
  for (const sets of ["instance_attributes", "meta_attributes"]) {
    for (const { name, value, element: pair } of configuration.pairsIn(element, sets)) {
      settings.set(name, { value, statements: configuration.of(pair) });
    }
  }
  for (const [name, value] of Object.entries(element.attributes)) {
    settings.set(name, { value, statements: configuration.of(element, name) });
  }
  return {
    element,
    name: element.attributes["name"] ?? "",
    interval: parseCibDurationMillis(settings.get("interval")?.value) ?? 0,
    settings,
  };
}

const depthOf = (settings: Operation["settings"]): number =>
  Math.max(0, readCibInteger(settings.get(DEPTH)?.value) ?? 0);
