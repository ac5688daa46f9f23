/** Redacts free text, such as a log or a comment: the known secrets, and whatever resembles one. */
import {
  findSecretsInParams,
  isSecretParameterName,
  redactSecretsInText,
} from "../../model/mod.ts";

/**
 * Matches a key and its value in TOML (`passwd = "…"`) or JSON (`"token": "…"`), with any quoting.
 */
const SETTING = /(["']?)([\w-]+)\1(\s*[=:]\s*)("(?:[^"\\]|\\.)*"|'[^']*'|[^\s"',;&}\]]+)/g;
/** Matches credentials in a URL: `https://user:SECRET@host` or `https://SECRET@host`. */
const IN_ADDRESS = /(:\/\/)[^\s/@"']+@/g;
const BEARER = /\b(bearer|basic)\s+[\w.~+/=-]{8,}/gi;

/**
 * Matches the path and query of a URL. They are redacted because a webhook URL contains its secret
 * there.
 */
const URL_PATH = /(\bhttps?:\/\/[^\s/?"'\\]+)[/?][^\s"'\\]+/g;

/** @param harmless matches the scheme and the host of the URLs whose paths stay. */
export function redactSecretsInFreeText(
  text: string,
  secrets: readonly string[],
  harmless?: RegExp,
): string {
  // Redact the longest secrets first, because one may contain another.
  return redactSecretsInText(text, secrets.toSorted((one, other) => other.length - one.length))
    .replace(IN_ADDRESS, "$1****@")
    .replace(URL_PATH, (whole, origin: string) => harmless?.test(origin) ? whole : `${origin}/****`)
    .replace(BEARER, "$1 ****")
    .split("\n")
    .map((line) => redactSecretsInText(line, findSecretsInParams({ line })))
    .join("\n")
    .replace(SETTING, (whole, quote: string, name: string, sign: string, value: string) => {
      if (!isSecretParameterName(name) || /^(null|true|false|\d{1,3})$/.test(value)) return whole;
      // Quote the placeholder if it replaces a JSON number, so that the JSON stays valid.
      const mark = /^["']/.exec(value)?.[0] ?? (sign.includes(":") ? quote : "");
      return `${quote}${name}${quote}${sign}${mark}****${mark}`;
    });
}
