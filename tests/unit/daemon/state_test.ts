import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { libc } from "../../../src/host/system/libc.ts";
import { openStateDirectory } from "../../../src/daemon/state/state.ts";
import { readSavedState, serializeSavedState } from "../../../src/daemon/state/saved_state.ts";
import type { SavedState } from "../../../src/engine/node/mod.ts";
import { resource } from "../engine/executor/agents.ts";
import { CONTROL_CHARACTERS } from "../model/hostile_text.ts";
import { testInOwnProcess } from "../../support/own_process.ts";
import { inDirectory, open, STATE, WALL } from "./state_rig.ts";

/** The fcntl(2) command that duplicates a file descriptor. */
const F_DUPFD = 0;

/**
 * Returns the target of a link in /proc/self/fd, or null if that descriptor has been closed in the
 * meantime.
 */
function linkOf(path: string): string | null {
  try {
    return Deno.readLinkSync(path);
  } catch {
    return null;
  }
}

Deno.test("the first start creates the state directory and takes its generation from the clock", () =>
  inDirectory(async (directory) => {
    const { store, generation, saved, problems } = await open(directory);
    assertEquals([generation, saved, problems], [WALL, null, []]);
    assertEquals(await Deno.readTextFile(`${directory}/generation`), `${WALL}\n`);
    await store.close();
  }));

Deno.test("every start has a greater generation, even if the clock was set back", () =>
  inDirectory(async (directory) => {
    for (const [wall, expected] of [[WALL, WALL], [WALL, WALL + 1], [0, WALL + 2]]) {
      const { store, generation } = await open(directory, wall);
      assertEquals(generation, expected);
      await store.close();
    }
  }));

Deno.test("a newly started daemon does not reuse a generation number that the previous daemon reserved for a quick restart", () =>
  inDirectory(async (directory) => {
    const { store } = await open(directory);
    assertEquals(await store.reserveNextGeneration(), WALL + 1);
    assertEquals(await Deno.readTextFile(`${directory}/generation`), `${WALL + 1}\n`);
    assertEquals(await store.save(STATE), null);
    assertEquals(await Deno.readTextFile(`${directory}/generation`), `${WALL + 1}\n`);
    await store.close();
    const next = await open(directory);
    assertEquals(next.generation, WALL + 2);
    await next.store.close();
  }));

Deno.test("if a daemon sends a heartbeat before loading its saved state, it keeps the same generation afterwards", () =>
  inDirectory(async (directory) => {
    const first = await open(directory);
    const generation = await first.store.reserveNextGeneration();
    assert(generation !== null);
    await first.store.save(STATE);
    await first.store.close();
    let unlocked = 0;
    const opened = await openStateDirectory(directory, WALL, {
      generation,
      unlock: () => unlocked += 1,
    });
    assert(opened.ok);
    const { store, saved, problems } = opened.value;
    assertEquals([opened.value.generation, saved, problems], [WALL + 1, STATE, []]);
    assertEquals(await store.reserveNextGeneration(), WALL + 2);
    await store.close();
    assertEquals(unlocked, 1);
  }));

Deno.test("the saved state is loaded at the next start", () =>
  inDirectory(async (directory) => {
    const first = await open(directory);
    assertEquals(await first.store.save(STATE), null);
    await first.store.close();
    const second = await open(directory);
    assertEquals([second.saved, second.problems], [STATE, []]);
    await second.store.close();
  }));

Deno.test("if the state is saved 50 times in quick succession, every save succeeds and the file contains the last state", () =>
  inDirectory(async (directory) => {
    const { store } = await open(directory);
    const saves = Array.from({ length: 50 }, (_, epoch) => store.save({ ...STATE, epoch }));
    assertEquals(new Set(await Promise.all(saves)), new Set([null]));
    await store.close();
    const { store: next, saved } = await open(directory);
    assertEquals(saved?.epoch, 49);
    await next.close();
  }));

Deno.test("if the daemon saves its state while the state store is closing, that state is still written to disk", () =>
  inDirectory(async (directory) => {
    const { store } = await open(directory);
    const first = store.save(STATE);
    const closing = store.close();
    const last = first.then(() => store.save({ ...STATE, epoch: 8 }));
    await closing;
    assertEquals(await last, null);
    const { store: next, saved } = await open(directory);
    assertEquals(saved?.epoch, 8);
    await next.close();
  }));

Deno.test("two daemons cannot use the same state directory", () =>
  inDirectory(async (directory) => {
    const { store } = await open(directory);
    const other = await openStateDirectory(directory, WALL);
    assert(!other.ok);
    assertMatch(
      other.problem,
      /^Cannot start: another hb daemon is using state directory .*--state/,
    );
    await store.close();
    await (await open(directory)).store.close();
  }));

