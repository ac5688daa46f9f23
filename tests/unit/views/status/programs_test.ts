/** Supervised programs ([[run]]) in the status. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  statusWarningsOf,
  type SupervisedProgramStatus,
} from "../../../../src/views/status/mod.ts";
import { statusDocumentOf, statusTextOf } from "./documents.ts";

const program = (changes: Partial<SupervisedProgramStatus>): SupervisedProgramStatus => ({
  name: "watch-disk",
  user: "hacluster",
  state: "runs",
  for: 90_000,
  ends: 0,
  why: null,
  ...changes,
});

const failing = { name: "typo", state: "waits", why: "there is no /x; install it" } as const;

Deno.test("the status lists each [[run]] program, and warns if a program exits three times in a row", () => {
  const document = statusDocumentOf(
    {},
    {
      programs: [
        program({}),
        program({ ...failing, ends: 3 }),
        program({ name: "once", state: "over", ends: 4, why: "exit status 100" }),
      ],
    },
  );
  assertStringIncludes(
    statusTextOf(document),
    `Supervised Programs ([[run]]) on This Node:
  * watch-disk (user hacluster): running for 1m 30s
  * typo (user hacluster): exited: there is no /x; install it
  * once (user hacluster): exited and will not be restarted: exit status 100
`,
  );
  assertEquals(statusWarningsOf(document).map(({ text }) => text), [
    "Program keeps exiting: typo ([[run]]) exited 3 times in a row: there is no /x; install it",
  ]);
  assertEquals(
    statusWarningsOf(statusDocumentOf({}, { programs: [program({ ...failing, ends: 2 })] })),
    [],
  );
});
