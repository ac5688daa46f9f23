/**
 * What keepalived tracks, as hb does it: a check that runs on every node and keeps its answer as an
 * attribute of that node, and what the address makes of it. That is VRRP's own arithmetic: a failure
 * without a weight takes the address away from a node, one with a weight takes it off its score.
 */
import { type Definition, definitionOf } from "./definition.ts";
import type { Entry } from "./entry.ts";
import { type Host, nameOrNull } from "./host.ts";
import type { Judge } from "./judge.ts";
import { scaled } from "./place.ts";
import type { Tracked } from "./tracked.ts";

/** What one check does to one unit. */
export interface CheckEffect {
  /** When it counts against a node: `eth1-up eq 0`. */
  readonly rule: string;
  /** Null: the node cannot have it at all. */
  readonly score: number | null;
  readonly tracked: readonly Tracked[];
  /** Where the weight is said apart. */
  readonly weighedBy: readonly Entry[];
}

export class Checks {
  /** By kind and name of what is tracked. */
  readonly #known = new Map<string, { check: string; definition: Definition } | null>();

  constructor(readonly hosts: readonly Host[], readonly judge: Judge) {}

  /** @param tracked by all instances of one unit, which are on these hosts. */
  effectsOf(tracked: readonly Tracked[], hosts: ReadonlySet<Host>): readonly CheckEffect[] {
    const groups = Map.groupBy(tracked, keyOf);
    return [...groups.values()].flatMap((same): readonly CheckEffect[] => {
      const [first] = same;
      const known = first && this.#checkOf(first);
      if (!known) return [];
      const { value, isReversed } = first.weight ?? known.definition.weight;
      // All nodes make the check, so what a success adds everywhere else a failure takes away here.
      const score = Math.abs(scaled(value)) * (isReversed ? 1 : -1);
      const answer = value === 0 && isReversed ? 1 : 0;
      const own = new Set(same.map(({ host }) => host));
      return [{
        rule: `${own.size < hosts.size ? `${isOneOf(own)} and ` : ""}${known.check} eq ${answer}`,
        score: value === 0 ? null : score,
        tracked: same,
        weighedBy: first.weight === null ? known.definition.lines.weight : [],
      }];
    });
  }

  writeEffects(resource: string, effects: readonly CheckEffect[]): void {
    for (const { rule, score, tracked, weighedBy } of effects) {
      const lines = [...tracked.map(({ entry }) => entry), ...weighedBy];
      this.judge.draft.table("[[location]]")
        .set("resource", resource, this.judge.cite(lines))
        .set("rule", rule, "0 means that the check failed")
        .set(
          "score",
          score ?? "-INFINITY",
          score === null ? "" : "ten times the weight",
        );
    }
  }

  #checkOf(tracked: Tracked): { check: string; definition: Definition } | null {
    const key = keyOf(tracked);
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const definition = definitionOf(tracked, this.hosts, this.judge);
    const check = definition && { check: this.#write(tracked, definition), definition };
    this.#known.set(key, check);
    return check;
  }

  #write({ kind, name: tracked }: Tracked, definition: Definition): string {
    const { command, params, interval, lines } = definition;
    const name = this.judge.draft.freeName(kind === "track_interface" ? `${tracked}-up` : tracked);
    const origin = (entries: readonly Entry[]) =>
      entries.length > 0 ? this.judge.cite(entries) : "";
    const table = this.judge.draft.table("[[resource]]");
    if (kind === "track_script" && this.#known.size === 0) table.note(EXIT_STATUS);
    table
      .set("name", name, origin(lines.block))
      .set("agent", "ocf:hb:check", `sets the node attribute ${name} to 1 (passed) or 0 (failed)`)
      .set("params", { command, ...params }, origin(lines.command))
      .set("monitor", `${interval}s`, origin(lines.interval));
    // Else it would be ended after 20 s, for the agent advises that.
    const longest = Number(params["timeout"] ?? interval);
    if (longest > 15) {
      table.inner("operation").set("name", "monitor", "")
        .set(
          "timeout",
          `${Math.min(longest + 5, 86_400)}s`,
          "longer than the time allowed for the command",
        );
    }
    const clone = this.judge.draft.freeName(`${name}-everywhere`);
    this.judge.draft.table("[[clone]]").set("name", clone, "").set("of", name, "");
    return name;
  }
}

/** Many scripts of the field do that, for want of another way to get rid of the address. */
const EXIT_STATUS = "(*) The check must report failure through its exit status. If your script " +
  "stops keepalived, change it to exit 1 instead.";

/** For a check that not all hosts go by, as where their cards are named differently. */
function isOneOf(hosts: ReadonlySet<Host>): string {
  const names = [...hosts].map(({ name }) =>
    `#uname eq ${nameOrNull(name) === name ? name : `"${name}"`}`
  );
  return names.length === 1 ? names.join() : `(${names.join(" or ")})`;
}

const keyOf = ({ kind, name }: Tracked): string => `${kind} ${name}`;
