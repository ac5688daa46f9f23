import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import fc from "fast-check";
import {
  formatConfigProblem,
  formatKeysFile,
  generateKeysFileText,
  parseKeysFile,
} from "../../../src/config/mod.ts";
import type { ClusterKey, ClusterKeys } from "../../../src/model/mod.ts";

const SECRET = "00112233445566778899aabbccddeeff";
const OTHER = "ffeeddccbbaa99887766554433221100";

const problemsOf = (text: string): readonly string[] =>
  parseKeysFile(text, "keys").problems.map(formatConfigProblem);

Deno.test("a generated keys file parses and contains usage instructions", () => {
  const bytes = Uint8Array.from({ length: 32 }, (_, index) => index * 7);
  const text = generateKeysFileText((count) => bytes.slice(0, count));
  assertEquals(parseKeysFile(text, "keys"), {
    keys: [{ id: "key-00070e15", secret: bytes }],
    problems: [],
  });
  assertStringIncludes(text, "mode 0600");
});

Deno.test("parseKeysFile keeps the order of the keys, because the first key signs outgoing messages", () => {
  const { keys } = parseKeysFile(
    `# new\nnew ${SECRET}  # signs\r\n\nold ${OTHER.toUpperCase()}\n`,
    "keys",
  );
  assertEquals(keys?.map(({ id }) => id), ["new", "old"]);
});

Deno.test("each error in a keys file has its line number, and no message contains a secret", () => {
  const text = [
    `good ${SECRET}`,
    `good ${OTHER}`,
    `twin ${SECRET.toUpperCase()}`,
    "short 0011",
    `odd ${SECRET}0`,
    `${SECRET}`,
    `${OTHER}${OTHER} x`,
    `words of ${SECRET}`,
    "auth 1",
    `${SECRET} swapped`,
  ].join("\n");
  const problems = problemsOf(text);
  assertEquals(parseKeysFile(text, "keys").keys, null);
  assertEquals(problems, [
    "keys:2:1: error: Cannot use this key: its ID is already used on line 1; each key " +
    "needs a unique ID",
    "keys:3:1: error: Cannot use this key: its secret is already used on line 1; generate " +
    "a key with hb keygen",
    "keys:4:1: error: Cannot use this key's SECRET: it has 2 bytes but must have 16 to 64; " +
    "generate a key with hb keygen",
    "keys:5:1: error: Cannot use this key's SECRET: it must be an even number of " +
    "hexadecimal digits; generate a key with hb keygen",
    "keys:6:1: error: Cannot read this line: expected 2 fields (ID SECRET), found 1",
    "keys:7:1: error: Cannot use this key's ID: it looks like a secret (64 hexadecimal " +
    "digits); put the ID before the SECRET",
    "keys:8:1: error: Cannot read this line: expected 2 fields (ID SECRET), found 3",
    "keys:9:1: error: Cannot use this key's SECRET: it must be an even number of " +
    "hexadecimal digits; generate a key with hb keygen",
    "keys:10:1: error: Cannot use this key's ID: it looks like a secret (32 hexadecimal " +
    "digits); put the ID before the SECRET",
  ]);
  assert(!problems.some((problem) => problem.includes(SECRET) || problem.includes(OTHER)));
});

Deno.test("a keys file without any key is rejected", () => {
  assertEquals(problemsOf("# nothing\n"), [
    "keys:1:1: error: Cannot use this file: it has no key; generate one with hb keygen",
  ]);
});

Deno.test("formatKeysFile and parseKeysFile round-trip", async () => {
  const key: fc.Arbitrary<ClusterKey> = fc.record({
    id: fc.stringMatching(/^[A-Za-z0-9._-]{1,32}$/),
    secret: fc.uint8Array({ minLength: 16, maxLength: 64 }).map((bytes) => Uint8Array.from(bytes)),
  });
  const keys = fc.uniqueArray(key, {
    minLength: 1,
    maxLength: 4,
    comparator: (one, other) => one.id === other.id || `${one.secret}` === `${other.secret}`,
  });
  await fc.assert(fc.property(keys, (some) => {
    assertEquals(
      parseKeysFile(formatKeysFile(some as unknown as ClusterKeys), "keys").keys,
      some as unknown as ClusterKeys,
    );
  }));
});
