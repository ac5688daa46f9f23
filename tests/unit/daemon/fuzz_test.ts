/** Fuzzes the files that the daemon saves for its next start. */
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { LeaseFile } from "../../../src/daemon/state/lease_file.ts";
import { readSavedState, serializeSavedState } from "../../../src/daemon/state/saved_state.ts";
import { openStateDirectory } from "../../../src/daemon/state/state.ts";
import {
  MAX_GENERATION,
  MAX_SAVED_EPOCH,
  MAX_SAVED_LOGICAL_TIMESTAMP,
} from "../../../src/model/mod.ts";
import { fuzzRuns, mutatedData, mutatedText } from "../../support/fuzz.ts";

const WALL = 1_700_000_000_000;
const SAVED = Deno.readTextFileSync(new URL("saved/state.json.format1", import.meta.url));
const NEWER = SAVED.replace('"format": 1,', '"format": 2, "readableFrom": 1,');

/**
 * Generates copies of the saved state file in which one number is replaced by a huge one. The
 * daemon must accept such a number only if it can still increment it safely.
 */
const otherNumber = fc.record({
  at: fc.constantFrom(...[...SAVED.matchAll(/: (\d+)/g)].map(({ index }) => index)),
  number: fc.oneof(fc.constantFrom(2 ** 40, 2 ** 48, 2 ** 53 - 1), fc.maxSafeNat()),
}).map(({ at, number }) =>
  SAVED.slice(0, at) + SAVED.slice(at).replace(/\d+/, () => String(number))
);

const texts = fc.oneof(
  otherNumber,
  ...[SAVED, NEWER].flatMap((text) => [
    mutatedText(text),
    mutatedData(JSON.parse(text), ["news"]).map((data) => JSON.stringify(data)),
  ]),
);
const generations = fc.oneof(
  mutatedText(`${WALL}\n`),
  fc.bigInt({ min: 0n, max: 2n ** 80n }).map((number) => `${number}\n`),
);

Deno.test("the daemon either loads a randomly corrupted state file or reports it as unusable, and never deletes it", async () => {
  let used = 0;
  await fc.assert(
    fc.property(texts, generations, async (text, stored) => {
      const directory = await Deno.makeTempDir();
      try {
        await Deno.writeTextFile(`${directory}/state.json`, text);
        await Deno.writeTextFile(`${directory}/generation`, stored);
        const opened = await openStateDirectory(directory, WALL);
        assert(opened.ok);
        const { store, generation, saved, problems } = opened.value;
        await store.close();
        assert(generation >= WALL && generation <= MAX_GENERATION);
        const found = await filesIn(directory);
        const written = new TextDecoder().decode(new TextEncoder().encode(text));
        assert(found.some(([, content]) => content === written));
        if (saved !== null) used += 1;
        else {
          assert(problems.some((problem) => /state\.json.*continuing without it/s.test(problem)));
        }
      } finally {
        await Deno.remove(directory, { recursive: true });
      }
    }),
    fuzzRuns(200),
  );
  assert(used > 0);
});

async function filesIn(directory: string): Promise<readonly (readonly [string, string])[]> {
  const found: [string, string][] = [];
  for await (const { name } of Deno.readDir(directory)) {
    found.push([name, await Deno.readTextFile(`${directory}/${name}`)]);
  }
  return found;
}

Deno.test("if a randomly corrupted state file is accepted, the resulting state is within bounds and can be saved and reread", async () => {
  let good = 0;
  await fc.assert(
    fc.property(texts, (text) => {
      const read = readSavedState(text);
      if (!read.ok) return assert(read.problem !== "");
      good += 1;
      const { epoch, settings, cleaned } = read.value;
      assert(epoch <= MAX_SAVED_EPOCH);
      for (const { stamp } of Object.values(settings)) {
        assert(stamp.counter <= MAX_SAVED_LOGICAL_TIMESTAMP);
      }
      for (const counter of Object.values(cleaned)) assert(counter <= MAX_SAVED_LOGICAL_TIMESTAMP);
      assertEquals(readSavedState(serializeSavedState(read.value)), read);
    }),
    fuzzRuns(500),
  );
  assert(good > 0);
});

Deno.test("a randomly corrupted lease file is either ignored or read as a valid lease", async () => {
  const directory = Deno.makeTempDirSync();
  const moment = fc.oneof(fc.constantFrom("never"), fc.nat());
  const left = fc.record({
    generation: fc.nat(),
    peers: fc.dictionary(fc.constantFrom("n1", "n2", "prototype"), moment),
    arbiter: fc.option(moment),
    heard: fc.dictionary(
      fc.constantFrom("n1", "n2"),
      fc.record({ generation: fc.nat(), seq: fc.nat() }),
    ),
  });
  const lines = left.map((one) => `b1 ${JSON.stringify(one)}\n`);
  try {
    await fc.assert(
      fc.property(lines.chain(mutatedText), (text) => {
        Deno.writeTextFileSync(`${directory}/lease`, text);
        const file = new LeaseFile(directory, "b1");
        const lease = file.read();
        const { peers = {}, arbiter = null } = lease ?? {};
        for (const one of [...Object.values(peers), arbiter]) assert(one === null || one >= 0);
        file.write(lease);
        assertEquals(file.read(), lease);
        file.close();
      }),
      fuzzRuns(500),
    );
  } finally {
    Deno.removeSync(directory, { recursive: true });
  }
});
