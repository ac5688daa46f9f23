/** Tests how `hb setup` treats files that differ, with a temporary directory for each host. */
import { assertEquals, assertMatch } from "@std/assert";
import { adviseOnDifferences, chooseComparedPaths } from "../../../src/cli/setup/compared_paths.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { asNodeName, type ResourceConfig } from "../../../src/model/mod.ts";
import { fakeShell } from "./fake_shell.ts";

type Files = Readonly<Record<string, string>>;

const SITE = "/etc/site";

function hostWith(files: Files, number: number, parent: string): RootShellHost {
  const directory = `${parent}/${number}`;
  Deno.mkdirSync(directory);
  for (const [name, text] of Object.entries(files)) {
    Deno.writeTextFileSync(`${directory}/${name}`, text);
  }
  const fake = fakeShell(`${number}`, {});
  const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes).replaceAll(directory, SITE);
  return new RootShellHost(asNodeName(`n${number}`), {
    ...fake,
    run: async (script) => {
      if (!script.includes(SITE)) return await fake.run(script);
      const args = ["-ec", script.replaceAll(SITE, directory)];
      const { code, stdout, stderr } = await new Deno.Command("sh", { args }).output();
      return { status: code, stdout: decode(stdout), stderr: decode(stderr) };
    },
  });
}

async function choose(...trees: readonly Files[]) {
  const parent = await Deno.makeTempDir();
  const warnings: string[] = [];
  try {
    const hosts = trees.map((files, at) => hostWith(files, at + 1, parent));
    const keys = await chooseComparedPaths(
      hosts,
      { test: [], paths: [SITE], perHost: ["rndc.key"] },
      (text) => warnings.push(text),
    );
    const resource = { id: "site", agent: { class: "lsb", type: "site" }, ...keys };
    warnings.push(...await adviseOnDifferences(hosts, [resource as ResourceConfig]));
    return { ...keys, warnings: warnings.join("\n") };
  } finally {
    await Deno.remove(parent, { recursive: true });
  }
}

Deno.test("hb setup compares the files that a fresh host lacks, however many they are", async () => {
  for (const length of [1, 12]) {
    const sites = Object.fromEntries(Array.from({ length }, (_, at) => [`shop${at}`, "open"]));
    const { compare, compareExclude, warnings } = await choose({ a: "", ...sites }, { a: "" });
    assertEquals([compare, compareExclude], [[SITE], ["rndc.key"]]);
    assertMatch(warnings, /files differ between the nodes: \/etc\/site\/shop0/);
  }
});

Deno.test("hb setup does not warn of a key that each host generates", async () => {
  assertEquals((await choose({ "rndc.key": "1" }, { "rndc.key": "2" })).warnings, "");
});

Deno.test("hb setup excludes a file only if it listens on each node's own address", async () => {
  const own = (number: number): Files => ({ "own[1]": `listen 192.168.1.${number}:81;` });
  const { compareExclude, warnings } = await choose(own(1), own(2));
  assertEquals(compareExclude, ["rndc.key", "/etc/site/own\\[1]"]);
  assertMatch(warnings, /^local files: \/etc\/site\/own\[1\]\. [^\n]*$/);
  for (const other of [{}, { "own[1]": "listen 80;" }, own(1)] as readonly Files[]) {
    assertEquals((await choose(own(1), other)).compareExclude, ["rndc.key"]);
  }
});

Deno.test("hb setup does not warn of a package's leftover", async () => {
  assertEquals((await choose({ a: "", "a.rpmnew": "" }, { a: "" })).warnings, "");
});
