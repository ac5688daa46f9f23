import { assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { RedisCopies } from "../../../src/daemon/databases/redis/redis_copies.ts";
import { parseInfo } from "../../../src/daemon/databases/redis/redis_info.ts";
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
