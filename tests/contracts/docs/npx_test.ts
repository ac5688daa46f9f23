import { assert, assertEquals } from "@std/assert";
import { readSources } from "../sources.ts";

/** Matches npx with its first argument, in a command line or in an array of arguments. */
const CALL = /\bnpx(?:",\s*|\s+)["`]?(?:-|deno\b).{0,20}/gs;

// npm 6, the default of RHEL 8, reads the word after -y as its value, and runs the package "task".
Deno.test("every npx command ends its options before the package", async () => {
  const calls = (await readSources()).flatMap(({ path, text }) =>
    (text.match(CALL) ?? []).map((call) => `${path}: ${call.replaceAll(/[\s",]+/g, " ")}`)
  );
  assert(calls.length > 0);
  assertEquals(calls.filter((call) => !call.includes(" -y -- ")), []);
});
