import { assertEquals } from "@std/assert";
import { randomCib } from "./random_cib.ts";
import { shrinkCib } from "./shrink.ts";
import { formatXmlTree, walkXmlTree } from "./tree.ts";

Deno.test("randomCib returns the same CIB for the same seed", () => {
  assertEquals(formatXmlTree(randomCib(7)), formatXmlTree(randomCib(7)));
});

Deno.test("shrinkCib keeps the element that causes the failure and removes the others", async () => {
  const isFailing = (cib: ReturnType<typeof randomCib>) =>
    Promise.resolve([...walkXmlTree(cib)].some(({ name }) => name === "primitive"));
  const small = await shrinkCib(randomCib(3), isFailing);
  const names = [...walkXmlTree(small)].map(({ name }) => name);
  assertEquals(names.filter((name) => name === "primitive").length, 1);
  assertEquals(names.includes("nvpair"), false);
  assertEquals(names.includes("node_state"), false);
});
