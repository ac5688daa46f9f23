import { assert, assertEquals } from "@std/assert";
import { SOURCE_LICENSE } from "../../../tools/package/contents.ts";
import { readSources } from "../sources.ts";

const files = await readSources();
const textOf = (name: string): string => files.find(({ path }) => path === name)?.text ?? "";

Deno.test("the translated files that NOTICE lists are gone", () => {
  const named = textOf("NOTICE").match(/(?<=^ {2})src\/\S+(?=$| +except)/gm) ?? [];
  assert(named.length > 0);
  assertEquals(named.filter((name) => files.some(({ path }) => path.startsWith(name))), []);
});

Deno.test("README.md, LICENSE and NOTICE name each license of hb's source", () => {
  for (const name of ["README.md", "LICENSE", "NOTICE"]) {
    const missing = SOURCE_LICENSE.split(" AND ").filter((id) => !textOf(name).includes(id));
    assertEquals(missing, [], name);
  }
});
