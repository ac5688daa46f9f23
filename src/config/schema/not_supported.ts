/**
 * Tables, keys and values that belong to the format, but are not supported yet. The message says so
 * instead of calling them unknown. They are never ignored: a setting without effect is worse.
 */
import { own } from "../../base/mod.ts";

/** By the table as messages name it. */
const NOT_SUPPORTED: Readonly<Record<string, readonly string[]>> = {
  "this file": ["ticket"],
};

/** Values that are refused in the same way, by key. */
export const UNSUPPORTED_VALUES = {
  requires: ["unfencing"],
} as const;

export const notSupported = (title: string, key: string): boolean =>
  own(NOT_SUPPORTED, title)?.includes(key) ?? false;
