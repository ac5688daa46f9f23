/**
 * Masks the secrets in the source text of cluster.toml. `hb config` masks the same values in the
 * parsed configuration, but the source also has comments and templates.
 */
import { parseConfig, type Span, spansOf, tomlValue } from "../config/mod.ts";
import {
  assert,
  blotted,
  isSecretName,
  nodeName,
  ok,
  refuse,
  type Result,
  secretsAmong,
} from "../model/mod.ts";
import { askAgents } from "./ask_agents.ts";
import { cleaned } from "./report_secrets.ts";
import type { World } from "./world.ts";

const MASK = "****";

/** Preserves the line numbers. Refuses an invalid configuration, whose secrets are unknown. */
export async function redactToml(
  text: string,
  name: string,
  world: World,
): Promise<Result<string, string>> {
  const { config, problems } = parseConfig(text, name);
  if (config === null) {
    // The message is omitted because it may quote a secret.
    const error = problems.find(({ severity }) => severity === "error");
    return refuse(`${name} has an error at line ${error?.line}, column ${error?.column}`);
  }
  const facts = world.hostFacts(config.keysFile);
  const agents = await askAgents(config, nodeName(world.hostname()), facts, world);
  const privateNames = [...agents.values()]
    .flatMap((metadata) => metadata.ok ? metadata.value.parameters : [])
    .flatMap(({ name, secret }) => secret ? [name] : []);
  return ok(maskSpans(text, privateNames));
}

function maskSpans(text: string, privateNames: readonly string[]): string {
  const spans = spansOf(text);
  assert(spans !== null, "a valid configuration is valid TOML");
  const secrets = secretsIn(spans, privateNames);
  let [result, position] = ["", 0];
  for (const span of spans) {
    const masked = mask(span, secrets, privateNames);
    if (masked === span.value) continue;
    const [start, end] = span.range;
    const lineEnds = text.slice(start, end).replace(/[^\n]/g, "");
    result += text.slice(position, start) + (span.path === null ? masked : tomlValue(masked)) +
      lineEnds;
    position = end;
  }
  return result + text.slice(position);
}

/** An array counts as one command line, because `--password` precedes the element to mask. */
function secretsIn(spans: readonly Span[], privateNames: readonly string[]): readonly string[] {
  const byKey = Map.groupBy(
    spans.filter(({ path }) => path !== null),
    ({ path }) => JSON.stringify(typeof path?.at(-1) === "number" ? path.slice(0, -1) : path),
  );
  const secrets = [...byKey.values()].flatMap((words) => {
    const key = String(words[0]?.path?.at(-1));
    // The arguments of a Heartbeat script follow its name, separated by "::".
    const line = words.flatMap(({ value }) => key === "agent" ? value.split("::") : value);
    return secretsAmong({ [key]: line.join(" ") }, privateNames);
  });
  return [...new Set(secrets)].toSorted((one, other) => other.length - one.length);
}

function mask(
  { path, value }: Span,
  secrets: readonly string[],
  privateNames: readonly string[],
): string {
  if (path === null) return cleaned(value, secrets);
  const key = String(path.at(-1));
  if (path.includes("params")) {
    return isSecretName(key) || privateNames.includes(key) ? MASK : blotted(value, secrets);
  }
  if (path[2] === "check" && path[3] === "headers") return MASK;
  if (path[2] === "check" && key === "http") return value.replace(/\?.*/, `?${MASK}`);
  if (path[0] === "alert" && path[2] === "headers") return MASK;
  if (path[0] === "alert" && path[2] === "webhook") return `${new URL(value).origin}/${MASK}`;
  // Masking a name that happens to equal a password would reveal that password.
  const isCommand = ["agent", "command", "panic", "preflight"].some((name) => path.includes(name));
  return isCommand ? blotted(value, secrets) : value;
}