testInOwnProcess(
  import.meta,
  "closing the state store unlocks the state directory, even if a forked child still shares the lock's descriptor",
  () =>
    inDirectory(async (directory) => {
      const { store } = await open(directory);
      const path = await Deno.realPath(directory);
      const shared = [...Deno.readDirSync("/proc/self/fd")].map(({ name }) => Number(name))
        .find((fd) => linkOf(`/proc/self/fd/${fd}`) === path);
      assert(shared !== undefined);
      const child = libc().fcntl(shared, F_DUPFD, 0);
      try {
        await store.close();
        await (await open(directory)).store.close();
      } finally {
        libc().close(child);
      }
    }),
);

for (
  const [fault, text] of [
    ["truncated", '{"format":1,"boot":"b'],
    ["in an invalid format", '{"format":0}'],
    [
      "inconsistent with the schema",
      serializeSavedState({ ...STATE, epoch: "seven" as unknown as number }),
    ],
    ["empty", ""],
    ["binary", "\0\x01\x02"],
  ] as const
) {
  Deno.test(`a state file that is ${fault} is renamed and reported`, () =>
    inDirectory(async (directory) => {
      await Deno.mkdir(directory);
      await Deno.writeTextFile(`${directory}/state.json`, text);
      await Deno.writeTextFile(`${directory}/generation`, `${2 * WALL}\n`);
      const { store, generation, saved, problems } = await open(directory);
      assertEquals([generation, saved, problems.length], [2 * WALL + 1, null, 1]);
      assertMatch(problems[0]!, /Cannot use .*state\.json: .*\. The file was renamed to .*\.bad/);
      assertEquals(await Deno.readTextFile(`${directory}/state.json.bad`), text);
      assertEquals(await store.save(STATE), null);
      await store.close();
    }));
}

Deno.test("if the generation file is corrupt, the daemon reports the problem and derives its generation from the clock", () =>
  inDirectory(async (directory) => {
    await Deno.mkdir(directory);
    await Deno.writeTextFile(`${directory}/generation`, "x");
    const { store, generation, problems } = await open(directory);
    assertEquals([generation, problems.length], [WALL, 1]);
    await store.close();
  }));

Deno.test("a saved state survives a round trip through its file format", () => {
  const read = readSavedState(serializeSavedState(STATE));
  assert(read.ok);
  assertEquals(read.value, STATE);
});

Deno.test('a resource or attribute named "prototype" is saved and read back intact, and the state file has no control characters', () => {
  const [vip] = Object.values(STATE.resources);
  assert(vip !== undefined);
  const running = resource("ocf:x:y", { prototype: "1", length: "2" });
  const attributes = { prototype: "1", note: "a\n\x9b2J\u202e" };
  const state = { ...STATE, attributes, resources: { prototype: { ...vip, running } } };
  const text = serializeSavedState(state as SavedState);
  for (const line of text.split("\n")) assertNotMatch(line, CONTROL_CHARACTERS);
  const read = readSavedState(text);
  assertEquals(read, { ok: true, value: state as SavedState });
});

Deno.test("after the daemon is killed, a lost or outdated state file is recovered from its copy in the runtime directory", () =>
  inDirectory(async (directory) => {
    const copies = `${directory}-copies`;
    const openWithCopies = async () => {
      const opened = await openStateDirectory(directory, WALL, null, copies);
      assert(opened.ok);
      return opened.value;
    };
    const killed = await openWithCopies();
    await killed.store.save({ ...STATE, epoch: 1 });
    const late = await Deno.readTextFile(`${directory}/state.json`);
    await killed.store.save(STATE);
    await Deno.remove(directory, { recursive: true });
    await Deno.mkdir(directory);
    await Deno.writeTextFile(`${directory}/state.json`, late);
    const afterBusyDisk = await openWithCopies();
    assertEquals(afterBusyDisk.saved, STATE, "the last state had not reached the disk");
    await Deno.remove(directory, { recursive: true });
    const next = await openWithCopies();
    assertEquals(next.saved, STATE);
    assertMatch(
      next.problems.join(),
      /State file lost: recovering state\.json from the copy/,
    );
    await next.store.close();
    await Deno.remove(directory, { recursive: true });
    const afterStop = await openWithCopies();
    assertEquals(
      [afterStop.saved, afterStop.problems],
      [null, []],
      "a clean stop leaves no copy of the state",
    );
    await afterStop.store.close();
  }));
