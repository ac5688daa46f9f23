/** Tests how `hb setup` treats files that differ, with a temporary directory for each host. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { surveyServices } from "../../../src/cli/setup/compared_paths.ts";
import { findDifferences } from "../../../src/cli/setup/file_survey.ts";
import { ProcedureAbortedError } from "../../../src/cli/ssh/failure.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { MAX_FILES } from "../../../src/files/mod.ts";
import { asNodeName, type ResourceConfig } from "../../../src/model/mod.ts";
import { fakeShell } from "./fake_shell.ts";
import { choose, type Files, hostWith, LINK, SITE, TLS } from "./site_hosts.ts";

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

Deno.test("hb setup past the limit keeps compare, and names the largest directory", async () => {
  const length = Math.ceil(Math.sqrt(MAX_FILES));
  const many = Object.fromEntries(
    Array.from({ length }, (_, at) => [[`${TLS}/${at}`, ""], [`${at}`, LINK]]).flat(),
  );
  const { compare, warnings } = await choose(many, {});
  assertEquals(compare, [SITE]);
  assertMatch(warnings, /^Warning: comparison incomplete: on n1, .*more than.*.etc.site\b[^\n]*$/);
});

Deno.test("hb setup aborts if the connection is lost during the comparison", async () => {
  const run = () => Promise.resolve({ status: 255, stdout: "", stderr: "Broken pipe" });
  const host = new RootShellHost(asNodeName("n1"), { ...fakeShell("1", {}), run });
  const error = await findDifferences([host], { paths: [SITE], exclude: [], mounts: [] })
    .catch((error) => error);
  assert(error instanceof ProcedureAbortedError);
  assertEquals(error.message, "n1: the connection failed: Broken pipe");
});

Deno.test("hb setup compares no file on a file system that the cluster mounts", async () => {
  const parent = await Deno.makeTempDir();
  try {
    const hosts = ["1", "2"].map((text) => hostWith({ mounted: text, own: text }, +text, parent));
    const resources = [
      { id: "site", agent: { class: "lsb", type: "site" }, compare: [SITE] },
      { agent: { class: "ocf", type: "Filesystem" }, params: { directory: `${SITE}/mounted` } },
    ] as unknown as ResourceConfig[];
    const [files] = await surveyServices(hosts, resources, true);
    assertEquals(files?.differences, [{ path: `${SITE}/own`, isMissing: false }]);
  } finally {
    await Deno.remove(parent, { recursive: true });
  }
});
