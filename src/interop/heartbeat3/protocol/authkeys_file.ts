/** Reads the file authkeys (authkeys(5)): `auth 1`, and a line `1 sha1 SECRET` for each key. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import type { HeartbeatAuthkeysEntry, ParsedAuthkeysFile } from "./authentication.ts";

const METHODS = ["crc", "md5", "sha1"];

/** Heartbeat 3.0.6 accepts key numbers from 0 to 15. */
const MAX_NUMBER = 15;

/** Parses an authkeys file. An error names the faulty line, if any, and never contains a secret. */
export function parseAuthkeys(text: string): Result<ParsedAuthkeysFile, string> {
  const keys = new Map<number, HeartbeatAuthkeysEntry>();
  let signs: number | null = null;
  for (const [index, line] of text.split("\n").entries()) {
    const words = line.replace(/#.*/, "").trim().split(/\s+/);
    if (words[0] === "") continue;
    const wrong = (why: string) => refuse(`line ${index + 1}: ${why}`);
    const [first = "", second = "", ...rest] = words;
    const number = Number(first === "auth" ? second : first);
    if (!Number.isInteger(number) || number < 0 || number > MAX_NUMBER) {
      return wrong(`the key number must be between 0 and ${MAX_NUMBER}`);
    }
    if (first === "auth") {
      signs = number;
      continue;
    }
    if (!METHODS.includes(second)) return wrong(`the method must be one of ${METHODS.join(", ")}`);
    const method = second as HeartbeatAuthkeysEntry["method"];
    const [secret] = rest;
    if (method === "crc") {
      if (secret !== undefined) return wrong("crc does not use a secret");
      keys.set(number, { method });
    } else {
      if (secret === undefined) return wrong(`${method} needs a secret`);
      keys.set(number, { method, secret });
    }
  }
  if (signs === null) return refuse("the line `auth NUMBER` is missing");
  return keys.has(signs) ? ok({ signs, keys }) : refuse(`key ${signs} is not defined`);
}
