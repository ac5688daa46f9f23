/** A runner that hides a failure, or a gate that accepts an old pass, would void every other test. */
import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { inTemporaryDirectory } from "../../tools/package/contents.ts";
import { type Job, jobsOf, runJob } from "../../tools/test/job.ts";
import { inputFilterOf, pathsNamedBy } from "../../tools/test/inputs.ts";
import { listFiles, ROOT } from "../../tools/checkout.ts";
import { Random } from "../../src/base/random.ts";
import { mapsPathOf, writeMaps } from "../../tools/source_maps.ts";
import { drawRounds, selectJobs, suitesOf } from "../../tools/test/selection.ts";
import { Ledger } from "../../tools/test/ledger.ts";
import { runPool } from "../../tools/test/pool.ts";
import { summaryOf } from "../../tools/test/report.ts";
import type { Suite } from "../../tools/test/suites.ts";

const SUITE: Suite = { name: "sample", tier: "quick", files: [], cores: 1, batch: 2 };

/** Runs a batch of a passing file and `source`. */
const summaryWith = (source: string, suite = SUITE) =>
  inTemporaryDirectory(async (directory) => {
    const files = [`${directory}/a_test.ts`, `${directory}/b_test.ts`];
    await Deno.writeTextFile(files[0]!, 'Deno.test("passes", () => {});');
    await Deno.writeTextFile(files[1]!, source);
    return summaryOf((await runJob(jobsOf(suite, files)[0]!, {})).cases);
  });

Deno.test("the summary repeats the error, file and name of each failed test", async () => {
  assertMatch(
    await summaryWith(`Deno.test("a < b", () => { throw new Error("wrong\\x01 order"); });
      Deno.test["ignore"]("absent", () => {});`),
    /^skipped: absent\n.*wrong.*\nfailed: \S*b_test.ts: a < b\n1 passed, 1 failed, 1 skipped$/s,
  );
});

Deno.test("a test that the filter omits is not a skipped test", async () => {
  const source = 'Deno.test("other", () => {}); Deno.test["ignore"]("absent", () => {});';
  assertEquals(
    await summaryWith(source, { ...SUITE, only: ["passes", "absent"] }),
    "skipped: absent\n1 passed, 0 failed, 1 skipped",
  );
});

Deno.test("a file that cannot load counts as a failure", async () => {
  assertMatch(await summaryWith('throw new Error("cannot load");'), /\n0 passed, [1-9] failed$/);
});

Deno.test("the pool keeps within its cores, and starts nothing after a refusal", async () => {
  const jobs = (["all", 0.5, 0.5, 1, "spare"] as const)
    .map((cores, at) => ({ name: `${at}`, suite: { ...SUITE, cores }, files: [] }));
  const traceOf = async (continues: boolean) => {
    const trace: string[] = [];
    await runPool(jobs, async ({ name }) => {
      trace.push(`+${name}`);
      await Promise.resolve();
      trace.push(`-${name}`);
      return continues;
    }, 1);
    return trace.join(" ");
  };
  assertEquals(await traceOf(true), "+1 +2 +4 -1 -2 -4 +3 -3 +0 -0");
  assertEquals(await traceOf(false), "+1 +2 +4 -1 -2 -4");
});

Deno.test("a pool with less than one core runs every job", async () => {
  const jobs = (["spare", "spare", 1, "all"] as const)
    .map((cores) => ({ name: `${cores}`, suite: { ...SUITE, cores }, files: [] }));
  const names: string[] = [];
  await runPool(jobs, ({ name }) => Promise.resolve(names.push(name) > 0), 0.5);
  assertEquals(names, ["1", "spare", "spare", "all"]);
});

Deno.test("the gate accepts only a whole pass on the present source", () =>
  inTemporaryDirectory(async (root) => {
    const [a, b] = ["tests/system/a_test.ts", "tests/system/b_test.ts"];
    await Deno.mkdir(`${root}/tests/system`, { recursive: true });
    const job: Job = { name: "a", suite: SUITE, files: [a] };
    const write = (path: string, text: string) => Deno.writeTextFile(`${root}/${path}`, text);
    const hasPassed = (one = job) => new Ledger(root).hasPassed(one);
    const resultOf = (...outcomes: ("passed" | "failed" | "skipped")[]) => ({
      ...{ job, seconds: 1, processorSeconds: 1, log: "" },
      cases: outcomes.map((outcome) => ({ file: "", name: "", seconds: 1, error: "", outcome })),
    });
    for (const path of ["main.ts", a, b]) await write(path, "old");
    const ledger = new Ledger(root);
    for (
      const result of [resultOf(), resultOf("passed", "failed"), resultOf("passed", "skipped")]
    ) {
      ledger.record(result);
    }
    await write("main.ts", "edited during the run");
    ledger.record(resultOf("passed"));
    assertEquals(hasPassed(), false);
    await write("main.ts", "old");
    assertEquals(hasPassed(), false);

    ledger.record(resultOf("passed"));
    assertEquals(hasPassed({ ...job, suite: { ...SUITE, name: "variant" } }), false);
    assertEquals(hasPassed({ ...job, files: [b] }), false);
    for (const path of ["main.ts", a, b]) {
      await write(path, "new");
      assertEquals(hasPassed(), path === b, path);
      await write(path, "old");
    }
    ledger.record(resultOf("failed"));
    assertEquals(hasPassed(), false);
  }));

