import { assertEquals, assertMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { fakeWorld } from "./fake_world.ts";

const FILE = "/var/lib/hb/history.jsonl";
/** As `fakeWorld` has it. */
const NOW = 1_600_000_000_000;

const line = (minutesAgo: number, text: string, level = "info"): string =>
  JSON.stringify({ at: NOW - minutesAgo * 60_000, level, text, event: { kind: "x" } });

const FILES = {
  [`${FILE}.old`]: `${line(300, "one")}\n`,
  [FILE]: `${line(90, "two", "error")}\n${line(5, "three")}\n{"at":16000`,
};

async function told(...args: readonly string[]): Promise<readonly string[]> {
  const world = fakeWorld({ files: FILES });
  assertEquals(await main(["history", ...args], world), 0, world.complaints.join());
  return world.printed.join("\n").split("\n").map((one) => one.replace(/^\S+ \S+ {2}/, ""));
}

Deno.test("both files, oldest first, without the line that a crash has cut off", async () => {
  assertEquals(await told(), ["one", "error: two", "three"]);
});

Deno.test("since: so long ago, a time of the last day, or a date", async () => {
  assertEquals(await told("--since", "2h"), ["error: two", "three"]);
  const clock = new Date(NOW - 10 * 60_000).toTimeString().slice(0, 5);
  assertEquals(await told("--since", clock), ["three"]);
  const tomorrow = new Date(NOW + 3_600_000).toTimeString().slice(0, 5);
  assertEquals((await told("--since", tomorrow)).length, 3, "a time to come is yesterday's");
  assertEquals(await told("--since", new Date(NOW - 100 * 60_000).toISOString()), [
    "error: two",
    "three",
  ]);
  assertEquals(await told("--since", "1m"), [""]);
  const world = fakeWorld({ files: FILES });
  assertEquals(await main(["history", "--since", "soon"], world), 64);
});

Deno.test("as JSON an event is the line that was kept", async () => {
  assertEquals(await told("--json", "--since", "10m"), [line(5, "three")]);
});

Deno.test("without a file: the reason", async () => {
  const world = fakeWorld();
  assertEquals(await main(["history"], world), 1);
  assertMatch(world.complaints.join(), /Cannot read .*history\.jsonl: there is no such file/);
});

Deno.test("the state directory is --state, else $STATE_DIRECTORY, else the usual one", async () => {
  const world = () =>
    fakeWorld({
      environment: { STATE_DIRECTORY: "/of/unit:/of/others" },
      files: {
        "/of/unit/history.jsonl": line(5, "unit's"),
        "/typed/history.jsonl": line(5, "typed"),
      },
    });
  for (const [args, text] of [[[], /unit's/], [["--state", "/typed"], /typed/]] as const) {
    const asked = world();
    assertEquals(await main(["history", ...args], asked), 0, asked.complaints.join());
    assertMatch(asked.printed.join(), text);
  }
});
