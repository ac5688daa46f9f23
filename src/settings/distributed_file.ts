/**
 * A cluster.toml that an operator gives to all nodes (`hb apply`). It goes with the settings, so it reaches
 * each node, also one that was away.
 *
 *     given ─► each node: can | cannot ─► all can: applied ─► each node takes it once: has | cannot
 *
 * The text is sealed: see `config/change/sealed_text.ts`.
 */
import { LONGEST_TEXT, type NodeName, type Settings } from "../model/mod.ts";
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

/** In place of the one before. */
export const giveFile: Writer<[file: DistributedFile]> = (settings, { digest, sealed }, ...now) => {
  const pieces = sealed.match(new RegExp(`.{1,${LONGEST_TEXT}}`, "g")) ?? [];
  const [, before] = KINDS.given.valueIn(settings) ?? [null, 0];
  const places = Array.from({ length: Math.max(before, pieces.length) }, (_, at) => at);
  const said = KINDS.verdict.entriesIn(settings);
  // A host may have been mended since it said that it cannot take this very file.
  const unsaid = said.reduce(
    (all, { names }) => KINDS.verdict.write(all, names, null, ...now),
    settings,
  );
  const written = places.reduce(
    (all, at) => KINDS.givenText.change(all, [String(at)], pieces[at] ?? null, ...now),
    unsaid,
  );
  return KINDS.given.change(written, [], [digest, pieces.length], ...now);
};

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

/** Null: nodes that come back do not take it any more. */
export const applyFile: Writer<[digest: string | null]> = (settings, digest, ...now) =>
  KINDS.applied.write(settings, [], digest, ...now);
