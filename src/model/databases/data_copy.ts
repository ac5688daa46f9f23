/**
 * Compares two copies of a database.
 *
 * A position alone cannot do that, because two primaries that began at the same point count the
 * same positions for different writes. Each promotion therefore begins a *history*: a timeline of
 * PostgreSQL, or a replication ID of Redis. A copy's *lineage* lists the histories that its data has
 * passed through, each with the position at which the copy ends or left it.
 *
 * Invariant: a copy is `ahead` of another, or `equal`, only if it has every write of the other.
 */
import * as v from "valibot";
import { type Infer, LENGTH_LIMITED_TEXT_SCHEMA, WHOLE_NUMBER_SCHEMA } from "../schema.ts";

/** Keeps reports short. Copies that parted earlier than this are not comparable. */
const MAX_HISTORIES = 8;

const SPAN = v.object({ history: LENGTH_LIMITED_TEXT_SCHEMA, end: WHOLE_NUMBER_SCHEMA });

export const DATA_COPY_SCHEMA = v.variant("kind", [
  v.object({ kind: v.literal("unknown") }),
  /** No database, as on a new or unmounted volume. Data that a client has deleted is not empty. */
  v.object({ kind: v.literal("empty") }),
  v.object({
    kind: v.literal("data"),
    /** PostgreSQL's system identifier. Redis has none. */
    identity: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
    /** The latest history comes first. */
    lineage: v.pipe(v.array(SPAN), v.minLength(1)),
  }),
]);

export type Span = Infer<typeof SPAN>;
export type DataCopy = Infer<typeof DATA_COPY_SCHEMA>;

export const UNKNOWN_COPY: DataCopy = { kind: "unknown" };
export const EMPTY_COPY: DataCopy = { kind: "empty" };

export const dataCopy = (
  head: Span,
  ancestors: readonly Span[] = [],
  identity?: string,
): DataCopy => ({
  kind: "data",
  ...identity !== undefined && { identity },
  lineage: [head, ...ancestors].slice(0, MAX_HISTORIES),
});

export const lineageOf = (copy: DataCopy): readonly Span[] =>
  copy.kind === "data" ? copy.lineage : [];

export type CopyComparison =
  | "equal"
  | "ahead"
  | "behind"
  | "diverged"
  | "unrelated"
  | "empty"
  | "unknown";

/** Returns what `one` is in relation to `other`. */
export function compareCopies(one: DataCopy, other: DataCopy): CopyComparison {
  if (one.kind === "unknown" || other.kind === "unknown") return "unknown";
  if (one.kind === "empty") return other.kind === "empty" ? "equal" : "empty";
  if (other.kind === "empty") return "ahead";
  if (one.identity !== other.identity) return "unrelated";
  const hasAll = passesThrough(one.lineage, other.lineage);
  const hasNoMore = passesThrough(other.lineage, one.lineage);
  if (hasAll) return hasNoMore ? "equal" : "ahead";
  if (hasNoMore) return "behind";
  const haveMet = one.lineage.some(({ history }) =>
    other.lineage.some((span) => span.history === history)
  );
  return haveMet ? "diverged" : "unknown";
}

/** True if `one` is known to have every write of `other`. */
export const includesCopy = (one: DataCopy, other: DataCopy): boolean =>
  ["equal", "ahead"].includes(compareCopies(one, other));

const passesThrough = (lineage: readonly Span[], [head]: readonly Span[]): boolean =>
  lineage.some(({ history, end }) => history === head?.history && end >= head.end);
