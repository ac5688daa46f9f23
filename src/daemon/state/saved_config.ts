/**
 * Saves the active configuration in the state directory. A restarted daemon then still has the
 * quorum configuration that the nodes agreed on, even if cluster.toml has changed. The file is
 * JSON. It contains the configuration as TOML text, which every hb version can read:
 *
 *     {"format":1,"number":3,"inForce":"[cluster]\n…","next":null}
 */
import * as v from "valibot";
import { parseConfig } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  type ClusterConfig,
  type Infer,
  MAX_EPOCH,
  type NodeName,
  wholeNumberSchemaUpTo,
} from "../../model/mod.ts";
import type { Effect, SavedConfigState } from "../../engine/node/mod.ts";

const SAVED_CONFIG_TEXTS_SCHEMA = v.object({
  format: v.literal(1),
  number: wholeNumberSchemaUpTo(MAX_EPOCH),
  inForce: v.string(),
  next: v.nullable(v.string()),
});

export const SAVED_CONFIG_UNUSABLE_WARNING =
  "Cannot restore the saved configuration: this version of hb cannot parse it, or it does " +
  "not list this node. Using cluster.toml instead";

/** The TOML text of the active configuration (`inForce`), and of the next one during a change. */
export type SavedConfigTexts = Infer<typeof SAVED_CONFIG_TEXTS_SCHEMA>;

export function parseSavedConfigTexts(text: string): Result<SavedConfigTexts, string> {
  try {
    const read = v.safeParse(SAVED_CONFIG_TEXTS_SCHEMA, JSON.parse(text));
    return read.success ? ok(read.output) : refuse("it does not contain an active configuration");
  } catch {
    return refuse("it is corrupt");
  }
}

/** Maps each parsed configuration to its source text. */
export class ConfigSourceTexts {
  readonly #texts = new WeakMap<ClusterConfig, string>();

  note(config: ClusterConfig, text: string): void {
    this.#texts.set(config, text);
  }

  /** Returns the source text, or an empty string if it is unknown. */
  of(config: ClusterConfig): string {
    return this.#texts.get(config) ?? "";
  }

  /**
   * Parses the saved configurations. Returns null if one of them is invalid for this hb version, or
   * does not list the node `self`.
   */
  parse({ inForce, number, next }: SavedConfigTexts, self: NodeName): SavedConfigState | null {
    const [first, second] = [
      this.#parse(inForce, self),
      next === null ? null : this.#parse(next, self),
    ];
    if (first === null || (next !== null && second === null)) return null;
    return { active: first, number, next: second };
  }

  #parse(text: string, self: NodeName): ClusterConfig | null {
    const { config } = parseConfig(text, "saved configuration");
    if (config === null || !config.nodes.some(({ name }) => name === self)) return null;
    this.note(config, text);
    return config;
  }

  print({ active, number, next }: Effect & { kind: "config" }): string {
    const kept: SavedConfigTexts = {
      format: 1,
      number,
      inForce: this.of(active),
      next: next === null ? null : this.of(next),
    };
    return `${JSON.stringify(kept)}\n`;
  }
}
