/**
 * Converts between the keys of cluster.toml and the field names of `ClusterConfig`, such as
 * `auto_failback` and `autoFailback`.
 */
import { getOrInsertComputed, getOwnProperty } from "../../base/mod.ts";

/**
 * The keys of cluster.toml whose field name in `ClusterConfig` is not simply their camel-case form.
 */
const IRREGULAR_NAMES = {
  keys: "keysFile",
  max: "cloneMax",
  min: "cloneMin",
  node_max: "cloneNodeMax",
  nodes: "targets",
  symmetric_cluster: "symmetric",
  unique: "globallyUnique",
} as const;

export type ConfigFieldName<Key> = Key extends keyof typeof IRREGULAR_NAMES
  ? (typeof IRREGULAR_NAMES)[Key]
  : Key extends string ? Camel<Key>
  : never;

type Camel<Key extends string> = Key extends `${infer First}_${infer Rest}`
  ? `${First}${Capitalize<Camel<Rest>>}`
  : Key;

const FIELDS = new Map<string, string>();

/** @param key a key of the schema, never one from a file, because the result is kept. */
export const configFieldOfTomlKey = (key: string): string =>
  getOrInsertComputed(FIELDS, key, fieldOf);

const fieldOf = (key: string): string =>
  getOwnProperty(IRREGULAR_NAMES, key) ??
    key.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());

/** Converts a field name of `ClusterConfig` to its key in cluster.toml. */
export const tomlKeyOfField = (name: string): string =>
  Object.entries(IRREGULAR_NAMES).find(([, other]) => other === name)?.[0] ??
    name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
