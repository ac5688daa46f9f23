/** Converts `priority`, `state` and `nopreempt` to node preferences and failback. */
import type { Table } from "../draft.ts";
import type { Entry } from "./entry.ts";
import { gap, type Host } from "./host.ts";
import type { Instance } from "./instance.ts";
import type { Judge } from "./judge.ts";
import { numberOf } from "./tracked.ts";
import type { Unit } from "./unit.ts";

/** keepalived's default priority. */
const USUAL_PRIORITY = 100;

/**
 * Priorities are multiplied by this factor, because a score difference of 1 would not make the
 * scheduler move a resource.
 */
const SCALE = 10;

export const scaled = (priority: number): number => priority * SCALE;

export interface Place {
  /** The hosts by descending priority. Hosts whose files were not given are omitted. */
  readonly ranks: readonly Rank[];
  /**
   * The `nopreempt` line that prevents failback, or null if the unit returns to its preferred node.
   */
  readonly staysBy: Entry | null;
}

interface Rank {
  readonly instance: Instance;
  readonly priority: number;
}

export function placeOf(unit: Unit, judge: Judge): Place {
  const instances = unit.routers.flat();
  const hosts = new Set(instances.map(({ host }) => host));
  const ranks = [...hosts].flatMap((host): readonly Rank[] => {
    const own = instances.filter((instance) => instance.host === host);
    const priorities = own.map((each) => numberOf(each.said, "priority", [1, 255], judge));
    const priority = priorities.find((each) => each !== null) ?? USUAL_PRIORITY;
    return own.slice(0, 1).map((instance) => ({ instance, priority }));
  }).toSorted((one, other) => other.priority - one.priority);
  const best = ranks[0]?.instance;
  const staying = best?.said.get("nopreempt");
  for (const { said } of instances) {
    const nopreempt = said.get("nopreempt");
    if (nopreempt === undefined) continue;
    if (stateOf(said) === "MASTER") {
      judge.refused(
        nopreempt,
        "keepalived ignores nopreempt with state MASTER, so the virtual IP returns to the " +
          "preferred host; to prevent that, set auto_failback = false",
      );
    } else if (nopreempt !== staying) {
      judge.needless(
        nopreempt,
        "the first instance on the preferred host determines auto_failback",
      );
    }
  }
  judgeRest(unit, ranks, judge);
  const stays = staying !== undefined && best !== undefined && stateOf(best.said) !== "MASTER";
  return { ranks, staysBy: stays ? staying : null };
}

const STATES = /^(MASTER|BACKUP)$/;

export const stateOf = (said: Instance["said"]): string => said.get("state")?.args[0] ?? "BACKUP";

/**
 * Writes the node preferences of a group or resource.
 *
 * @param isWeighted true if a check has a weight. The priorities then become location scores
 * instead of a `prefer` list.
 */
export function writePlace(
  { ranks }: Place,
  unit: Table,
  hosts: readonly Host[],
  isWeighted: boolean,
  judge: Judge,
): void {
  const absent = hosts.filter((host) => host.entries === null);
  if (!isWeighted && absent.length > 0) return writeByState(ranks, unit, absent, judge);
  // Use scores if only some hosts have equal priorities, which a `prefer` list cannot express.
  const distinct = new Set(ranks.map(({ priority }) => priority)).size;
  if (isWeighted || (distinct > 1 && distinct < ranks.length)) {
    writeScores(ranks, unit, absent, judge);
  } else writeOrder(ranks, unit, judge);
  for (const { instance: { said } } of ranks) {
    const state = said.get("state");
    if (state) judge.needless(state, "the node preference determines the initial active node");
  }
}

/**
 * Reports invalid states, and the `state` and `priority` lines of all but the first instance in a
 * sync group.
 */
