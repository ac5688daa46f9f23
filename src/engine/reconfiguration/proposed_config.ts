/** Parses the text of a configuration change before it is committed. */
import { rememberLast } from "../../base/mod.ts";
import { parseConfig } from "../../config/mod.ts";

/** A proposed cluster.toml, or null if it has errors. The request and the trials both read it. */
export const parseProposedConfig = rememberLast((text) => parseConfig(text, "the file").config);
