/** Adds stateless resources to a generated run, and leaves its other random choices unchanged. */
import { Random } from "../../../src/base/mod.ts";
import { formatConfigAsToml, parseConfig } from "../../../src/config/mod.ts";
import { parseConfigLines } from "./config.ts";
import type { RunSpec } from "./run_spec.ts";

/** Makes one member stateless in about half of the groups that are not cloned. */
export function withStateless(spec: RunSpec): RunSpec {
  const random = new Random(spec.seed + 2);
  const { groups, clones } = spec.config;
  const headers = groups
    .filter(({ name }) => clones.every(({ of }) => of as string !== name) && random.chance(0.5))
    .map(({ members }) => `[[resource]]\nname = "${random.pick(members)}"\n`);
  if (headers.length === 0) return spec;
  const text = headers.reduce((text, header) => {
    if (!text.includes(header)) throw new Error(`cluster.toml lacks ${header}`);
    const changed = text.replace(header, `${header}stateless = true\n`);
    // hb rejects the key on some members, such as a virtual IP.
    return parseConfig(changed, "cluster.toml").config === null ? text : changed;
  }, formatConfigAsToml(spec.config));
  return { ...spec, config: parseConfigLines([text]) };
}