function judgeRest({ routers }: Unit, ranks: readonly Rank[], judge: Judge): void {
  for (const instance of routers.flat()) {
    const state = instance.said.get("state");
    const priority = instance.said.get("priority");
    if (state !== undefined && !STATES.test(state.args[0] ?? "")) {
      judge.refused(state, "state must be MASTER or BACKUP; keepalived used BACKUP");
    }
    if (ranks.some((rank) => rank.instance === instance)) continue;
    for (const entry of [state, priority]) {
      if (entry) judge.needless(entry, "the first instance of the group determines this setting");
    }
  }
}

function writeScores(
  ranks: readonly Rank[],
  unit: Table,
  absent: readonly Host[],
  judge: Judge,
): void {
  const resource = unit.get("name") ?? "";
  const scores = ranks.map(({ instance: { host, said }, priority }) => ({
    host,
    score: scaled(priority),
    origin: said.get("priority")?.statement ?? `keepalived's default priority: ${USUAL_PRIORITY}`,
  }));
  const gaps = absent.map((host) => ({
    host,
    score: gap("ten times its priority"),
    origin: "(*) a number without quotes",
  }));
  for (const [index, { host, score, origin }] of [...scores, ...gaps].entries()) {
    const table = judge.draft.table("[[location]]");
    if (index === 0) table.note(ARITHMETIC);
    table.set("resource", resource, "").set("node", host.name, "").set("score", score, origin);
  }
}

const ARITHMETIC =
  "As in VRRP, the node with the highest total runs the virtual IP. Scores are ten times " +
  "keepalived's values, so that a priority difference of 1 outweighs stickiness.";

function writeOrder(ranks: readonly Rank[], unit: Table, judge: Judge): void {
  const priorities = ranks.flatMap(({ instance }) => instance.said.get("priority") ?? []);
  const isEven = ranks.length > 1 && ranks.every(({ priority }) => priority === ranks[0]?.priority);
  if (isEven) {
    for (const entry of priorities) judge.needless(entry, "the priority is the same on all hosts");
    return;
  }
  // The least preferred host need not be listed.
  const best = ranks.slice(0, Math.max(1, ranks.length - 1)).map(({ instance }) =>
    instance.host.name
  );
  unit.set(
    "prefer",
    best,
    priorities.length > 0 ? judge.cite(priorities) : "no other host defines this instance",
  );
}

/**
 * Derives the preferred node from `state` if the peer's file is missing. With `nopreempt` that is
 * impossible, because both hosts are BACKUP.
 */
function writeByState(
  ranks: readonly Rank[],
  unit: Table,
  absent: readonly Host[],
  judge: Judge,
): void {
  const [first] = ranks;
  if (first === undefined) return;
  const { host, said } = first.instance;
  const lines = ["state", "priority"].flatMap((word) => said.get(word) ?? []);
  const best = stateOf(said) === "MASTER" ? host : absent[0];
  const isKnown = STATES.test(said.get("state")?.args[0] ?? "") &&
    (best === host || (absent.length === 1 && !said.has("nopreempt")));
  if (isKnown && best !== undefined) {
    unit.set("prefer", [best.name], judge.cite(lines));
    return;
  }
  for (const entry of lines) {
    judge.left(
      entry,
      "cannot determine the preferred node without the files of " +
        'the other hosts; set prefer = ["…"]',
    );
  }
}

/**
 * Writes `auto_failback`, which applies to the whole cluster. If only some units have `nopreempt`,
 * they get infinite stickiness instead.
 *
 * @param tables the table of each unit, in the same order as `places`.
 */
export function writeFailback(
  places: readonly Place[],
  tables: readonly (Table | null)[],
  judge: Judge,
): void {
  const cluster = judge.draft.table("[cluster]");
  const staying = places.flatMap(({ staysBy }) => staysBy ?? []);
  if (staying.length === places.length) {
    cluster.set("auto_failback", false, judge.cite(staying));
    return;
  }
  cluster.set(
    "auto_failback",
    true,
    "VRRP fails back to the preferred host unless nopreempt is set",
  );
  for (const [index, { staysBy }] of places.entries()) {
    if (staysBy !== null) tables[index]?.set("stickiness", "INFINITY", judge.cite([staysBy]));
  }
}
