/**
 * Proves that a standby has every commit that a primary acknowledged, which permits its rewind.
 *
 * The proof concerns two running servers, not their nodes. The record names the start of each, and
 * the proof ends if either has started again: its files may have changed in between.
 */
import { type Database, type DataCopy, type Holder, includesCopy } from "../../../model/mod.ts";
import type { ReplicaRecord } from "../../settings/mod.ts";
import { headOf } from "./floor.ts";

type Proof = Pick<ReplicaRecord, "verified" | "starts" | "startedAt">;

/** @param last the record of the same term, if there is one. */
export function nextProof(
  database: Database,
  last: Proof | null,
  primary: Holder,
  replicas: readonly Holder[],
): Proof {
  const startedAt = database.startOf(primary) ?? last?.startedAt;
  if (!database.isSynchronous) return { startedAt };
  const verified = replicas.filter((one) =>
    database.verifies(primary, one, last?.verified?.includes(one.node) ?? false)
  );
  const starts = verified.flatMap((one) => {
    const known = last?.starts?.[one.node];
    // The primary may still list the connection of the standby's previous server.
    const isNew = known === undefined || hasCaughtUp(database, primary, one);
    const start = isNew ? database.startOf(one) ?? known : known;
    return start === undefined ? [] : [[one.node, start]];
  });
  return {
    startedAt,
    verified: verified.map(({ node }) => node),
    starts: Object.fromEntries(starts),
  };
}

function hasCaughtUp(database: Database, primary: Holder, replica: Holder): boolean {
  const [source, own] = [database.holdingOf(primary), database.holdingOf(replica)];
  return source.kind === "live" && own.kind === "live" && includesCopy(own.copy, source.copy);
}

/** True if the proof in the record of `author` holds for the data that `replica` has now. */
export function isProven(
  database: Database,
  { current, verified = [], starts, startedAt, floor, received }: ReplicaRecord,
  author: Holder,
  replica: Holder,
): boolean {
  const { node } = replica;
  if (starts === undefined || !current.includes(node) || !verified.includes(node)) return false;
  if (database.startOf(author) !== startedAt) return false;
  if (database.startOf(replica) !== starts[node]) return false;
  // A snapshot with memory brings back old data without a start, and a promotion can end early.
  const holding = database.holdingOf(replica);
  return !("copy" in holding) ||
    [floor, received].every((one) => one === undefined || includesCopy(holding.copy, one));
}

/** The next value of `received`. It only grows, and the standby's promotion ends that. */
export function nextReceived(
  database: Database,
  { received }: ReplicaRecord,
  standbys: readonly Holder[],
): DataCopy | undefined {
  return standbys.filter(({ report }) => report?.isPrimary === false)
    .map((one) => database.holdingOf(one))
    .flatMap((holding) =>
      holding.kind === "live" && holding.copy.kind === "data" ? holding.copy : []
    )
    .reduce((most, copy) => most && includesCopy(most, copy) ? most : headOf(copy), received);
}
