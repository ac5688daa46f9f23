/**
 * Ranks the options of a service by their flaws (`model/flaw.ts`). Ranks are compared before scores.
 *
 * Scores cannot express this. A negative score would ban the node, and a bonus for the other nodes
 * would lose against an infinite preference, or make an outdated replica eligible for promotion.
 */
import { type Flaw, FLAWS, rankOfFlaws, worstFlaw } from "../../model/mod.ts";
import type { Outlook } from "./outlook.ts";
import type { Copy } from "./terms.ts";

/** The flaws that count against choosing the copy. */
export function flawsAgainst(copy: Copy, { flaws }: Outlook): readonly Flaw[] {
  if (flaws.length === 0) return flaws;
  const { unit: { clone, lastNode }, roleOf } = copy.service;
  // An instance moves only for a better network, and a replica not at all.
  const isInstance = clone !== null && roleOf === null;
  if (isInstance && clone.promoted) return [];
  const isHome = copy.isUp || (clone === null && lastNode === copy.host.name);
  // A first start would otherwise go to the node that boots faster.
  const isFirst = clone === null && lastNode === undefined;
  return flaws.filter(({ kind }) =>
    (!isInstance || FLAWS[kind].network) && !(isHome && FLAWS[kind].isHint) &&
    !(isFirst && kind === "unverified")
  );
}

/** The rank of each option. 0 is best. */
export function ranksOf(
  outlooks: ReadonlyMap<Copy, Outlook>,
  crowds: (copy: Copy) => boolean,
): (copy: Copy) => number {
  if (outlooks.values().every(({ flaws }) => flaws.length === 0)) return () => 0;
  const flawed = [...outlooks].map(([copy, outlook]) => (
    { copy, ...outlook, flaws: flawsAgainst(copy, outlook) }
  ));
  // A hint is no reason to displace a running resource, so an occupied node shares the hints.
  const hints = flawed.flatMap(({ flaws }) => flaws).filter(({ kind }) => FLAWS[kind].isHint);
  const options = flawed.map((one) => (
    {
      ...one,
      rank: rankOfFlaws(one.displaces || crowds(one.copy) ? [...one.flaws, ...hints] : one.flaws),
    }
  ));
  const most = Math.max(...options.map(({ running }) => running));
  const able = options.filter(({ running }) => running === most);
  const bestOf = (some: typeof options): number =>
    some.length === 0 ? 0 : Math.min(...some.map(({ rank }) => rank));
  // No option gains from a rank that is better than the floor.
  const floor = Math.max(
    bestOf(able.filter(({ isMove }) => isMove)),
    bestOf(withGoodData(able)),
  );
  const ranks = new Map(options.map(({ copy, rank }) => [copy, Math.max(rank, floor)]));
  return (copy) => ranks.get(copy) ?? 0;
}

/**
 * The promotion score is the only evidence about the data, so a replica gains nothing from its rank
 * while another has a higher score. The primary's score usually is the highest merely because it is
 * the primary. It therefore does not keep a flawed primary from handing over to the best replica.
 */
function withGoodData<Option extends { readonly copy: Copy }>(options: Option[]): Option[] {
  const merits = (select: (copy: Copy) => boolean): number[] =>
    options.filter(({ copy }) => select(copy)).map(({ copy }) => copy.merit);
  const good = Math.min(
    Math.max(...merits(({ isUp, service, host }) => !isUp && service.unit.lastNode !== host.name)),
    ...merits(({ isUp }) => isUp),
  );
  return options.filter(({ copy }) => copy.merit >= good);
}

/** The flaw that ranks the loser behind the winner, or null. */
export const decidingFlaw = (loser: readonly Flaw[], winner: readonly Flaw[]): Flaw | null =>
  worstFlaw(loser.filter((flaw) => rankOfFlaws([...winner, flaw]) > rankOfFlaws(winner)));
