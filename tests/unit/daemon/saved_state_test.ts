/** Tests state files from other versions of hb, and counters that are implausibly large. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { openStateDirectory } from "../../../src/daemon/state/state.ts";
import {
  readSavedState,
  serializeSavedState,
  stateFormatVersionIfNewer,
} from "../../../src/daemon/state/saved_state.ts";
import {
  asNodeName,
  MAX_GENERATION,
  MAX_SAVED_EPOCH,
  MAX_SAVED_LOGICAL_TIMESTAMP,
} from "../../../src/model/mod.ts";
import type { SavedState } from "../../../src/engine/node/mod.ts";
import { withUnknownFields } from "../../support/unknown_fields.ts";

const WALL = 1_700_000_000_000;
/** State files in format 1 that real versions of hb wrote. Never regenerate them. */
const FORMAT_1 = Deno.readTextFileSync(new URL("saved/state.json.format1", import.meta.url));
const EARLY = Deno.readTextFileSync(new URL("saved/state.json.format1-early", import.meta.url));

function read(text: string): SavedState {
  const state = readSavedState(text);
  assert(state.ok, state.ok ? "" : state.problem);
  return state.value;
}

/**
 * Creates a state directory with the given files, opens it and saves a state in it. Returns the
 * data that was loaded, plus the directory's final files in `found`.
 */
