/**
 * Checks a settled cluster against the promises of docs/operate/placement.md, by trying every other
 * placement. It shares no code with the scheduler.
 */
import type { Site, Tie } from "./site.ts";

/** The node of each single resource that is up. For the database, it is the primary's. */
export type Layout = Readonly<Record<string, string | undefined>>;

export interface Facts {
  readonly online: readonly string[];
  /** The promotion scores, by node. */
  readonly merits: Readonly<Record<string, number>>;
  readonly unmanaged: readonly string[];
  /** These lists have entries of the form `RESOURCE NODE`. */
  readonly failed: readonly string[];
  readonly stuck: readonly string[];
  readonly instances: readonly string[];
}

export interface Case extends Facts {
  readonly site: Site;
  readonly before: Layout;
  readonly after: Layout;
  /** Each is `ACTION RESOURCE NODE`. */
  readonly actions: readonly string[];
}

/** Returns the broken promises. Each begins with the promise's name. */
export function judge(given: Case): readonly string[] {
  const { site, online, merits, unmanaged, failed, stuck, instances, before, after } = given;
  const ids = site.resources.filter(({ kind }) => kind !== "clone").map(({ id }) => id);
  const ties: readonly Tie[] = [
    ...site.ties,
    ...site.resources.flatMap(({ id: resource, after: other }) =>
      other ? { resource, other, role: null, score: Infinity, isOrdered: true } : []
    ),
  ];
  const needs = ties.filter(({ score, role }) => score === Infinity && role !== "unpromoted");
  const supportsOf = (some: readonly string[], by = needs) =>
    closure(some, by, "resource", "other");
  const dependentsOf = (some: readonly string[], by = needs) =>
    closure(some, by, "other", "resource");
  const isStuck = (id: string, layout: Layout): boolean => stuck.includes(`${id} ${layout[id]}`);
  const held = ids.filter((id) => unmanaged.includes(id) || isStuck(id, after));
  // hb cannot stop a resource before those that are ordered after it.
  const fixed = new Set([
    ...held,
    ...supportsOf(held.filter((id) => after[id]), ties.filter(({ isOrdered }) => isOrdered)),
  ]);
  const allows = (id: string, node: string): boolean =>
    online.includes(node) && ![...site.bans, ...failed, ...stuck].includes(`${id} ${node}`);

  function holds({ resource, other, role, score }: Tie, layout: Layout): boolean {
    const node = layout[resource]!;
    const isThere = other === "proxy" || role === "unpromoted"
      ? instances.includes(`${other} ${node}`) && layout[other] !== node
      : layout[other] === node;
    if (score < 0) return !isThere;
    if (!stuck.includes(`${other} ${node}`)) return isThere;
    // A resource that runs already may stay beside a failed support that has no working copy.
    const hasOther = (other === "proxy" || role === "unpromoted") &&
      online.some((one) =>
        allows(other, one) && instances.includes(`${other} ${one}`) && layout[other] !== one
      );
    return isThere && !hasOther && before[resource] === node &&
      !given.actions.includes(`start ${resource} ${node}`);
  }

  /** Why the resource must not be where the layout has it. */
  function objectionTo(id: string, layout: Layout): string | undefined {
    const node = layout[id];
    if (node === undefined || fixed.has(id)) return undefined;
    if (!allows(id, node)) return "it is excluded";
    if (id === "db" && merits[node]! < 0) return "it is not eligible";
    const { size, after: leader } = site.resources.find((one) => one.id === id)!;
    const used = site.resources.reduce(
      (sum, one) => sum + (layout[one.id] === node ? one.size : 0),
      0,
    );
    if (size > 0 && used > site.capacity) return "the node is full";
    if (leader && before[id] !== node && !allows(leader, node)) return "its group is excluded";
    // The colocations of a group hold for each of its members.
    const broken = ties.find((tie) =>
      [id, leader].includes(tie.resource) && !Number.isFinite(tie.score) &&
      !holds({ ...tie, resource: id }, layout)
    );
    return broken && `of its tie to ${broken.other}`;
  }
  const isValid = (layout: Layout): boolean =>
    ids.every((id) => !objectionTo(id, layout)) &&
    // A resource that cannot move is not abandoned either.
    ties.every((tie) =>
      !fixed.has(tie.resource) || !layout[tie.resource] || Number.isFinite(tie.score) ||
      holds(tie, layout) || !holds(tie, after)
    );

  /** The valid layouts in which all of `free` run, and the others are as in `base`. */
  const layoutsFor = (free: Iterable<string>, base: Layout): readonly Layout[] =>
    [...free].filter((id) => ids.includes(id) && !fixed.has(id)).reduce<readonly Layout[]>(
      (all, id) => all.flatMap((one) => online.map((node) => ({ ...one, [id]: node }))),
      [base],
    ).filter(isValid);

  const bundleOf = (id: string): ReadonlySet<string> =>
    dependentsOf(
      [id],
      [...needs, ...needs.map(reversed)].filter((tie) => tie.resource !== "proxy"),
    );
  /** The manual's exception: resources that must run together, but that no node could ever hold. */
  function isImpossible(id: string): boolean {
    const bundle = bundleOf(id);
    const size = site.resources.reduce((sum, one) => sum + (bundle.has(one.id) ? one.size : 0), 0);
    return size > site.capacity ||
      ties.some(({ resource, other, role, score }) =>
        bundle.has(resource) && bundle.has(other) &&
        score === (role === "unpromoted" ? Infinity : -Infinity)
      );
  }

  const found: string[] = [];
  for (const id of ids) {
    const objection = objectionTo(id, after);
    if (objection) found.push(`constraint: ${id} runs on ${after[id]}, although ${objection}`);
    if (after[id] !== undefined || fixed.has(id)) continue;
    const [better] = layoutsFor(supportsOf([id]), after);
    if (better && !isImpossible(id)) found.push(`down: ${id} could run: ${JSON.stringify(better)}`);
  }
  for (const { id } of site.resources.filter(({ kind }) => kind !== "single")) {
    const idle = online.find((node) => allows(id, node) && !instances.includes(`${id} ${node}`));
    if (idle && !stuck.some((one) => one.startsWith(id))) found.push(`down: ${id} on ${idle}`);
  }

  const primary = after["db"];
  if (primary !== undefined && primary !== before["db"]) {
    const together = bundleOf("db");
    const worth = (node: string): number =>
      merits[node]! +
      50 * site.resources.filter((one) => together.has(one.id) && one.prefers === node).length;
    // The other resources give way, unless they hold capacity or are avoided.
    const stays = (id: string): boolean =>
      fixed.has(id) || !dependentsOf(
        [...together],
        ties.filter(({ score }) => !Number.isFinite(score)),
      ).has(id) ||
      site.capacity < Infinity;
    const base = Object.fromEntries(ids.filter(stays).map((id) => [id, after[id]]));
    const better = layoutsFor([...together].filter((id) => after[id]), base).map((one) =>
      one["db"]!
    )
      .find((node) => merits[node]! > merits[primary]! && merits[node]! > worth(primary));
    if (better && !isImpossible("db")) {
      found.push(`data: ${primary} was promoted instead of ${better}`);
    }
  }

  // A stop needs a cause in the resource itself, or in one that is tied to it.
  const causes = ids.filter((id) =>
    (before[id] ? objectionTo(id, before) || isStuck(id, before) : after[id]) ||
    (id === "db" && merits[after[id]!]! > merits[before[id]!]!)
  );
  const reach = ties.filter(({ other }) => other !== "proxy");
  const pulling = reach.filter(({ score }) => !Number.isFinite(score)).map(reversed);
  const excused = dependentsOf(
    [
      ...causes,
      // A colocation with a role outweighs the default stickiness.
      ...ties.filter((tie) =>
        (!Number.isFinite(tie.score) || tie.role && tie.score > 0) && before[tie.resource] &&
        !holds(tie, before)
      )
        .map(({ resource }) => resource),
    ],
    [...reach, ...pulling],
  );
  for (const [action, id = "", node = ""] of given.actions.map((one) => one.split(" "))) {
    if (action === "start" || action === "promote" || action === "migrate_from") continue;
    const isInstance = id.length > 1 && action === "stop";
    if (isInstance ? allows(id, node) : !excused.has(id)) {
      found.push(`needless: ${action} of ${id} on ${node}`);
    }
  }
  return found;
}

const reversed = (tie: Tie): Tie => ({ ...tie, resource: tie.other, other: tie.resource });

function closure(
  first: readonly string[],
  ties: readonly Tie[],
  from: "resource" | "other",
  to: "resource" | "other",
): ReadonlySet<string> {
  const all = new Set(first);
  for (const id of all) for (const tie of ties) if (tie[from] === id) all.add(tie[to]);
  return all;
}
