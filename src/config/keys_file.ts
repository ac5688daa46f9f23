/**
 * The file with the cluster's shared keys: a key a line, `ID SECRET`, the secret in hexadecimal.
 * Nothing here ever puts a secret into a message.
 */
import { type Key, keyLines, type Keys, keyWords, secretOf } from "../model/mod.ts";
import { type Problem, ProblemList } from "./toml/problem.ts";

const HEADER = `\
# hb cluster keys. Install the same file on every node, owned by root, mode 0600.
# One key per line: ID SECRET. The first key signs outgoing messages; all keys are
# accepted. To replace the key on all nodes without downtime, run: hb key rotate
`;

/** Bytes of a secret: HMAC-SHA256 is weak with fewer, and gains nothing from more. */
const MIN_BYTES = 16;
const MAX_BYTES = 64;
/** A secret in the place of an ID must not be quoted. */
const SECRET_LIKE = /^[0-9A-Fa-f]{16,}$/;
const ID = /^[A-Za-z0-9._-]{1,32}$/;

export interface ParsedKeys {
  /** Null where there is any error. */
  readonly keys: Keys | null;
  readonly problems: readonly Problem[];
}

export function parseKeys(text: string, file: string): ParsedKeys {
  const problems = new ProblemList(file);
  const keys: Key[] = [];
  const seen = new Map<string, number>();
  keyLines(text).forEach((content, index) => {
    const line = index + 1;
    const words = keyWords(content);
    if (words.length === 0) return;
    const [id = "", secret = ""] = words;
    const reason = explainKey(words) ?? explainRepetition(id, secret.toLowerCase(), seen);
    if (reason !== null) {
      return problems.error({ line, column: content.search(/\S/) + 1 }, reason);
    }
    seen.set(id, line).set(secret.toLowerCase(), line);
    keys.push({ id, secret: secretOf(secret) });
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

/** The file's text, with a header that says how to use it. */
export function printKeys(keys: Keys): string {
  return [HEADER, ...keys.map((key) => `${printKey(key)}\n`)].join("");
}

/** The line of one key. */
export const printKey = ({ id, secret }: Key): string => `${id} ${toHex(secret)}`;

/** What HMAC-SHA256 makes the best use of. */
const NEW_BYTES = 32;

/** A new key with a name of its own. @param randomBytes from a good source. */
export const generateKey = (randomBytes: (count: number) => Uint8Array): Key => ({
  id: `key-${toHex(randomBytes(4))}`,
  secret: randomBytes(NEW_BYTES),
});

/** A new file with one key. */
export const generateKeys = (randomBytes: (count: number) => Uint8Array): string =>
  printKeys([generateKey(randomBytes)]);

function explainKey(words: readonly string[]): string | null {
  const [id = "", secret = ""] = words;
  if (words.length !== 2) {
    return `Cannot read this line: expected 2 fields (ID SECRET), found ${words.length}`;
  }
  // A word in the place of the ID may be a secret, so it is never quoted.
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
