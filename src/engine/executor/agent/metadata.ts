/** Parses an OCF agent's meta-data: its parameters and its recommended timeouts. */
import { getOwnProperty, ok, refuse, type Result } from "../../../base/mod.ts";
import { type Millis, parsesAsBooleanTrue } from "../../../model/mod.ts";
import {
  childElementsNamed,
  firstChildElementNamed,
  parseXmlLeniently,
  type XmlElement,
} from "../../../base/xml/mod.ts";

export interface AgentMetadata {
  readonly name: string;
  readonly version: string;
  /** The version of the OCF standard that the agent declares. */
  readonly ocfVersion?: string;
  readonly shortdesc: string;
  readonly longdesc: string;
  readonly parameters: readonly AgentParameter[];
  readonly actions: readonly AgentActionMetadata[];
  /**
   * If the agent is a systemd unit, this is the unit's `Type=` setting, and `actions` holds the
   * unit's timeouts. Absent for other agents.
   */
  readonly unitType?: string;
}

export interface AgentParameter {
  readonly name: string;
  readonly required: boolean;
  /** The type as the agent spells it, such as `string`, `integer` or `boolean`. */
  readonly type: string;
  /** Null if the parameter has no default. */
  readonly default: string | null;
  /**
   * True if no two resources that use this agent may have the same value for the parameter (OCF
   * 1.0: `unique`; 1.1: `unique-group`).
   */
  readonly unique: boolean;
  /** `reload-agent` can apply a new value to a running resource (OCF 1.1). */
  readonly reloadable: boolean;
  /** The value must be redacted in output (Pacemaker: `private`). */
  readonly secret: boolean;
  /**
   * True if the parameter is deprecated. OCF 1.1 agents declare this with `deprecated`. For older
   * agents, hb infers it from the parameter's description.
   */
  readonly deprecated: boolean;
  /**
   * The parameter's former name, which the agent still accepts (fence-agents: `obsoletes`). Empty
   * if there is none.
   */
  readonly oldName: string;
  readonly shortdesc: string;
  readonly longdesc: string;
}

/** An `<action>` element of the meta-data, with the minimum values that the agent recommends. */
export interface AgentActionMetadata {
  readonly name: string;
  readonly timeout: Millis | null;
  readonly interval: Millis | null;
  readonly depth: number;
  /** The role as the agent spells it, for example Promoted or Master. */
  readonly role?: string;
  readonly startDelay?: Millis;
  /**
   * Set on a fence agent's `on` action if it must run whenever a node starts (Pacemaker:
   * unfencing).
   */
  readonly automatic: boolean;
}

/** Parsing delays heartbeats. Stock agents print a fraction of this. */
const MAX_LENGTH = 128 * 1024;

/**
 * Parses the output of an agent's `meta-data` action. On failure, returns an error message for the
 * user.
 */
export function parseAgentMetadataXml(xml: string): Result<AgentMetadata, string> {
  if (xml.length > MAX_LENGTH) {
    return refuse(`Cannot read the agent's meta-data: it exceeds ${MAX_LENGTH / 1024} KiB`);
  }
  const root = parseXmlLeniently(xml);
  if (!root.ok) return refuse(`Cannot read the agent's meta-data: ${root.problem}`);
  const agent = root.value;
  if (agent.name !== "resource-agent") {
    return refuse("Cannot read the agent's meta-data: it has no <resource-agent> element");
  }
  return ok({
    name: attribute(agent, "name"),
    version: attribute(agent, "version") || text(agent, "version"),
    ocfVersion: text(agent, "version"),
    shortdesc: text(agent, "shortdesc") || attribute(agent, "shortdesc"),
    longdesc: text(agent, "longdesc"),
    parameters: childElementsNamed(firstChildElementNamed(agent, "parameters"), "parameter").map(
      readParameter,
    ),
    actions: childElementsNamed(firstChildElementNamed(agent, "actions"), "action").map(readAction),
  });
}

function readParameter(element: XmlElement): AgentParameter {
  const content = firstChildElementNamed(element, "content");
  return {
    name: attribute(element, "name"),
    required: parsesAsBooleanTrue(attribute(element, "required")),
    type: attribute(content, "type") || "string",
    default: getOwnProperty(content?.attributes ?? {}, "default") ?? null,
    unique: parsesAsBooleanTrue(attribute(element, "unique")) ||
      attribute(element, "unique-group") !== "",
    reloadable: parsesAsBooleanTrue(attribute(element, "reloadable")),
    secret: parsesAsBooleanTrue(attribute(element, "private")),
    deprecated: parsesAsBooleanTrue(attribute(element, "deprecated")) ||
      firstChildElementNamed(element, "deprecated") !== null ||
      /\bdeprecated\b/i.test(text(element, "shortdesc")),
    oldName: attribute(element, "obsoletes"),
    shortdesc: text(element, "shortdesc"),
    longdesc: text(element, "longdesc"),
  };
}

function readAction(element: XmlElement): AgentActionMetadata {
  const role = attribute(element, "role");
  const startDelay = readTime(attribute(element, "start-delay"));
  return {
    name: attribute(element, "name"),
    timeout: readTime(attribute(element, "timeout")),
    interval: readTime(attribute(element, "interval")),
    depth: Number(attribute(element, "depth")) || 0,
    automatic: parsesAsBooleanTrue(attribute(element, "automatic")),
    ...role ? { role } : {},
    ...startDelay ? { startDelay } : {},
  };
}

/**
 * Parses a duration such as `20`, `20s`, `20000ms`, `1m`, `2min` or `1h`. A bare number means
 * seconds.
 */
function readTime(duration: string): Millis | null {
  const found = /^(\d+(?:\.\d+)?)\s*(ms|msec|s|sec|m|min|h|hr)?$/.exec(duration.trim());
  if (found === null) return null;
  return Math.min(MAX_DURATION, Number(found[1]) * MILLIS_IN[found[2] ?? "s"]!);
}

/**
 * Durations are capped at one day, because a timer of more than 24 days overflows and fires
 * immediately.
 */
const MAX_DURATION: Millis = 24 * 3_600_000;

const MILLIS_IN: Readonly<Record<string, Millis>> = {
  ms: 1,
  msec: 1,
  s: 1000,
  sec: 1000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  hr: 3_600_000,
};

const attribute = (element: XmlElement | null, name: string): string =>
  getOwnProperty(element?.attributes ?? {}, name) ?? "";

/** Returns the text of a child element. If there is one child per language, the first is used. */
const text = (element: XmlElement, name: string): string =>
  firstChildElementNamed(element, name)?.text?.trim() ?? "";
