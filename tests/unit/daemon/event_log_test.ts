import { assert, assertEquals } from "@std/assert";
import { EventLog } from "../../../src/daemon/log/event_log.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { eventually } from "../../support/eventually.ts";

const linesIn = async (path: string): Promise<readonly string[]> =>
  (await Deno.readTextFile(path).catch(() => "")).split("\n").filter((line) => line !== "");

/**
 * The resource sanitizer is off because the event log keeps its file open until the daemon exits.
 */
const OPEN = { sanitizeResources: false };

Deno.test(
  "events are saved to a file, which is rotated when it is too large",
  OPEN,
  async () => {
    const directory = await Deno.makeTempDir();
    const [path, old] = [`${directory}/history.jsonl`, `${directory}/history.jsonl.old`];
    try {
      const first = new EventLog(directory, asNodeName("n1"), () => {});
      assertEquals(first.add({ kind: "left" }, 1).level, "info");
      await eventually(async () => (await linesIn(path)).length === 1, "the log is written");
      assertEquals(JSON.parse((await linesIn(path))[0]!).event, { kind: "left" });

      await Deno.truncate(path, 5_000_000);
      const next = new EventLog(directory, asNodeName("n1"), () => {});
      next.add({ kind: "left" }, 2);
      await eventually(async () => (await linesIn(path)).length === 1, "a new file");
      assert((await Deno.stat(old)).size >= 5_000_000);
      assertEquals(next.list().length, 1);
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);

Deno.test("if the event log cannot be written, hb warns once and keeps the events in memory", async () => {
  const warnings: string[] = [];
  const log = new EventLog("/nowhere", asNodeName("n1"), (text) => warnings.push(text));
  log.add({ kind: "left" }, 1);
  log.add({ kind: "left" }, 2);
  await eventually(() => warnings.length > 0, "the warning");
  assertEquals([warnings.length, log.list().length], [1, 2]);
});

Deno.test("if an event cannot be written to disk, EventLog.tail still returns it", async () => {
  const log = new EventLog("/nowhere", asNodeName("n1"), () => {});
  log.add({ kind: "left" }, 1);
  const { lines } = await log.tail();
  assertEquals(lines.map((line) => JSON.parse(line).at), [1]);
  await log.idle();
});

Deno.test(
  "EventLog.tail returns lines from the rotated and current files, and sets `truncated` if it omits older lines",
  OPEN,
  async () => {
    const directory = await Deno.makeTempDir();
    try {
      await Deno.writeTextFile(`${directory}/history.jsonl.old`, "one\n");
      await Deno.writeTextFile(`${directory}/history.jsonl`, "two\n");
      const log = new EventLog(directory, asNodeName("n1"), () => {});
      log.add({ kind: "left" }, 3);
      await log.idle();
      const [, three = ""] = await linesIn(`${directory}/history.jsonl`);
      assertEquals(await log.tail(), { lines: ["one", "two", three], truncated: false });
      assertEquals(await log.tail(three.length + 6), { lines: ["two", three], truncated: true });
      await Deno.writeTextFile(`${directory}/history.jsonl.old`, `${"x".repeat(600_000)}\none\n`);
      assertEquals(await log.tail(), { lines: ["one", "two", three], truncated: true });
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);