async function start(files: Readonly<Record<string, string>>) {
  const directory = await Deno.makeTempDir();
  try {
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${directory}/${name}`, text);
    }
    const opened = await openStateDirectory(directory, WALL);
    assert(opened.ok, opened.ok ? "" : opened.problem);
    const { store, ...rest } = opened.value;
    assertEquals(await store.save(read(FORMAT_1)), null);
    await store.close();
    const found: Record<string, string> = {};
    for await (const { name } of Deno.readDir(directory)) {
      found[name] = await Deno.readTextFile(`${directory}/${name}`);
    }
    return { ...rest, found, problems: rest.problems.map((one) => one.replaceAll(directory, "")) };
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("every field of a format 1 state file is read", () => {
  const state = read(FORMAT_1);
  // Format 1 did not yet record the generation that saved the file.
  assertEquals({ format: 1, ...state }, { ...JSON.parse(FORMAT_1), generation: 0 });
  assertEquals(read(serializeSavedState(state)), state);
  assertEquals(stateFormatVersionIfNewer(FORMAT_1), null);
});

Deno.test("if a state file from an older hb lacks some fields, those fields get their default values", () => {
  const { fencing, attributes, resources } = read(EARLY);
  assertEquals([fencing, attributes], [[], {}]);
  for (const { failures, promoted, migration, running, meta } of Object.values(resources)) {
    assertEquals([failures, promoted, migration, meta], [[], false, null, {}]);
    assertEquals([running?.meta, running?.onFail, running?.utilization], [{}, {}, {}]);
  }
});

Deno.test("unknown fields are ignored at every level of the state file", () => {
  const more = JSON.stringify(withUnknownFields(JSON.parse(FORMAT_1)));
  assert(more.split("news").length > 30);
  assertEquals(read(more), read(FORMAT_1));
});

const newer = (format: number, more: Readonly<Record<string, unknown>> = {}): string => {
  const { format: _, ...state } = JSON.parse(FORMAT_1);
  return JSON.stringify({ format, ...more, ...state, news: [1, 2] });
};

Deno.test("if a newer hb wrote an incompatible state file, the daemon keeps a copy, reports it and starts without saved state", async () => {
  for (const text of [newer(2), newer(3, { readableFrom: 2 }), newer(2).slice(0, 100)]) {
    const format = stateFormatVersionIfNewer(text);
    const { saved, problems, found } = await start({ "state.json": text });
    assertEquals([saved, found[`state.json.format${format}`]], [null, text]);
    assertEquals(read(found["state.json"] ?? ""), read(FORMAT_1));
    assertEquals(found["state.json.bad"], undefined);
    assertEquals(problems.length, 1);
    assertMatch(
      problems[0] ?? "",
      /^Cannot use \/state\.json: .*\. The file was saved for the newer version as \/state\.json\.format\d; continuing/,
    );
  }
  const { problems: [output = ""] } = await start({ "state.json": newer(2) });
  assertMatch(
    output,
    /: a newer version of hb wrote it in format 2; this version supports formats up to 1\./,
  );
});

Deno.test("if a newer hb wrote a compatible state file, the daemon keeps a copy and uses the fields that it supports", async () => {
  const text = newer(4, { readableFrom: 1 });
  const before = { "state.json": text, "state.json.format4": "an older one" };
  const { saved, problems, found } = await start(before);
  assertEquals(saved, read(FORMAT_1));
  assertEquals(
    [found["state.json.format4"], stateFormatVersionIfNewer(found["state.json"] ?? "")],
    [
      text,
      null,
    ],
  );
  assertEquals(problems, [
    "Newer state format: /state.json has format 4. This version of hb uses only the " +
    "fields that it supports. The original " +
    "is saved for the newer version as /state.json.format4",
  ]);
});

Deno.test("a state file with an invalid format number is treated as corrupt", async () => {
  for (const format of ["0", "-1", "1.5", '"2"', "null", "1e9", "12345678901234567890"]) {
    const { saved, found } = await start({ "state.json": `{"format": ${format}, "boot": "b"}` });
    assertEquals([saved, "state.json.bad" in found], [null, true], format);
  }
});

const put = (change: (state: Record<string, never>) => void): string => {
  const state = JSON.parse(FORMAT_1);
  change(state);
  return JSON.stringify(state);
};

Deno.test("a state file is treated as corrupt if any counter is close to overflow", async () => {
  const last = Number.MAX_SAFE_INTEGER;
  const texts = [
    put((state: { epoch?: number }) => state.epoch = last),
    put((state: { epoch?: number }) => state.epoch = MAX_SAVED_EPOCH + 1),
    FORMAT_1.replace("1700000006", String(last)),
    FORMAT_1.replace("1700000006", String(MAX_SAVED_LOGICAL_TIMESTAMP + 1)),
    FORMAT_1.replace(/("cleanup\/db\/n1": )1700000007/, `$1${last}`),
    FORMAT_1.replace('"counter": 41', `"counter": ${last}`),
    FORMAT_1.replace(`"generation": ${WALL}`, `"generation": ${last}`),
    FORMAT_1.replace(`"generation": ${WALL + 1}`, `"generation": ${MAX_GENERATION + 1}`),
  ];
  for (const text of texts) {
    assert(text !== FORMAT_1);
    const { saved, found, problems } = await start({ "state.json": text });
    assertEquals([saved, found["state.json.bad"], problems.length], [null, text, 1]);
  }
});

Deno.test("if counters reach or exceed their maximum, the daemon still writes a state file that it can read back", () => {
  const { settings, ...rest } = read(FORMAT_1);
  const stamp = { counter: MAX_SAVED_LOGICAL_TIMESTAMP, by: asNodeName("n1") };
  const state = {
    ...rest,
    epoch: MAX_SAVED_EPOCH,
    settings: { maintenance: { value: "on", stamp } },
  };
  assertEquals(read(serializeSavedState(state)), state);
  const beyond = { value: "off", stamp: { ...stamp, counter: MAX_SAVED_LOGICAL_TIMESTAMP + 1 } };
  const next = {
    ...state,
    epoch: MAX_SAVED_EPOCH + 5,
    settings: { ...settings, maintenance: beyond },
    cleaned: { "cleanup/db/n1": MAX_SAVED_LOGICAL_TIMESTAMP + 1 },
  };
  const again = read(serializeSavedState(next));
  assertEquals([again.epoch, again.settings, again.cleaned], [MAX_SAVED_EPOCH, settings, {}]);
});

Deno.test("at startup, the daemon increments the saved generation even if that number is far ahead of the clock", async () => {
  for (const stored of [4 * WALL, 2 ** 47, MAX_GENERATION - 1]) {
    const { generation, problems, found } = await start({ generation: `${stored}\n` });
    assertEquals([generation, problems], [stored + 1, []]);
    assertEquals(found.generation, `${stored + 1}\n`);
  }
});

Deno.test("if the saved generation is too large, the daemon renames the generation file and derives a new generation from the clock", async () => {
  for (const stored of [MAX_GENERATION, Number.MAX_SAFE_INTEGER, 2 ** 60, "9".repeat(400)]) {
    const { generation, problems, found } = await start({ generation: `${stored}\n` });
    assertEquals([generation, found["generation.bad"]], [WALL, `${stored}\n`]);
    assertMatch(
      problems.join(),
      /^Cannot use \/generation: \d{1,40} is too large: .* renamed to/,
    );
  }
});
