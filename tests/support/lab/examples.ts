/** Adapts the manual's examples to the lab's namespaces, which have no systemd. */
import { assert } from "@std/assert";
import type { DemoLab } from "../../../src/cli/demo/lab/mod.ts";

/** Replaces each key of `changes` with its value. Fails if the text does not contain a key. */
export const replaceEach = (text: string, changes: Record<string, string>): string =>
  Object.entries(changes).reduce((before, [from, to]) => {
    assert(before.includes(from), `the text has no ${from}`);
    return before.replaceAll(from, () => to);
  }, text);

export const readExample = (name: string): string =>
  Deno.readTextFileSync(new URL(`../../../config/${name}`, import.meta.url));

/**
 * Installs the example config/NAME.toml in the lab, after adapting its node names, keys file and
 * nginx resource to the lab.
 */
export function configureExample(
  lab: DemoLab,
  name: string,
  changes: Record<string, string>,
): Promise<void> {
  return lab.configure(replaceEach(readExample(`${name}.toml`), {
    "[cluster]": `[cluster]\nkeys = "${lab.directory}/keys"`,
    "node1": "n1",
    "node2": "n2",
    "systemd:nginx": `lsb:${lab.service}`,
    'preflight = ["nginx", "-t"]': "",
    ...changes,
  }));
}
