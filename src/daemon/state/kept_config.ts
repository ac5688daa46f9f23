/**
 * The configuration in force, kept beside the saved state. So the terms that nodes have agreed on go on
 * after a restart, though cluster.toml has been changed meanwhile. It is kept as cluster.toml's text, for
 * every version reads that.
 *
 *     {"format":1,"number":3,"inForce":"[cluster]\n…","next":null}
 */
import * as v from "valibot";
import { parseConfig } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { type ClusterConfig, MAX_EPOCH, type NodeName, type Read, upTo } from "../../model/mod.ts";
import type { Effect, KeptConfig } from "../../engine/node/mod.ts";

const KEPT = v.object({
  format: v.literal(1),
  number: upTo(MAX_EPOCH),
  inForce: v.string(),
  next: v.nullable(v.string()),
});

export const NOT_RESUMED =
  "Cannot restore the saved configuration: this version of hb cannot parse it, or it does " +
  "not list this node. Using cluster.toml instead";

/** Texts of cluster.toml. */
export type SavedConfigTexts = Read<typeof KEPT>;

export function readKeptTexts(text: string): Result<SavedConfigTexts, string> {
  try {
    const read = v.safeParse(KEPT, JSON.parse(text));
    return read.success ? ok(read.output) : refuse("it does not contain an active configuration");
  } catch {
    return refuse("it is corrupt");
  }
}

/** The text that each configuration was read from. */
export class ConfigTexts {
  readonly #texts = new WeakMap<ClusterConfig, string>();

  note(config: ClusterConfig, text: string): void {
    this.#texts.set(config, text);
  }

  /** Empty: it was read from none. */
  of(config: ClusterConfig): string {
    return this.#texts.get(config) ?? "";
  }

  /** Null: this hb does not understand what was in force, or `self` is not in it. */
  parse({ inForce, number, next }: SavedConfigTexts, self: NodeName): KeptConfig | null {
    const [first, second] = [
      this.#parse(inForce, self),
      next === null ? null : this.#parse(next, self),
    ];
    if (first === null || (next !== null && second === null)) return null;
    return { inForce: first, number, next: second };
  }

  #parse(text: string, self: NodeName): ClusterConfig | null {
    const { config } = parseConfig(text, "saved configuration");
    if (config === null || !config.nodes.some(({ name }) => name === self)) return null;
    this.note(config, text);
    return config;
  }

  print({ inForce, number, next }: Effect & { kind: "config" }): string {
    const kept: SavedConfigTexts = {
      format: 1,
      number,
      inForce: this.of(inForce),
      next: next === null ? null : this.of(next),
    };
    return `${JSON.stringify(kept)}\n`;
  }
}
