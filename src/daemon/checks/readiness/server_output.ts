/**
 * Redacts the output of a failed preflight or reload. Its errors quote the server's configuration,
 * which may be private, while the status, logs and alerts have other readers.
 */
import { redactQuotedLines } from "../../../config/mod.ts";
import type { UtilityResult } from "../../../host/system/utility.ts";

/** Match `FILE:9`, `FILE line 9` and `line 9 of FILE`, with their usual punctuation. */
const POSITIONS = [
  /(?<![\w/.:-])(?<path>\/[^\s"':,]+)["']?(?::|[:,]? (?:at |on )?line:? )(?<line>[1-9]\d*)/g,
  /\bline (?<line>[1-9]\d*) (?:of|in) (?:file:? )?["']?(?<path>\/[^\s"':,]+)/g,
];
const MAX_POSITIONS = 8;
const MAX_LINES = 20;

const IS_PUBLIC = 3;
/** Prints line $1 of the file $0, unless every user can read it. A child may hang on a mount. */
const PRINT_PRIVATE_LINE = `[ -f "$0" ] || exit
path=$(realpath "$0") right=-004
while [ -n "$(find "$path" -prune -perm $right)" ]; do
  path=\${path%/*} right=-001
  [ -n "$path" ] || exit ${IS_PUBLIC}
done
head -c 16M "$0" | sed -n "$1{p;q}" | head -c 1024`;

/** Returns the end of the output. A file that hb cannot identify or examine counts as private. */
export async function redactServerOutput(
  output: string,
  run: (argv: readonly [string, ...string[]]) => Promise<UtilityResult>,
): Promise<string> {
  const end = output.trimEnd().split("\n").slice(-MAX_LINES).join("\n");
  const positions = POSITIONS.flatMap((pattern) => [...end.matchAll(pattern)]);
  const lines = await Promise.all(
    positions.slice(-MAX_POSITIONS).map(async ({ groups: { path = "", line = "" } = {} }) => {
      const { status, output } = await run(["sh", "-c", PRINT_PRIVATE_LINE, path, line]);
      return status === IS_PUBLIC ? [] : [status === 0 ? output : ""];
    }),
  );
  const unexamined = positions.length === 0 || positions.length > MAX_POSITIONS ? [""] : [];
  return redactQuotedLines(end, [...lines.flat(), ...unexamined]);
}
