import { assertEquals, assertMatch } from "@std/assert";
import { AgentOutputLogFilter } from "../../../src/engine/executor/mod.ts";
import type { AgentAction, Instant } from "../../../src/model/mod.ts";
import { operation } from "../engine/executor/agents.ts";

/**
 * Returns a function that simulates one agent action and lists the messages that it logs at the
 * default log level.
 */
function logOf(agent = "ocf:test:db") {
  const log = new AgentOutputLogFilter();
  return (action: AgentAction, status: number, output: string, minute = 0): readonly string[] =>
    log.messages(
      operation(agent, action),
      { kind: "exited", status, output, notes: [] },
      minute * 60_000 as Instant,
    ).filter(({ level }) => level !== "debug")
      .map(({ level, text }) => level + text.slice(text.indexOf(":")));
}

Deno.test("an agent's warning is logged once an hour while its monitor succeeds, but all output is logged if the monitor fails", () => {
  const run = logOf();
  const output = (lag: number): string => `INFO: checking\nplain\nWARNING: lag ${lag}`;
  assertEquals(run("monitor", 0, output(1)), ["warning: lag 1"]);
  assertEquals(run("monitor", 8, output(20), 59), []);
  assertEquals(run("monitor", 0, output(3), 60), ["warning: lag 3"]);
  assertEquals(run("monitor", 7, output(3), 61), [
    "info: checking",
    "warning: plain",
    "warning: lag 3",
  ]);
});

Deno.test("hb logs one warning if agent output exceeds the rate limit, and limits monitor output separately", () => {
  const run = logOf();
  const flood = Array.from({ length: 300 }, (_, n) => `ERROR: x${"y".repeat(n)}`).join("\n");
  assertEquals(run("monitor", 0, flood).length, 21);
  assertMatch(run("start", 1, flood).slice(200).join(), /^warning: rate limit of 200 lines[^,]*$/);
  assertEquals(run("stop", 0, "done", 4), []);
  assertEquals(run("stop", 0, "done", 5), ["info: done"]);
});

Deno.test("hb logs a built-in agent's output as a warning after a successful start, but not after a probe", () => {
  assertEquals(logOf("systemd:db")("probe", 0, "ActiveState=active"), []);
  assertEquals(logOf("hb:vip")("probe", 7, "not assigned"), []);
  assertEquals(logOf("hb:vip")("start", 0, "no route"), ["warning: no route"]);
});
