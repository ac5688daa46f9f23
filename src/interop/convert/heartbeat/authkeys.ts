/**
 * authkeys → what the new keys file says of the old secrets. No text that is shown ever holds one.
 * Source: authkeys(5), and what Heartbeat 3.0.6 accepts.
 */
import { parseKeys, printKey } from "../../../config/mod.ts";
import type { Statement } from "../statement.ts";
import { fileNamed, type Task } from "../task.ts";

interface Line {
  /** `auth`, or a key's number. */
  readonly first: string;
  /** The chosen number, or the key's method. */
  readonly second: string;
  /** Heartbeat takes one word of it. */
  readonly secret: string;
  readonly statement: Statement;
}

/**
 * hb's nodes have a key of their own, and use an old secret nowhere; who knows it shall not command
 * them either. So it is kept as a comment, for as long as there are nodes that still run Heartbeat.
 */
export function keepOldSecrets(task: Task): string {
  const { account } = task;
  const lines = readLines(task);
  const keys = lines.filter(({ first }) => first !== "auth");
  for (const { first, second, statement } of lines) {
    if (first !== "auth") continue;
    if (keys.some((key) => key.first === second && explainKey(key) === null)) {
      account.needless(statement, "hb signs messages with the first key in its keys file");
    } else account.refused(statement, "this key is not defined, so Heartbeat would not start");
  }
  const kept = keys.flatMap((key) => {
    const mistake = explainKey(key);
    if (mistake !== null) account.refused(key.statement, mistake);
    const line = mistake === null ? printOld(key) : null;
    const why = key.second === "crc" ? NO_SECRET : line === null ? NOT_KEPT : KEPT;
    if (mistake === null) account.needless(key.statement, why);
    return line ?? [];
  });
  return kept.length === 0 ? "" : [HEADER, ...kept.map((line) => `# ${line}`), ""].join("\n");
}

const NO_SECRET = "crc has no secret; hb signs messages with the new key in its keys file";
const KEPT = "hb signs messages with a new key; the keys file keeps this one as a comment";
const NOT_KEPT =
  "hb signs messages with a new key; authkeys is needed only while a node still runs Heartbeat";

const HEADER = `
# The old secret from authkeys, for nodes that still run Heartbeat. hb does not need it here.
# If you uncomment it, hb accepts messages from anyone who knows it.`;

function readLines(task: Task): readonly Line[] {
  const file = fileNamed(task, "authkeys");
  return (file?.text ?? "").replace(/^\uFEFF/, "").split(/\r?\n/).flatMap((content, index) => {
    const [first = "", second = "", secret = ""] = content.trim().split(/\s+/);
    if (first === "" || first.startsWith("#")) return [];
    const shown = [first, second, secret].map((word) =>
      /^(auth|\d{1,2}|crc|md5|sha\d{1,3}|)$/.test(word) ? word : "…"
    );
    const statement = {
      file: file?.name ?? "",
      line: index + 1,
      column: content.search(/\S/) + 1,
      text: shown.join(" ").trimEnd(),
    };
    task.account.enter(statement);
    return [{ first, second, secret, statement }];
  });
}

/** Why Heartbeat does not start with it. */
function explainKey({ first, second: method, secret }: Line): string | null {
  if (!/^\d+$/.test(first)) return "expected auth NUMBER or NUMBER METHOD KEY";
  if (Number(first) > 15) return "Heartbeat would not start: key numbers must be between 1 and 15";
  if (!/^(crc|md5|sha1)$/.test(method)) return "Heartbeat supports only crc, md5 and sha1";
  if (method === "crc") {
    return secret === ""
      ? null
      : "Heartbeat would not start: crc must not be followed by a key or a comment";
  }
  return secret === "" ? `Heartbeat would not start: ${method} requires a key` : null;
}

/** As a line of hb's keys file; null where it could not be one: crc, too short, too long. */
function printOld({ first, secret }: Line): string | null {
  const line = printKey({ id: `heartbeat-${first}`, secret: new TextEncoder().encode(secret) });
  return parseKeys(line, "keys").keys === null ? null : line;
}
