/**
 * This node's part in a cluster.toml that is given to all nodes (`settings/distributed_file.ts`): it looks
 * whether the file suits this host, and takes it once all nodes are to.
 *
 * A file that is changed by hand afterwards, and read by `systemctl reload hb`, ends that: nodes that come
 * back later do not take the given one any more.
 */
import { digestOfSealed, openText, sealText } from "../config/mod.ts";
import { clip, type Keys, LONGEST_REASON, type NodeName, type Settings } from "../model/mod.ts";
import {
  appliedFile,
  applyFile,
  type DistributedFile,
  givenFile,
  giveVerdict,
  type Verdict,
  verdictsOn,
} from "../settings/mod.ts";
import type { ConfigEffect, ConfigInput } from "./config_io.ts";

type Applied = { readonly key: string; readonly counter: number };

/** This node's copy of the runtime settings, and the one-time requests that it has executed. */
interface LocalSettings {
  readonly settings: Settings;
  hasCarriedOut(request: Applied): boolean;
  noteCarriedOut(request: Applied): void;
}

/** When a setting is written: by this node, at this second since 1970. */
type Now = readonly [by: NodeName, wallSeconds: number];

export const givenOf = (text: string, keys: Keys): DistributedFile => {
  const sealed = sealText(text, keys);
  return { digest: digestOfSealed(sealed), sealed };
};

export class FileDistribution {
  /** The settings that were looked at last. */
  #seen: Settings | null = null;
  /** The file that `io` looks at, or takes; null: none. */
  #underWay: string | null = null;

  constructor(private readonly wishes: LocalSettings) {}

  /** @returns the settings with this node's verdict, and what `io` is to do. */
  settle(
    keys: Keys,
    ...now: Now
  ): { readonly settings: Settings; readonly effects: readonly ConfigEffect[] } {
    const { settings } = this.wishes;
    const idle = { settings, effects: [] };
    if (settings === this.#seen) return idle;
    this.#seen = settings;
    const given = givenFile(settings);
    if (given === null || digestOfSealed(given.sealed) !== given.digest) return idle;
    const { digest } = given;
    const applied = this.#due(digest);
    const said = verdictsOn(digest, settings).get(now[0]);
    if (applied === null && said !== undefined) return idle;
    const task = `${digest} ${applied?.counter ?? ""}`;
    if (task === this.#underWay) return idle;
    this.#underWay = task;
    const text = openText(given.sealed, keys);
    if (!text.ok) {
      const verdict = { digest, word: "cannot", why: text.problem } as const;
      return { settings: this.#finish(verdict, now), effects: [] };
    }
    const take = applied !== null;
    return { settings, effects: [{ kind: "file", digest, text: text.value, take }] };
  }

  /** The counter of the order to take this file, where it has not been carried out here. */
  #due(digest: string): Applied | null {
    const applied = appliedFile(this.wishes.settings);
    return applied?.digest === digest && !this.wishes.hasCarriedOut(applied) ? applied : null;
  }

  /** Takes the answer to a `file` effect. @returns the settings with the verdict. */
  answered(
    { digest, take, problem }: ConfigInput & { kind: "fileAnswered" },
    ...now: Now
  ): Settings {
    const why = clip(problem ?? "", LONGEST_REASON);
    const word = problem !== null ? "cannot" : take ? "has" : "can";
    return this.#finish({ digest, word, why }, now);
  }

  #finish(verdict: Verdict, now: Now): Settings {
    this.#underWay = null;
    const applied = this.#due(verdict.digest);
    if (applied !== null && verdict.word !== "can") this.wishes.noteCarriedOut(applied);
    return giveVerdict(this.wishes.settings, now[0], verdict, ...now);
  }

  /** A file was read. @returns the settings without the given one, where it was changed by hand since. */
  noteRead(text: string, keys: Keys, ...now: Now): Settings {
    const { settings } = this.wishes;
    const applied = appliedFile(settings);
    const isSame = applied === null ||
      keys.some((key) => givenOf(text, [key]).digest === applied.digest);
    return isSame || !this.wishes.hasCarriedOut(applied)
      ? settings
      : applyFile(settings, null, ...now);
  }
}
