/**
 * Blots out the values of secret parameters wherever a program repeats them.
 *
 * Agents print the command lines that they run. So passwords could get into log, state file, datagrams and
 * status port. They are blotted out where the output of an agent comes in.
 */

/** Sources: the parameters of resource-agents and fence-agents 4.12, and of cluster-glue 1.0.12. */
export const isSecretName = (name: string): boolean =>
  (/pass|secret|token|communit|credential|(^|[_-])psk$/i.test(name) || isKeyName(name)) &&
  !/script|method|file|path|dir|public/i.test(name);

const isKeyName = (name: string): boolean =>
  /(^|[_-])key$|(api|access|private|account|auth|encryption|shared)key$/i.test(name);

/** Characters. A shorter secret protects nothing, and blotting it out would spoil ordinary words. */
const SHORTEST = 3;

/**
 * The secrets among an agent's parameters, in each form in which a program may print them. The longest come
 * first, for one may be a part of another.
 *
 * @param named parameters that the agent's meta-data calls private.
 */
export function secretsAmong(
  params: Readonly<Record<string, string>>,
  named: readonly string[] = [],
): readonly string[] {
  const secrets = Object.entries(params).flatMap(([name, value]) => {
    if (named.includes(name)) return [value];
    // The path of a key's file is no secret.
    if (isKeyName(name) && value.startsWith("/")) return [];
    return isSecretName(name) ? [value] : secretsWithin(value);
  });
  return [...new Set(secrets.flatMap(writtenWays))].filter(({ length }) => length >= SHORTEST)
    .toSorted((one, other) => other.length - one.length);
}

/** It matches from the beginning of a word only, or long words would take very long. */
const OPTION = /(?<![\w-])(?:([\w-]+)=|([\w-]*--[\w-]+)\s+)("[^"]*"|'[^']*'|[^\s,;&]+)/g;

/** `//user:SECRET@host`, `username=x,password=SECRET` as of mounts, `--password SECRET`. */
function secretsWithin(value: string): readonly string[] {
  const inUrls = [...value.matchAll(/:\/\/[^\s/:@]*:([^\s/@]+)@/g)].map(([, secret = ""]) =>
    secret
  );
  const options = [...value.matchAll(OPTION)]
    .filter(([, name, option = ""]) => isSecretName(name ?? option))
    .map(([, , , secret = ""]) => secret.replace(/^(["'])(.*)\1$/, "$2"));
  return [...inUrls, ...options];
}

/** The secret itself, each of its lines, and both as escaped in a URL, in JSON and in a shell trace. */
const writtenWays = (secret: string): readonly string[] => {
  const lines = secret.split(/[\r\n]+/);
  const whole = lines.length > 1 ? [...lines, secret] : lines;
  return whole.flatMap((text) => [
    text,
    encodeURIComponent(text.toWellFormed()),
    JSON.stringify(text).slice(1, -1),
    text.replaceAll("'", "'\\''"),
  ]);
};

/** Replaces a secret in all output. */
export const REDACTED = "****";

/** The text without the secrets. @param cut a secret at an edge of the text may have been cut in two. */
export function redact(text: string, secrets: readonly string[], cut = false): string {
  const whole = secrets.reduce((rest, secret) => rest.replaceAll(secret, REDACTED), text);
  return cut ? withoutEdges(whole, secrets) : whole;
}

/** Stands for a character whose bytes were cut in two. */
const BROKEN = "\uFFFD";

function withoutEdges(text: string, secrets: readonly string[]): string {
  const broken = text.startsWith(BROKEN) ? 1 : 0;
  const inside = text.slice(broken);
  const start = Math.max(0, ...secrets.map((secret) => endAtStart(secret, inside)));
  const rest = inside.slice(start);
  const end = Math.max(0, ...secrets.map((secret) => endAtStart(rest, secret)));
  return [
    start === 0 ? text.slice(0, broken) : REDACTED,
    end === 0 ? rest : `${rest.slice(0, -end)}${REDACTED}`,
  ].join("");
}

/** How many characters at the end of `one` are the beginning of `other`; 0: too few to be sure. */
function endAtStart(one: string, other: string): number {
  for (let length = Math.min(one.length, other.length); length >= SHORTEST; length -= 1) {
    if (other.startsWith(one.slice(-length))) return length;
  }
  return 0;
}
