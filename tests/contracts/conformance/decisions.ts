/**
 * Reads the decisions from the output of crm_simulate or `hb simulate`. Wording, pseudo actions,
 * probes, monitors, the order of actions and the numbers of anonymous instances are no decisions.
 */
import { parseSections } from "./sections.ts";

export const ASPECTS = ["current", "fencing", "actions", "placement"] as const;
export type Aspect = typeof ASPECTS[number];

/**
 * Sorted lines. `current` and `placement` list the active resources before and after the plan, as
 * `RESOURCE ROLE NODE`. An action is `TASK RESOURCE NODE`, and fencing is `ACTION NODE`.
 */
export type Decisions = Readonly<Record<Aspect, readonly string[]>>;

const ACTION = /action: (\S+) (start|stop|promote|demote|migrate_to|migrate_from) on (\S+)$/;

const PENDING: Readonly<Record<string, string>> = {
  Starting: "start",
  Stopping: "stop",
  Promoting: "promote",
  Demoting: "demote",
};

export function decisionsIn(text: string): Decisions {
  const { current, executed } = parseSections(text);
  const isUnique = (id: string) => current.some((line) => line.includes(`* ${id} (`));
  // crm_simulate executes a pending operation again. hb leaves it to the node.
  const pending = current.flatMap((line) => {
    const [, id, word = "", node] = /\* (\S+) \(\S+\): (\w+ing) (\S+)/.exec(line) ?? [];
    return word in PENDING ? `${PENDING[word]} ${id} ${node}` : [];
  });
  return {
    current: placementIn(text.split("Transition Summary:")[0] ?? ""),
    fencing: executed.flatMap((line) => {
      const [, node, action] = /\* Fencing (\S+) \((\w+)\)/.exec(line) ?? [];
      return node === undefined ? [] : `${action} ${node}`;
    }).sort(),
    actions: executed.flatMap((line) => {
      const [, id, task, node] = ACTION.exec(line) ?? [];
      return id === undefined
        ? []
        : `${task} ${isUnique(id) ? id : id.replace(/:\d+$/, "")} ${node}`;
    }).filter((action) => !pending.includes(action)).sort(),
    placement: placementIn(text.split("Revised Cluster Status:")[1] ?? ""),
  };
}

/** An instance of an anonymous clone has the clone's name, because the short form has no other. */
function placementIn(status: string): readonly string[] {
  const found = new Set<string>();
  let anonymous: string | undefined;
  for (const line of status.split("Full List of Resources:")[1]?.split("\n") ?? []) {
    if (/^ {4}\* /.test(line)) {
      anonymous = /unique/.test(line.split("]")[1] ?? "")
        ? undefined
        : /Clone Set: (\S+)/.exec(line)?.[1];
    }
    const [, id, state] = /\* (\S+)\s+\(\S+:\S+\):\s+(?:ORPHANED )?(.*)/.exec(line) ??
      /\* ()(\w+(?: \(.*\))?: \[.*)/.exec(line) ?? [];
    if (state === undefined || state.startsWith("Stopped")) continue;
    const words = state.replace(/\(.*?\)|[[\]]/g, " ").replace(/^(\w+) *:/, "$1").trim().split(
      /\s+/,
    );
    const role = words.some((word) => /^(Promot|Demoting)/.test(word)) ? "promoted" : "started";
    for (const node of words.slice(1).filter((word) => word !== "Promoted")) {
      found.add(`${anonymous ?? id} ${role} ${node}`);
    }
  }
  return [...found].sort();
}

export const differingAspects = (ours: Decisions, theirs: Decisions): readonly Aspect[] =>
  ASPECTS.filter((aspect) => ours[aspect].join("\n") !== theirs[aspect].join("\n"));

/** `-` marks a decision of only Pacemaker, and `+` one of only hb. */
export const diffDecisions = (ours: Decisions, theirs: Decisions): readonly string[] =>
  differingAspects(ours, theirs).flatMap((aspect) => [
    `${aspect}:`,
    ...without(theirs[aspect], ours[aspect]).map((line) => `  -${line}`),
    ...without(ours[aspect], theirs[aspect]).map((line) => `  +${line}`),
  ]);

/** Removes one occurrence for each line of `other`. */
function without(lines: readonly string[], other: readonly string[]): readonly string[] {
  const left = [...other];
  return lines.filter((line) => !left.includes(line) || !left.splice(left.indexOf(line), 1));
}
