import { assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { RedisCopies } from "../../../src/daemon/databases/redis/redis_copies.ts";
import { parseInfo } from "../../../src/daemon/databases/redis/redis_info.ts";
import { bind, copyOfFile, type Stamp } from "../../../src/daemon/databases/redis/redis_stamp.ts";
import {
  compareCopies,
  dataCopy,
  historyName,
  lineageOf,
  UNKNOWN_COPY,
} from "../../../src/model/mod.ts";
import { copy } from "../../support/data_copies.ts";

Deno.test("the dump of a resynchronization is ahead of the primary's dump from an earlier history", () => {
  const id = "b".repeat(40);
  const head = Buffer.from(
    `REDIS0010\xfa\x07repl-id\x28${id}\xfa\x0brepl-offset\x0270\xfe`,
    "latin1",
  );
  const file = { kind: "dump", size: 900, head } as const;
  const info = parseInfo(`master_link_status:up\nmaster_replid:${id}\nmaster_repl_offset:80\n`)!;
  const primary = dataCopy({ history: historyName(id), end: 80 }, lineageOf(copy("a50")));
  // The primary's report may arrive after the replica's first sample.
  for (const reports of [[primary], [UNKNOWN_COPY, primary]]) {
    const copies = new RedisCopies();
    copies.disk = { file, stamp: null };
    for (const report of reports) {
      copies.noteServer(info, true, report);
      copies.disk = { file, stamp: copies.nextStamp(info) };
    }
    assertEquals(compareCopies(copies.stored, copy("a50")), "ahead");
  }
});

Deno.test("a stamp describes a file that has grown, but not one that was replaced or cut", () => {
  const log = (text: string) =>
    ({ kind: "log", size: text.length, head: Buffer.from(text) }) as const;
  const seen = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n";
  const memory = { history: "a", copy: copy("a50"), isLive: true };
  const stamp = { memory, file: bind(log(seen), copy("a50"), null) } as Stamp;
  const compare = (text: string) => compareCopies(copyOfFile(log(text), stamp), copy("a50"));
  assertEquals(
    [seen, seen + seen, seen.replace("a", "b"), seen.slice(0, -3)].map(compare),
    ["equal", "ahead", "unknown", "unknown"],
  );
});
