/** Short forms of a database's data. */
import { type DataCopy, dataCopy, type RedisReport } from "../../src/model/mod.ts";

/** "a50 b90" left the history a at 50, and ends at 90 in b. "x:a50" has the identity x. */
export function copy(text: string): DataCopy {
  if (text === "empty" || text === "unknown") return { kind: text };
  const [spans = "", identity] = text.split(":").toReversed();
  const [head, ...ancestors] = spans.split(" ").toReversed()
    .map((one) => ({ history: one[0]!, end: Number(one.slice(1)) }));
  return dataCopy(head!, ancestors, identity);
}

/** The report of a server that is stopped, or has only loaded these files. */
export const files = (text: string): RedisReport => (
  { isRestored: true, copy: copy(text), stored: copy(text) }
);
