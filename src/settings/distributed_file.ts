/**
 * A cluster.toml that an hb without transactions distributed with `hb apply`. This version reads it for
 * a rolling upgrade, and never writes a new one.
 *
 *     given ─► each node: can | cannot ─► all can: applied ─► each node takes it once: has | cannot
 *
 * The text is sealed: see `config/change/sealed_text.ts`.
 */
import type { NodeName, Settings } from "../model/mod.ts";
import type { Writer } from "./setting_kind.ts";
import { KINDS, type Verdict } from "./setting_kinds.ts";

export interface DistributedFile {
  /** Of the sealed text. */
  readonly digest: string;
  readonly sealed: string;
}

/** Null: no file was given. */
export const givenDigest = (settings: Settings): string | null =>
  KINDS.given.valueIn(settings)?.[0] ?? null;

/** Null: there is none. Where only a part of it has come, the digest is another. */
export function givenFile(settings: Settings): DistributedFile | null {
  const given = KINDS.given.valueIn(settings);
  if (given === null) return null;
  const [digest, count] = given;
  const pieces = Array.from(
    { length: count },
    (_, at) => KINDS.givenText.valueIn(settings, String(at)) ?? "",
  );
  return { digest, sealed: pieces.join("") };
}

export const giveVerdict: Writer<[node: NodeName, verdict: Verdict]> = (
  settings,
  node,
  verdict,
  ...now
) => KINDS.verdict.change(settings, [node], verdict, ...now);

/** What each node has said of that file. */
export const verdictsOn = (digest: string, settings: Settings): ReadonlyMap<NodeName, Verdict> =>
  new Map(
    KINDS.verdict.entriesIn(settings)
      .filter(({ value }) => value.digest === digest)
      .map(({ names: [node], value }) => [node, value]),
  );

/** The file that all nodes take, by the setting's key and counter: each takes it once. */
export interface AppliedFile {
  readonly key: string;
  readonly counter: number;
  readonly digest: string;
}

export function appliedFile(settings: Settings): AppliedFile | null {
  const digest = KINDS.applied.valueIn(settings);
  const key = KINDS.applied.keyOf([]);
  const counter = settings[key]?.stamp.counter;
  return digest === null || counter === undefined ? null : { key, counter, digest };
}

/** Returning nodes no longer install the file. */
export const withdrawFile: Writer<[]> = (settings, ...now) =>
  KINDS.applied.write(settings, [], null, ...now);
