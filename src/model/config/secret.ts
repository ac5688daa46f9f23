/**
 * Redacts the values of secret parameters from a program's output.
 *
 * Agents print the command lines that they run, so passwords could reach the log, the state file,
 * datagrams and the status port. They are therefore redacted as soon as an agent's output is read.
 */

/**
 * True if a parameter's name suggests a secret. Sources: the parameters of resource-agents and
 * fence-agents 4.12, and of cluster-glue 1.0.12.
 */
export const isSecretParameterName = (name: string): boolean =>
  (/pass|secret|token|communit|credential|(^|[_-])psk$/i.test(name) || isKeyName(name)) &&
  !/script|method|file|path|dir|public/i.test(name);

const isKeyName = (name: string): boolean =>
  /(^|[_-])key$|(api|access|private|account|auth|encryption|shared)key$/i.test(name);

/**
 * Secrets shorter than this are not redacted. They protect nothing, and redacting them would garble
 * ordinary words.
 */
const MIN_SECRET_LENGTH = 3;

/**
 * Returns the secrets in an agent's parameters, in every encoding that a program may print. The
 * longest come first, because one may contain another.
 *
 * @param privateNames the parameters that the agent's meta-data marks as private.
 */
export function findSecretsInParams(
  params: Readonly<Record<string, string>>,
  privateNames: readonly string[] = [],
): readonly string[] {
  const secrets = Object.entries(params).flatMap(([name, value]) => {
    if (privateNames.includes(name)) return [value];
    // The path of a key file is not a secret.
    if (isKeyName(name) && value.startsWith("/")) return [];
    return isSecretParameterName(name) ? [value] : secretsWithin(value);
  });
  return [...new Set(secrets.flatMap(encodingsOf))].filter(({ length }) =>
    length >= MIN_SECRET_LENGTH
  )
    .toSorted((one, other) => other.length - one.length);
}

/**
 * Matches `name=value` or `--name value`. A match must begin at the start of a word, because trying
 * every position in a long word would be very slow.
 */
const OPTION = /(?<![\w-])(?:([\w-]+)=|(?=[\w-]*?--[\w-])([\w-]+)\s+)("[^"]*"|'[^']*'|[^\s,;&]+)/g;

/** A short option has no name to judge by, so only the program tells that it takes a password. */
const PASSWORD_OPTIONS: readonly (readonly [RegExp, RegExp])[] = [
  ["(?:mysql|mariadb)-?(?:admin|dump|check|show)?", "-p"],
  ["(?:redis|valkey)-cli", "-a\\s*"],
  ["ipmitool", "-P\\s*"],
  ["sshpass", "(?<=^\\s)-p\\s*"],
  ["ldap(?:search|whoami)", "-w\\s*"],
  ["curl", "(?:-[a-zA-Z]*u\\s*|--user\\s+)[^\\s:]*:"],
].map(([program, option]) => [
  new RegExp(`\\b${program}(?=\\s)((?:"[^"]*"|'[^']*'|(?!\\s[|&]|;\\s).)*)`, "g"),
  new RegExp(`\\s${option}(?:"([^"]*)"|'([^']*)'|([^\\s"']+))`),
]);

const SUBSTITUTION = /^\$([{(]|[A-Z_]+$)/;

/** The text may be a joined list of arguments, so only a space makes an operator end a command. */
const shortOptionPasswordsIn = (text: string): readonly string[] =>
  PASSWORD_OPTIONS.flatMap(([command, option]) =>
    [...text.matchAll(command)].flatMap(([, words = ""]) => {
      const [, double, single, bare] = option.exec(words) ?? [];
      const expanded = double ?? bare;
      return single ?? (expanded === undefined || SUBSTITUTION.test(expanded) ? [] : expanded);
    })
  );

/**
 * Finds secrets embedded in a value: `//user:SECRET@host`, mount options such as `password=SECRET`,
 * and `--password SECRET`.
 */
function secretsWithin(value: string): readonly string[] {
  const inUrls = [...value.matchAll(/:\/\/[^\s/:]*:([^\s/]+)@/g)].map(([, secret = ""]) => secret);
  const options = [...value.matchAll(OPTION)]
    .filter(([, name, option = "", secret = ""]) =>
      // ODBC's Pwd is a password, but the shell's PWD is a directory.
      isSecretParameterName(name ?? option) ||
      (/^(\w+_)?pwd$/i.test(name ?? "") && secret[0] !== "/")
    )
    .map(([, , , secret = ""]) => secret.replace(/^(["'])(.*)\1$/, "$2"));
  return [...inUrls, ...options, ...shortOptionPasswordsIn(value)];
}

/**
 * Returns the forms in which a secret may appear in output: plain, URL-encoded, JSON-escaped and
 * shell-escaped. For a multi-line secret, each line is also included separately.
 */
const encodingsOf = (secret: string): readonly string[] => {
  const lines = secret.split(/[\r\n]+/);
  const whole = lines.length > 1 ? [...lines, secret] : lines;
  return whole.flatMap((text) => [
    text,
    encodeURIComponent(text.toWellFormed()),
    JSON.stringify(text).slice(1, -1),
    text.replaceAll("'", "'\\''"),
  ]);
};

/** The placeholder that replaces a secret in all output. */
export const REDACTED = "****";

/**
 * Replaces each secret in the text. @param isTruncated if true, a partial secret at either end is
 * replaced too.
 */
export function redactSecretsInText(
  text: string,
  secrets: readonly string[],
  isTruncated = false,
): string {
  const whole = secrets.reduce((rest, secret) => rest.replaceAll(secret, REDACTED), text);
  return isTruncated ? redactEdges(whole, secrets) : whole;
}

/**
 * The replacement character, which the decoder emits if truncation has split a multi-byte
 * character.
 */
const BROKEN = "\uFFFD";

function redactEdges(text: string, secrets: readonly string[]): string {
  const broken = text.startsWith(BROKEN) ? 1 : 0;
  const inside = text.slice(broken);
  const start = Math.max(0, ...secrets.map((secret) => overlapLength(secret, inside)));
  const rest = inside.slice(start);
  const end = Math.max(0, ...secrets.map((secret) => overlapLength(rest, secret)));
  return [
    start === 0 ? text.slice(0, broken) : REDACTED,
    end === 0 ? rest : `${rest.slice(0, -end)}${REDACTED}`,
  ].join("");
}

/**
 * The length of the longest suffix of `one` that is a prefix of `other`, or 0 if it is below the
 * minimum secret length.
 */
function overlapLength(one: string, other: string): number {
  for (let length = Math.min(one.length, other.length); length >= MIN_SECRET_LENGTH; length -= 1) {
    if (other.startsWith(one.slice(-length))) return length;
  }
  return 0;
}
