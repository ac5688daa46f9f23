/** What an OCF agent says of itself: its parameters, and how long its actions may take. */
import { ok, own, refuse, type Result } from "../../../base/mod.ts";
import type { Millis } from "../../../model/mod.ts";
import { childOf, childrenOf, type Element, parseLooseXml } from "../../../base/xml/mod.ts";

export interface AgentMetadata {
  readonly name: string;
  readonly version: string;
  /** The version of the OCF standard that the agent declares. */
  readonly ocfVersion?: string;
  readonly shortdesc: string;
  readonly longdesc: string;
  readonly parameters: readonly AgentParameter[];
  readonly actions: readonly AdvisedAction[];
  /** Only for a systemd unit: its `Type=`. The timeouts of `actions` are then systemd's own. */
  readonly unitType?: string;
}

export interface AgentParameter {
  readonly name: string;
  readonly required: boolean;
  /** `string`, `integer`, `boolean`, … as the agent wrote it. */
  readonly type: string;
  /** Null: it has none. */
  readonly default: string | null;
  /** No two instances may have the same value (OCF 1.0: `unique`; 1.1: `unique-group`). */
  readonly unique: boolean;
  /** A running resource can take a new value by `reload-agent` (OCF 1.1). */
  readonly reloadable: boolean;
  /** Its value is not to be told (Pacemaker: `private`). */
  readonly secret: boolean;
  /** Not to be used any more (OCF 1.1: `deprecated`; before that by its description). */
  readonly deprecated: boolean;
  /** Its old name, which the agent still takes (fence-agents: `obsoletes`); empty: it has none. */
  readonly oldName: string;
  readonly shortdesc: string;
  readonly longdesc: string;
}

/** The least that the agent's author advises for one action. */
export interface AdvisedAction {
  readonly name: string;
  readonly timeout: Millis | null;
  readonly interval: Millis | null;
  readonly depth: number;
  /** As the agent spells it, for example Promoted or Master. */
  readonly role?: string;
  readonly startDelay?: Millis;
  /** Of a fence agent's `on`: to be called at each start of a node (Pacemaker: unfencing). */
  readonly automatic: boolean;
}

/** Reads what an agent prints for `meta-data`. The problem is a sentence. */
export function parseMetadata(xml: string): Result<AgentMetadata, string> {
  const root = parseLooseXml(xml);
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
    parameters: childrenOf(childOf(agent, "parameters"), "parameter").map(readParameter),
    actions: childrenOf(childOf(agent, "actions"), "action").map(readAction),
  });
}

function readParameter(element: Element): AgentParameter {
  const content = childOf(element, "content");
  return {
    name: attribute(element, "name"),
    required: isTrue(attribute(element, "required")),
    type: attribute(content, "type") || "string",
    default: own(content?.attributes ?? {}, "default") ?? null,
    unique: isTrue(attribute(element, "unique")) || attribute(element, "unique-group") !== "",
    reloadable: isTrue(attribute(element, "reloadable")),
    secret: isTrue(attribute(element, "private")),
    deprecated: isTrue(attribute(element, "deprecated")) ||
      childOf(element, "deprecated") !== null ||
      /\bdeprecated\b/i.test(text(element, "shortdesc")),
    oldName: attribute(element, "obsoletes"),
    shortdesc: text(element, "shortdesc"),
    longdesc: text(element, "longdesc"),
  };
}

const isTrue = (word: string): boolean => ["1", "true", "yes"].includes(word.toLowerCase());

function readAction(element: Element): AdvisedAction {
  const role = attribute(element, "role");
  const startDelay = readTime(attribute(element, "start-delay"));
  return {
    name: attribute(element, "name"),
    timeout: readTime(attribute(element, "timeout")),
    interval: readTime(attribute(element, "interval")),
    depth: Number(attribute(element, "depth")) || 0,
    automatic: isTrue(attribute(element, "automatic")),
    ...role ? { role } : {},
    ...startDelay ? { startDelay } : {},
  };
}

/** `20`, `20s`, `20000ms`, `1m`, `2min`, `1h`; a number alone is seconds. */
function readTime(words: string): Millis | null {
  const found = /^\s*(\d+(?:\.\d+)?)\s*(ms|msec|s|sec|m|min|h|hr)?\s*$/.exec(words);
  if (found === null) return null;
  return Math.min(LONGEST, Number(found[1]) * MILLIS_IN[found[2] ?? "s"]!);
}

/** A timer of more than 24 days would ring at once. */
const LONGEST: Millis = 24 * 3_600_000;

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

const attribute = (element: Element | null, name: string): string =>
  own(element?.attributes ?? {}, name) ?? "";

/** The text of a child; of several (one a language) the first. */
const text = (element: Element, name: string): string => childOf(element, name)?.text?.trim() ?? "";
