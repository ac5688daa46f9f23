/** Tests the dating of a server's files against its last load. */
import { assertEquals } from "@std/assert";
import { LoadWatch } from "../../../src/daemon/checks/observe/load_watch.ts";
import { asResourceId } from "../../../src/model/mod.ts";

/** The scans are 100 s apart, and the first is at 100. */
type Scan = readonly [digest: string, modified: number, changed: number, loadedAt: number | null];
const FIRST: Scan = ["a", 10, 10, 50];

const CASES: readonly (readonly [string, readonly Scan[], boolean | undefined])[] = [
  ["an edit is not loaded", [FIRST, ["b", 150, 150, 50]], false],
  ["a reload loads it", [FIRST, ["b", 150, 150, 50], ["b", 150, 150, 250]], true],
  ["a reload before the edit does not", [FIRST, ["b", 150, 150, 140]], false],
  ["a copy with an old time is not loaded", [FIRST, ["b", 20, 150, 140]], false],
  ["a removal is not loaded", [FIRST, ["b", 10, 10, 50]], false],
  ["a repeated copy changes nothing", [FIRST, ["a", 150, 150, 50]], true],
  ["a chmod after the reload changes nothing", [FIRST, ["b", 150, 170, 160]], true],
  ["a reverted edit needs no reload", [FIRST, ["b", 150, 150, 50], ["a", 250, 250, 50]], true],
  ["unless it was loaded", [FIRST, ["b", 150, 150, 50], ["a", 250, 250, 220]], false],
  ["a new daemon finds an earlier edit", [["b", 60, 60, 50]], false],
  ["a new daemon ignores an earlier chmod", [["a", 10, 60, 50]], true],
  ["a stopped server has no result", [FIRST, ["b", 150, 150, null]], undefined],
];

const id = asResourceId("web");

for (const [title, scans, expected] of CASES) {
  Deno.test(`loaded files: ${title}`, () => {
    const watch = new LoadWatch();
    const results = scans.map(([digest, modified, changed, loadedAt], index) => {
      const seen = { request: "", files: { digest, modified, changed }, at: 100 * (index + 1) };
      return watch.isLoaded(id, seen, loadedAt);
    });
    assertEquals(results.at(-1), expected);
  });
}

Deno.test("loaded files: a change of compare is no edit", () => {
  const watch = new LoadWatch();
  for (const [request, at] of [["a", 100], ["b", 200]] as const) {
    const files = { digest: request, modified: 10, changed: 10 };
    assertEquals(watch.isLoaded(id, { request, files, at }, 50), true);
  }
});

Deno.test("loaded files: workers from before and after an edit prove nothing", () => {
  const seen = { request: "", files: { digest: "a", modified: 60, changed: 60 }, at: 100 };
  assertEquals(new LoadWatch().isLoaded(id, seen, 50, 70), undefined);
  assertEquals(new LoadWatch().isLoaded(id, seen, 50, 55), false);
});
