/**
 * Tests which incident `hb why` chooses to explain. The wording of its timeline is tested in
 * `tests/sim/scenarios/cases`.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { fakeIo } from "./fake_io.ts";

const FILE = "/var/lib/hb/history.jsonl";
const STATE = ["--state", "/var/lib/hb"];
/** The current wall-clock time that `fakeIo` reports, in milliseconds since 1970. */
const NOW = 1_600_000_000_000;
const MINUTE = 60_000;

const line = (at: number, event: unknown): string =>
  JSON.stringify({ at, level: "info", text: "", event });

const restart = (at: number, resource: string, unit: string): readonly string[] => {
  const operation = { kind: "operation", resource, reason: "", took: 20 };
  return [
    line(at, { ...operation, action: "monitor", good: false, meaning: "not running" }),
    line(at + 30, { ...operation, action: "stop", good: true, meaning: "ok" }),
    line(at + 70, { ...operation, action: "start", good: true, meaning: "ok" }),
    line(at + 80, { kind: "serves", unit, node: "n1", promoted: false, resources: [resource] }),
  ];
};

const FILES = {
  [FILE]: [
    line(NOW - 100 * MINUTE, { kind: "coordinator", node: "n1", epoch: 1 }),
    ...restart(NOW - 90 * MINUTE, "nginx", "web"),
    ...restart(NOW - 30 * MINUTE, "mysql", "db"),
    line(NOW - MINUTE, { kind: "peerAlive", node: "n2", generation: 3, after: null }),
    '{"at":16000',
  ].join("\n"),
};

async function why(...args: readonly string[]) {
  const io = fakeIo({ files: FILES });
  const code = await main(["why", ...STATE, ...args], io);
  return { code, output: io.printed.join("\n"), complaints: io.complaints.join("\n") };
}

Deno.test("hb why without an argument prints the timeline of the last failure", async () => {
  const { code, output } = await why();
  assertEquals(code, 0);
  const lines = output.split("\n").map((one) => one.replace(/\d\d:\d\d:\d\d\.\d{3}/, "TIME"));
  assertMatch(lines[0] ?? "", /^2020-09-1\d, as recorded on n1:$/);
  assertEquals(lines.slice(1), [
    " 1. TIME  mysql failed on n1: monitor returned 'not running'.",
    " 2. TIME  mysql stopped on n1 (20ms).",
    " 3. TIME  mysql started on n1 (20ms).",
    " 4. TIME  db runs on n1 again, 80ms after the failure of mysql was detected.",
  ]);
});

Deno.test("hb why TIME explains the incident nearest that time, and hb why RESOURCE explains that resource's last incident", async () => {
  for (const asked of ["web", "nginx", "2h", new Date(NOW - 91 * MINUTE).toISOString()]) {
    assertMatch((await why(asked)).output, /web runs on n1 again/, asked);
  }
  assertMatch((await why("10m")).output, /db runs on n1 again/);
  const { code, complaints } = await why("wbe");
  assertEquals([code, complaints], [1, "No failure or move of wbe is recorded on n1"]);
});

Deno.test("hb why finds a group's events in the history file of a node that was not the DC", async () => {
  const operation = { kind: "operation", resource: "nginx", good: true, meaning: "ok", reason: "" };
  const kept = (at: number, action: string, unit: string) =>
    JSON.stringify({ at, node: "web-1", event: { ...operation, action, took: 20 }, units: [unit] });
  const file = [kept(NOW - MINUTE, "start", "web"), kept(NOW - 2000, "stop", "other")];
  const io = fakeIo({ files: { [FILE]: file.join("\n") } });
  assertEquals(await main(["why", "web"], io), 0, io.complaints.join());
  assertMatch(io.printed.join(), /as recorded on web-1:[^]*nginx started on web-1/);
});

Deno.test("if a node has had no quorum since it started, hb why gives that as the reason for the outage", async () => {
  const events = [
    line(NOW - 2 * MINUTE, { kind: "started", generation: 2 }),
    ...["n2", "n3"].map((node) => line(NOW - MINUTE, { kind: "peerDead", node, silent: null })),
  ];
  const quorum = line(NOW, { kind: "quorum", held: true, votes: 2, of: 3 });
  for (const [file, isExplained] of [[events, true], [[...events, quorum], false]] as const) {
    const io = fakeIo({ files: { [FILE]: file.join("\n") } });
    await main(["why"], io);
    assertEquals(/no quorum since .* n2 and n3.*hb status/.test(io.printed.join()), isExplained);
  }
});

Deno.test("hb why --json includes the steps and the downtime of each unit", async () => {
  const { gaps, steps } = JSON.parse((await why("--json")).output);
  assertEquals(gaps, [
    {
      unit: "db",
      node: "n1",
      length: 80,
      cause: "operation",
      after: "the failure of mysql was detected",
    },
  ]);
  assertEquals(steps.length, 4);
});

Deno.test("hb why fails with a message if no incident is recorded or the history file is missing", async () => {
  const calm = fakeIo({ files: { [FILE]: "" } });
  assertEquals(await main(["why", ...STATE], calm), 1);
  assertEquals(calm.complaints, ["No failure or move is recorded on n1"]);
  const none = fakeIo();
  assertEquals(await main(["why"], none), 1);
  assertMatch(none.complaints.join(), /Cannot read .*history\.jsonl/);
});

Deno.test("hb why keeps a power loss as the cause through the retries of a failed start", async () => {
  const operation = { kind: "operation", resource: "nginx", reason: "", took: 20 };
  const attempt = (at: number, good: boolean): readonly string[] => [
    line(at, {
      kind: "action",
      action: "start",
      resource: "nginx",
      node: "n1",
      because: "of this",
    }),
    line(at + 30, { ...operation, action: "start", good, meaning: good ? "ok" : "error" }),
  ];
  const outage = [
    line(NOW - 30 * MINUTE, { kind: "peerDead", node: "n2", silent: 3000 }),
    ...[30, 28, 24].flatMap((minutes) => attempt(NOW - minutes * MINUTE, minutes === 24)),
  ];
  const explain = async (lines: readonly string[]): Promise<string> => {
    const io = fakeIo({ files: { [FILE]: lines.join("\n") } });
    await main(["why", ...STATE], io);
    return io.printed.join("\n");
  };
  assertMatch(await explain(outage), /n2 was declared dead.*failed.*failed.*nginx started/s);
  assertMatch(await explain([...outage, ...attempt(NOW - MINUTE, true)]), /^(?!.*dead).*started/s);
});
