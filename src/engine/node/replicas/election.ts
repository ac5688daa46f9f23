/**
 * Decides which copies of a database may be promoted while no primary runs.
 *
 * The replica record lists the nodes that had every write. It cannot know what their disks hold
 * now, because a disk may have been restored, erased or left unmounted. So the record is enough only
 * for a *survivor*: a current instance that has kept running. Every other copy must pass a
 * comparison with the record's floor (`floor.ts`), and with every reachable copy, also one that
 * cannot start.
 *
 * Invariant: a copy without an objection is a survivor, or no reachable copy is ahead of it.
 */
import { assert } from "../../../base/mod.ts";
import {
  compareCopies,
  type DataCopy,
  dataCopy,
  type Holding,
  includesCopy,
  lineageOf,
  type NodeName,
  type Objection,
} from "../../../model/mod.ts";

export interface Candidate {
  readonly node: NodeName;
  readonly holding: Holding | { readonly kind: "absent" };
  /** The record lists the node, or there is no record. */
  readonly isCurrent: boolean;
  /** A primary whose server ran outside of hb may have acknowledged writes that a survivor lacks. */
  readonly ranByHand: boolean;
}

export interface Election {
  readonly candidates: readonly Candidate[];
  /** Null before the first promotion. It has no floor if the primary's files had no lineage. */
  readonly record: { readonly primary?: NodeName; readonly floor?: DataCopy } | null;
}

interface Compared extends Candidate {
  readonly copy: DataCopy;
}

const withCopies = (candidates: readonly Candidate[], election: Election): readonly Compared[] =>
  candidates.flatMap((one) =>
    "copy" in one.holding ? { ...one, copy: discounted(one, election) ?? one.holding.copy } : []
  );

/**
 * The copy without its margin, if only that puts it ahead of the last primary's files. The primary
 * wins such a tie, because it logs each write before it sends it.
 */
function discounted({ holding }: Candidate, { candidates, record }: Election): DataCopy | null {
  const primary = candidates.find(({ node }) => node === record?.primary)?.holding;
  if (holding.kind !== "cold" || primary?.kind !== "cold" || !holding.margin) return null;
  const [head, ...ancestors] = lineageOf(holding.copy);
  if (head === undefined || compareCopies(holding.copy, primary.copy) !== "ahead") return null;
  const least = dataCopy({ ...head, end: Math.max(0, head.end - holding.margin) }, ancestors);
  return includesCopy(primary.copy, least) ? least : null;
}

/** Why the candidate's data must not be promoted. The record may exclude its node as well. */
export function objectionTo(candidate: Candidate, election: Election): Objection | null {
  if (candidate.holding.kind === "pending") return { finding: "pending", rival: candidate.node };
  const [own] = withCopies([candidate], election);
  if (own === undefined) return null;
  const others = election.candidates.filter(({ node }) => node !== own.node);
  const rivals = withCopies(others, election);
  if (own.isCurrent && own.holding.kind === "live") {
    return findBetter(own, rivals.filter(({ ranByHand }) => ranByHand));
  }
  const objection = findBetter(own, rivals) ?? findUnread(others, election) ??
    findIncomparable(own, rivals, election) ?? checkFloor(own, election);
  assert(
    objection !== null || rivals.every(({ copy }) => compareCopies(copy, own.copy) !== "ahead"),
    "no copy is ahead of one that may be promoted",
  );
  return objection;
}

/** True if every node's copy is known, and the candidate has all their writes. */
export function isComplete(candidate: Candidate, election: Election): boolean {
  const [own] = withCopies([candidate], election);
  return own !== undefined && own.copy.kind === "data" &&
    election.candidates.every(({ holding }) =>
      "copy" in holding && includesCopy(own.copy, holding.copy)
    );
}

/**
 * True if an outdated replica has more than all current ones, although their disks are intact. That
 * happens if the primary lost its memory.
 */
export function outranksCurrent(candidate: Candidate, election: Election): boolean {
  const [own] = withCopies([candidate], election);
  const current = election.candidates.filter(({ isCurrent }) => isCurrent);
  const floor = election.record?.floor;
  if (own === undefined || current.length === 0) return false;
  return current.every(({ holding }) =>
    holding.kind === "cold" && compareCopies(own.copy, holding.copy) === "ahead" &&
    (floor === undefined ? holding.copy.kind === "data" : includesCopy(holding.copy, floor))
  );
}

function findBetter(own: Compared, rivals: readonly Compared[]): Objection | null {
  const better = rivals.filter(({ copy }) => compareCopies(copy, own.copy) === "ahead");
  const best = better.filter(({ copy }) => better.every((one) => includesCopy(copy, one.copy)));
  const rival = best.find(({ isCurrent }) => isCurrent) ?? best[0] ?? better[0];
  if (rival === undefined) return null;
  return { finding: own.copy.kind === "empty" ? "empty" : "behind", rival: rival.node };
}

/** Without a record, an absent node may have the only data. With one, `KnownRecords` decides. */
function findUnread(others: readonly Candidate[], { record }: Election): Objection | null {
  for (const { node: rival, holding: { kind } } of others) {
    if (kind === "pending" || (kind === "absent" && record === null)) {
      return { finding: kind, rival };
    }
  }
  return null;
}

function findIncomparable(
  own: Compared,
  rivals: readonly Compared[],
  election: Election,
): Objection | null {
  for (const rival of rivals.filter((one) => !isSuperseded(one, election))) {
    const finding = compareCopies(own.copy, rival.copy);
    if (finding !== "equal" && finding !== "ahead") return { finding, rival: rival.node };
  }
  return null;
}

/** True if the cluster has continued without this copy, as without a former primary's last WAL. */
function isSuperseded({ copy, isCurrent }: Compared, { record }: Election): boolean {
  if (copy.kind === "empty") return true;
  const floor = record?.floor;
  return floor?.kind === "data" && copy.kind === "data" ? !includesCopy(copy, floor) : !isCurrent;
}

function checkFloor({ node, copy }: Compared, { record }: Election): Objection | null {
  if (record !== null && copy.kind === "unknown") return { finding: "unknown", rival: node };
  if (record?.floor?.kind !== "data" || includesCopy(copy, record.floor)) return null;
  if (copy.kind !== "data") return { finding: copy.kind, rival: node };
  const isUnrelated = compareCopies(copy, record.floor) === "unrelated";
  return { finding: isUnrelated ? "unrelated" : "behind", rival: node };
}
