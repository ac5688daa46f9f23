import { assertEquals } from "@std/assert";
import { logSummaryKeyOf, SummarizingEventLog } from "../../../src/daemon/log/mass_events.ts";
import { asNodeName, asResourceId } from "../../../src/model/mod.ts";

function logStarts(resources: readonly string[]): readonly string[] {
  const lines: string[] = [];
  const log = new SummarizingEventLog((level, text) => level === "debug" || lines.push(text));
  const start = { kind: "action", action: "start", node: asNodeName("n2"), because: "" } as const;
  for (const id of resources) {
    log.log("info", id, logSummaryKeyOf({ ...start, resource: asResourceId(id) }));
  }
  log.flush();
  return lines;
}

Deno.test("1,000 starts are logged as ten lines and a summary", () => {
  const ids = Array.from({ length: 1000 }, (_, at) => `v${at}`);
  assertEquals(logStarts(ids), [
    ...ids.slice(0, 10),
    "Scheduled start on n2: 990 more resources (v10, v11, v12, ...)",
  ]);
});

Deno.test("the log does not summarize repeated starts if they involve only ten different resources", () => {
  const ids = Array.from({ length: 100 }, (_, at) => `v${at % 10}`);
  assertEquals(logStarts(ids), ids);
});
