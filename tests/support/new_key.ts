/** Provides a key that the last release lacks, because the schema does not always have one. */
import { CLUSTER_TOML_SCHEMA } from "../../src/config/schema/cluster_schema.ts";
import { newKey } from "../../src/config/schema/decode.ts";

/** Marks `fencing.allow_vm_watchdog` as new in 0.11.0, until the result is disposed. */
export function markKeyAsNew(): Disposable {
  const key = CLUSTER_TOML_SCHEMA.keys!["fencing"]!.read.form!.keys!["allow_vm_watchdog"]!;
  Object.assign(key, newKey("0.11.0", key));
  return { [Symbol.dispose]: () => Reflect.deleteProperty(key, "since") };
}
