/**
 * The version and commit of this executable. `deno task build` generates its own copy of this file.
 */
import manifest from "../../deno.json" with { type: "json" };

export interface BuildInfo {
  readonly version: string;
  /** The short commit ID, or `source` if hb runs from a checkout. */
  readonly commit: string;
}

export const BUILD: BuildInfo = { version: manifest.version, commit: "source" };
