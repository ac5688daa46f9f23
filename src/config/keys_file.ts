/**
 * Parses and prints the file with the cluster's shared keys. Each line has the form `ID SECRET`,
 * with the secret in hexadecimal. Error messages never include a secret.
 */
import {
  type ClusterKey,
  type ClusterKeys,
  decodeHexSecret,
  splitKeyLineIntoFields,
  splitKeysFileIntoLines,
} from "../model/mod.ts";
import { type ConfigProblem, ConfigProblemList } from "./toml/problem.ts";

const HEADER = `\
# hb cluster keys. Install the same file on every node, owned by root, mode 0600.
# One key per line: ID SECRET. The first key signs outgoing messages; all keys are
# accepted. To replace the key on all nodes without downtime, run: hb key rotate
`;

/**
 * Limits on a secret's length in bytes. HMAC-SHA256 is weak with a shorter key and gains nothing
 * from a longer one.
 */
const MIN_BYTES = 16;
const MAX_BYTES = 64;
/**
 * Matches a key ID that is probably a secret in the wrong column, which an error message must not
 * quote.
 */
const SECRET_LIKE = /^[0-9A-Fa-f]{16,}$/;
const ID = /^[A-Za-z0-9._-]{1,32}$/;

/** The daemon parses the file at a reload, and a wrong, long file must not delay its heartbeats. */
const MAX_LINES = 10_000;

export interface ParsedKeysFile {
  /** The parsed keys, or null if the keys file has any error. */
  readonly keys: ClusterKeys | null;
  readonly problems: readonly ConfigProblem[];
}

export function parseKeysFile(text: string, file: string): ParsedKeysFile {
  const problems = new ConfigProblemList(file);
  if (text.split("\n", MAX_LINES + 2).length > MAX_LINES + 1) {
    const message = `Cannot use this file: it has more than ${MAX_LINES} lines`;
    problems.error({ line: 1, column: 1 }, message);
    return { keys: null, problems: problems.inOrder() };
  }
  const keys: ClusterKey[] = [];
  const seen = new Map<string, number>();
  splitKeysFileIntoLines(text).forEach((content, index) => {
    const line = index + 1;
    const words = splitKeyLineIntoFields(content);
    if (words.length === 0) return;
    const [id = "", secret = ""] = words;
    const reason = explainKey(words) ?? explainRepetition(id, secret.toLowerCase(), seen);
    if (reason !== null) {
      return problems.error({ line, column: content.search(/\S/) + 1 }, reason);
    }
    seen.set(id, line).set(secret.toLowerCase(), line);
    keys.push({ id, secret: decodeHexSecret(secret) });
  });
  const [first, ...others] = keys;
  if (first === undefined && !problems.hasErrors) {
    problems.error(
      { line: 1, column: 1 },
      "Cannot use this file: it has no key; generate one with hb keygen",
    );
  }
  const isGood = first !== undefined && !problems.hasErrors;
  return { keys: isGood ? [first, ...others] : null, problems: problems.inOrder() };
}

/** Returns the text of a keys file, with a header that explains its use. */
export function formatKeysFile(keys: ClusterKeys): string {
  return [HEADER, ...keys.map((key) => `${formatClusterKeyLine(key)}\n`)].join("");
}

/** Formats a key as a line of the keys file. */
export const formatClusterKeyLine = ({ id, secret }: ClusterKey): string =>
  `${id} ${toHex(secret)}`;

/** The length of a generated secret in bytes, which equals the output size of HMAC-SHA256. */
const NEW_BYTES = 32;

/**
 * Generates a key with a random ID.
 * @param randomBytes must be cryptographically secure.
 */
export const generateClusterKey = (randomBytes: (count: number) => Uint8Array): ClusterKey => ({
  id: `key-${toHex(randomBytes(4))}`,
  secret: randomBytes(NEW_BYTES),
});

/** Returns the text of a new keys file with one key. */
export const generateKeysFileText = (randomBytes: (count: number) => Uint8Array): string =>
  formatKeysFile([generateClusterKey(randomBytes)]);

function explainKey(words: readonly string[]): string | null {
  const [id = "", secret = ""] = words;
  if (words.length !== 2) {
    return `Cannot read this line: expected 2 fields (ID SECRET), found ${words.length}`;
  }
  // The first field may be a misplaced secret, so no message quotes it.
  if (SECRET_LIKE.test(id)) {
    return `Cannot use this key's ID: it looks like a secret (${id.length} hexadecimal digits); ` +
      "put the ID before the SECRET";
  }
  if (!ID.test(id)) {
    return "Cannot use this key's ID: it must have 1 to 32 characters from A-Z a-z 0-9 . _ -";
  }
  if (!/^([0-9A-Fa-f]{2})+$/.test(secret)) {
    return "Cannot use this key's SECRET: it must be an even number of hexadecimal digits; " +
      "generate a key with hb keygen";
  }
  const bytes = secret.length / 2;
  return bytes >= MIN_BYTES && bytes <= MAX_BYTES
    ? null
    : `Cannot use this key's SECRET: it has ${bytes} bytes but must have ${MIN_BYTES} to ` +
      `${MAX_BYTES}; generate a key with hb keygen`;
}

function explainRepetition(
  id: string,
  secret: string,
  seen: ReadonlyMap<string, number>,
): string | null {
  const sameId = seen.get(id);
  if (sameId !== undefined) {
    return `Cannot use this key: its ID is already used on line ${sameId}; each key needs a unique ID`;
  }
  const sameSecret = seen.get(secret);
  return sameSecret === undefined
    ? null
    : `Cannot use this key: its secret is already used on line ${sameSecret}; generate a key ` +
      "with hb keygen";
}

const toHex = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
