/** Tests that the history of each resource's active nodes survives a daemon restart. */
import { assertEquals } from "@std/assert";
import { ActiveNodeHistoryFile } from "../../../src/daemon/log/activity_log.ts";

Deno.test("ActiveNodeHistoryFile reads its saved file, and is empty if the file is missing or corrupt", async () => {
  const directory = await Deno.makeTempDir();
  const path = `${directory}/activity.json`;
  const seen = [{
    unit: "web",
    spans: [{ from: 1, to: 2, on: ["n1"] }, { from: 5, to: 6, on: null }],
  }];
  const cases = [
    [JSON.stringify(seen), seen],
    ['[{"unit":"web"', []],
    ['[{"unit":"web"}]', []],
  ] as const;
  try {
    assertEquals(new ActiveNodeHistoryFile(directory).list(), []);
    for (const [text, expected] of cases) {
      await Deno.writeTextFile(path, text);
      assertEquals(new ActiveNodeHistoryFile(directory).list(), expected);
    }
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
