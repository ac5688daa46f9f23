/**
 * Converts between the keys of cluster.toml and the field names of `ClusterConfig`, such as
 * `auto_failback` and `autoFailback`.
 */
import { own } from "../../base/mod.ts";

/** The keys whose field name is not simply their camel-case form. */
const OTHERWISE = {
  keys: "keysFile",
  max: "cloneMax",
  min: "cloneMin",
  node_max: "cloneNodeMax",
  nodes: "targets",
  symmetric_cluster: "symmetric",
  unique: "globallyUnique",
} as const;

export type ModelName<Key> = Key extends keyof typeof OTHERWISE ? (typeof OTHERWISE)[Key]
  : Key extends string ? Camel<Key>
  : never;

type Camel<Key extends string> = Key extends `${infer First}_${infer Rest}`
  ? `${First}${Capitalize<Camel<Rest>>}`
  : Key;

export const modelName = (key: string): string =>
  own(OTHERWISE, key) ?? key.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());

/** The inverse of `modelName`. */
export const fileKey = (name: string): string =>
  Object.entries(OTHERWISE).find(([, other]) => other === name)?.[0] ??
    name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
