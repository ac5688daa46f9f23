/**
 * Converts Heartbeat's authkeys file to comments in hb's keys file. The converter's warnings and
 * messages never contain a secret. Sources: authkeys(5) and the behaviour of Heartbeat 3.0.6.
 */
import { formatClusterKeyLine, parseKeysFile } from "../../../config/mod.ts";
import type { SourceStatement } from "../statement.ts";
import { type ConfigConversionContext, findConverterInputFile } from "../task.ts";

interface AuthkeysLine {
  /** The first word of the line: `auth` or a key number. */
  readonly first: string;
  /**
   * The second word of the authkeys line. On an `auth` line, it is the number of the selected key.
   * On a key line, it is the signing method.
   */
  readonly second: string;
  /** The secret. Heartbeat reads only its first word. */
  readonly secret: string;
  readonly statement: SourceStatement;
}

/**
 * Returns Heartbeat's secrets as commented-out lines for hb's keys file. They are only for use
 * while some nodes still run Heartbeat. hb uses a new key, so that an old secret does not give
 * control of the cluster.
 */
export function formatAuthkeysAsComments(task: ConfigConversionContext): string {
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

function readLines(task: ConfigConversionContext): readonly AuthkeysLine[] {
  const file = findConverterInputFile(task, "authkeys");
  return (file?.text ?? "").split(/\r?\n/).flatMap((content, index) => {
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

/** Returns the reason why Heartbeat would reject the key, or null if it is valid. */
function explainKey({ first, second: method, secret }: AuthkeysLine): string | null {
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

/**
 * Formats a key for hb's keys file. Null if hb would reject it: a crc key, or a secret that is too
 * short or too long.
 */
function printOld({ first, secret }: AuthkeysLine): string | null {
  const line = formatClusterKeyLine({
    id: `heartbeat-${first}`,
    secret: new TextEncoder().encode(secret),
  });
  return parseKeysFile(line, "keys").keys === null ? null : line;
}
