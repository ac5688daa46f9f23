/** The type of a function that edits the text of cluster.toml. */
import type { Result } from "../../base/mod.ts";

/** Returns the new text or a problem. It must be pure, because hb repeats it after a conflict. */
export type ConfigEdit = (text: string) => Result<string, string>;
