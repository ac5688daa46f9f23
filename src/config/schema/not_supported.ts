/**
 * Lists the tables, keys and values of cluster.toml that hb recognizes but does not support yet.
 * The error message calls them unsupported instead of unknown. hb never ignores them, because a
 * setting that silently has no effect is worse than an error.
 */
import { getOwnProperty } from "../../base/mod.ts";

/**
 * The unsupported keys of each cluster.toml table. Each table is listed under the name that error
 * messages use for it, which is "this file" for the top level.
 */
const NOT_SUPPORTED: Readonly<Record<string, readonly string[]>> = {
  "this file": ["ticket"],
};

/** The unsupported values of each key. */
export const UNSUPPORTED_CONFIG_VALUES = {
  requires: ["unfencing"],
} as const;

export const isUnsupportedConfigKey = (title: string, key: string): boolean =>
  getOwnProperty(NOT_SUPPORTED, title)?.includes(key) ?? false;
