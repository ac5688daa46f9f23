import { assertEquals, assertMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { fakeIo } from "./fake_io.ts";

const FILE = "/var/lib/hb/history.jsonl";
/** The wall-clock time of `fakeIo`, in milliseconds. */
const NOW = 1_600_000_000_000;

const line = (minutesAgo: number, text: string, level = "info"): string =>
  JSON.stringify({ at: NOW - minutesAgo * 60_000, level, text, event: { kind: "x" } });

const FILES = {
  [`${FILE}.old`]: `${line(300, "one")}\n`,
  [FILE]: `${line(90, "two", "error")}\n${line(5, "three")}\n{"at":16000`,
};

async function historyLines(...args: readonly string[]): Promise<readonly string[]> {
  const io = fakeIo({ files: FILES });
  assertEquals(await main(["history", ...args], io), 0, io.complaints.join());
  return io.printed.join("\n").split("\n").map((one) => one.replace(/^\S+ \S+ {2}/, ""));
}

Deno.test("hb history prints events from the rotated and current files, oldest first, and skips a truncated last line", async () => {
  assertEquals(await historyLines(), ["one", "error: two", "three"]);
});

Deno.test("hb history --since accepts a duration, a time of day or a date", async () => {
  assertEquals(await historyLines("--since", "2h"), ["error: two", "three"]);
  const clock = new Date(NOW - 10 * 60_000).toTimeString().slice(0, 5);
  assertEquals(await historyLines("--since", clock), ["three"]);
  const tomorrow = new Date(NOW + 3_600_000).toTimeString().slice(0, 5);
  assertEquals(
    (await historyLines("--since", tomorrow)).length,
    3,
    "a future time of day refers to yesterday",
  );
  assertEquals(await historyLines("--since", new Date(NOW - 100 * 60_000).toISOString()), [
    "error: two",
    "three",
  ]);
  assertEquals(await historyLines("--since", "1m"), [""]);
  assertEquals(await historyLines("--since", "30min"), ["three"]);
  assertEquals(await historyLines("--since", "1h45m"), ["error: two", "three"]);
  for (const typed of ["1d", "yesterday"]) {
    assertEquals((await historyLines("--since", typed)).length, 3, typed);
  }
  const io = fakeIo({ files: FILES });
  assertEquals(await main(["history", "--since", "soon"], io), 64);
});

Deno.test("hb history --json prints each event exactly as it is stored", async () => {
  assertEquals(await historyLines("--json", "--since", "10m"), [line(5, "three")]);
});

Deno.test("hb history reports the reason if the history file is missing", async () => {
  const io = fakeIo();
  assertEquals(await main(["history"], io), 1);
  assertMatch(io.complaints.join(), /Cannot read .*history\.jsonl: there is no such file/);
});

Deno.test("hb history prefers --state to $STATE_DIRECTORY for the state directory", async () => {
  const io = () =>
    fakeIo({
      environment: { STATE_DIRECTORY: "/of/unit:/of/others" },
      files: {
        "/of/unit/history.jsonl": line(5, "unit's"),
        "/typed/history.jsonl": line(5, "typed"),
      },
    });
  for (const [args, text] of [[[], /unit's/], [["--state", "/typed"], /typed/]] as const) {
    const asked = io();
    assertEquals(await main(["history", ...args], asked), 0, asked.complaints.join());
    assertMatch(asked.printed.join(), text);
  }
});