Deno.test("a pass counts only for the executable's runtime, and in one suite only for its bytes", () =>
  inTemporaryDirectory(async (root) => {
    await Deno.mkdir(`${root}/dist`);
    const build = (commit: string, deno: string): Ledger => {
      Deno.writeTextFileSync(`${root}/dist/hb`, `${commit} ${deno}`);
      writeMaps(mapsPathOf(`${root}/dist/hb`), { version: "1", commit, deno, maps: {} });
      return new Ledger(root);
    };
    const jobs = [{}, { needs: ["dist/hb"] }, { needs: ["dist/hb"], testsBytes: true }]
      .map((more) => ({ name: "a", suite: { ...SUITE, ...more } as Suite, files: [] }));
    const cases = [{ file: "", name: "", seconds: 1, error: "", outcome: "passed" } as const];
    const ledger = build("a", "2.4.2");
    for (const job of jobs) ledger.record({ job, cases, seconds: 1, processorSeconds: 1, log: "" });
    const passesWith = (commit: string, deno: string) =>
      jobs.map((job) => build(commit, deno).hasPassed(job));
    assertEquals(passesWith("a", "2.4.2"), [true, true, true]);
    assertEquals(passesWith("b", "2.4.2"), [true, true, false]);
    assertEquals(passesWith("a", "2.9.6"), [true, false, false]);
    // An executable that was copied into dist has no maps, which name the runtime.
    await Deno.remove(mapsPathOf(`${root}/dist/hb`));
    assertEquals(jobs.map((job) => new Ledger(root).hasPassed(job)), [true, false, false]);
  }));

Deno.test("the gate has CI's jobs, tests the executable's bytes, and omits the soak", () => {
  const [ci, gate, soak] = ["ci", "release", "soak"].map((tier) => selectJobs([tier]));
  assertEquals(gate!.slice(0, ci!.length), ci);
  assert(suitesOf(gate!).some(({ testsBytes }) => testsBytes));
  assertEquals(suitesOf(gate!).filter(({ tier }) => tier === "soak"), []);
  assertEquals([...new Set(soak!.map(({ suite }) => suite.tier))], ["soak"]);
});

Deno.test("a seed orders the soak, whose first round samples every suite", () => {
  const jobs = selectJobs(["soak"]);
  const namesWith = (seed: number) =>
    drawRounds(jobs, new Random(seed)).flat().map(({ name }) => name);
  assertEquals(namesWith(1), namesWith(1));
  assertNotEquals(namesWith(1), namesWith(2));
  assertEquals(namesWith(1).toSorted(), jobs.map(({ name }) => name).toSorted());
  assertEquals(suitesOf(drawRounds(jobs, new Random(1))[0]!), suitesOf(jobs));
});

Deno.test("a job depends on the product, and on the test code and pages that it reaches", () => {
  const texts: Readonly<Record<string, string>> = {
    "tests/system/a_test.ts": 'import "../support/lab.ts"; run(new URL("./child.ts", here));',
    "tests/system/child.ts": "run(`${ROOT}/tools/run.ts`);",
    "tools/run.ts": 'import "../tests/support/deep.ts"; read("CHANGELOG.md");',
    "tests/support/lab.ts": 'readPage("docs/read.md");',
    "tests/support/deep.ts": "run(`tests/unit/${name}_test.ts`);",
    "tests/unit/b_test.ts": "",
    "tests/support/other.ts": "",
    "tests/system/other.ts": "",
    "tests/system/fixture.sh": "",
    "docs/read.md": "",
    "docs/other.md": "",
    "README.md": "",
    "CHANGELOG.md": "",
    "tools/test/suites.ts": "",
    "src/any.ts": "",
    "config/any.toml": "",
  };
  const omittedBy = (test: string) => {
    const namedBy = (path: string) =>
      pathsNamedBy(path, new TextEncoder().encode(texts[path]), Object.keys(texts));
    return Object.keys(texts).filter((path) => !inputFilterOf([test], namedBy)(path));
  };
  assertEquals(
    omittedBy("tests/system/a_test.ts"),
    [
      "tests/support/other.ts",
      "tests/system/other.ts",
      "docs/other.md",
      "README.md",
      "tools/test/suites.ts",
    ],
  );
  assertEquals(
    omittedBy("tests/contracts/a_test.ts"),
    ["tests/system/a_test.ts", "tests/system/child.ts", "tests/system/other.ts"],
  );
});

Deno.test("a simulation depends on the source that it imports, and a suite on the source it names", () => {
  const all = listFiles();
  const namedBy = (path: string) =>
    all.includes(path) ? pathsNamedBy(path, Deno.readFileSync(`${ROOT}/${path}`), all) : [];
  const sample = ["src/engine/node/node.ts", "src/daemon/vip/vip.ts", "src/cli/setup/setup.ts"];
  const sourcesOf = (test: string, sources?: RegExp) =>
    sample.filter(inputFilterOf([test], namedBy, sources));
  assertEquals(sourcesOf("tests/sim/long/seeds_test.ts"), sample.slice(0, 1));
  assertEquals(sourcesOf("tests/system/e2e/crash_test.ts"), sample);
  assertEquals(sourcesOf("tests/system/e2e/crash_test.ts", /daemon/), [sample[1]]);
});
