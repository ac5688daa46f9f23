/** The type of a function that edits the text of cluster.toml. */
import type { Result } from "../../base/mod.ts";

/**
 * Takes the text of cluster.toml, and returns the edited text or an error message. It must be pure,
 * because hb runs it again if the file was changed concurrently.
 */
export type ConfigTextTransform = (text: string) => Result<string, string>;
