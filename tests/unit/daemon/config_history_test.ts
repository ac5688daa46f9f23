import { assertEquals, assertMatch } from "@std/assert";
import type { ConfigHistory } from "../../../src/daemon/state/config_history.ts";
import { ok } from "../../../src/base/mod.ts";
import { HistoryRig, revisionOf } from "./history_rig.ts";

async function record(
  history: ConfigHistory,
  numbers: readonly number[],
  text = "x",
): Promise<readonly number[]> {
  for (const number of numbers) history.record(revisionOf(number), text);
  return (await history.list()).entries.map(({ revision }) => revision.number);
}

Deno.test("the configuration history survives a restart, and its files are readable only by their owner", async () => {
  using rig = new HistoryRig();
  const text = '\uFEFF# "é"\r\n';
  await record(rig.open(), [1, 2], text);
  const restarted = rig.open();
  assertEquals(await record(restarted, [2, 3], text), [1, 2, 3]);
  assertEquals(await restarted.textOf(1), ok(text));
  const modes = [rig.directory, `${rig.directory}/1.json`].map((path) =>
    Deno.statSync(path).mode! & 0o777
  );
  assertEquals([modes, rig.warnings], [[0o700, 0o600], []]);
});

Deno.test("the configuration history keeps two entries with the same revision number only if their configuration text differs", async () => {
  using rig = new HistoryRig();
  const history = rig.open();
  history.record(revisionOf(1), "a");
  history.record(revisionOf(1, { who: "bob" }), "a");
  history.record(revisionOf(1, { who: "carol" }), "b");
  assertEquals((await history.list()).entries.map(({ revision }) => revision.who), [
    "bob",
    "carol",
  ]);
});

Deno.test("the configuration history drops old revisions beyond its count and size limits, but always keeps the latest revision", async () => {
  using rig = new HistoryRig();
  const history = rig.open({ revisions: 3, bytes: 10_000 });
  assertEquals(await record(history, [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]), [8, 9, 10]);
  assertEquals(await record(history, [11, 12, 13], "x".repeat(4000)), [12, 13]);
  assertEquals(await record(history, [14], "x".repeat(20_000)), [14]);
  assertEquals([...Deno.readDirSync(rig.directory)].length, 1);
});

Deno.test("if saving a configuration revision fails, hb logs the error and retries when it saves the next revision", async () => {
  using rig = new HistoryRig();
  const history = rig.open();
  Deno.mkdirSync(`${rig.directory}/2.json.new/obstacle`, { recursive: true });
  assertEquals(await record(history, [1, 2]), [1, 2]);
  assertMatch(rig.warnings.join(), /^Cannot save configuration history: .*2\.json.*revision 2/);
  assertEquals(await record(rig.open(), []), [1]);
  Deno.removeSync(`${rig.directory}/2.json.new`, { recursive: true });
  await record(history, [3]);
  assertEquals(await record(rig.open(), []), [1, 2, 3]);
});

Deno.test("if one file in the configuration history is corrupt, hb reports the file and still lists the remaining revisions", async () => {
  using rig = new HistoryRig();
  await record(rig.open(), [1, 2]);
  Deno.truncateSync(`${rig.directory}/2.json`, 40);
  const history = rig.open();
  assertEquals(await record(history, [3]), [1, 3]);
  assertEquals((await history.list()).problems, [`${rig.directory}/2.json: the file is corrupt`]);
});

Deno.test("if the configuration history's directory is unusable, hb warns and still lists the latest revision", async () => {
  using rig = new HistoryRig();
  Deno.writeTextFileSync(rig.directory, "");
  const history = rig.open();
  assertEquals(await record(history, [1]), [1]);
  assertEquals([rig.warnings.length, (await history.list()).problems.length], [1, 1]);
  Deno.removeSync(rig.directory);
  assertEquals(await record(history, [2]), [1, 2]);
});
