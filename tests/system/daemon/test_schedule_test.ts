/** Tests when the daemon repeats a syntax test, with real files and the real scan. */
import { assertEquals, assertMatch } from "@std/assert";
import { adviseOnUserIncludes } from "../../../src/cli/check/user_includes.ts";
import { FileScanner } from "../../../src/daemon/checks/observe/scanner.ts";
import { pauseAfter, TestSchedule } from "../../../src/daemon/checks/readiness/test_schedule.ts";
import { listUserIncludes } from "../../../src/daemon/checks/scan/scan.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { HB_FROM_SOURCE } from "../../support/hb_from_source.ts";

const FAILED = { kind: "preflight", reason: "typo" } as const;
const UNKNOWN = { kind: "inconclusive", reason: "timed out" } as const;
const AS_ROOT = { ignore: Deno.uid() !== 0 };

const runTool = (argv: readonly [string, ...string[]], keptBytes?: number) =>
  runHostUtility(argv, undefined, keptBytes);

/** A server with the main file `etc/main`. Each test runs the shell code in the file `test`. */
async function server(layout: string) {
  const root = await Deno.realPath(await Deno.makeTempDir());
  const shell = (script: string) => runHostUtility(["sh", "-ec", `cd ${root}; ${script}`]);
  const change = async (script: string) =>
    assertEquals(await shell(script), { status: 0, output: "" });
  await change(`chmod 755 .; mkdir etc; touch etc/main test nginx; chmod +x nginx; ${layout}`);
  const preflight = [`${root}/nginx`, "-t", "-c", `${root}/etc/main`];
  const scanner = new FileScanner(HB_FROM_SOURCE);
  const scan = () =>
    scanner.scan({ unit: null, preflight, compare: [], compareExclude: [], mounts: [] });
  const subject = new TestSchedule({ agent: { class: "hb", type: "vip" }, preflight });
  /** Returns `tested` or `omitted`, and the problem's reason. */
  const run = async (isRequested = false, deployment?: "trying" | "passed"): Promise<string> => {
    let action = "omitted";
    const test = async () => {
      action = "tested";
      return (await shell(". ./test")).status === 0 ? null : FAILED;
    };
    const problem = await subject.run(isRequested, { test, scan, deployment });
    return `${action} ${problem?.reason ?? ""}`.trim();
  };
  const dispose = () => Deno.remove(root, { recursive: true });
  return { root, preflight, change, scan, run, [Symbol.asyncDispose]: dispose };
}

Deno.test("a result stands for 100 times the test's duration, unless it is cheap or failed", () => {
  const pauses = (duration: number) =>
    [null, UNKNOWN, FAILED].map((problem) => pauseAfter(problem, duration) / 1000);
  assertEquals(pauses(500), [0, 0, 0]);
  assertEquals(pauses(4500), [450, 450, 0]);
  assertEquals(pauses(60_000), [3600, 600, 0]);
});

Deno.test(
  "a costly test is repeated only after a change, a request or a failure",
  AS_ROOT,
  async () => {
    await using web = await server("echo 'sleep 0.7; test ! -e broken' >test");
    await web.scan();
    await web.scan();
    assertEquals([await web.run(), await web.run()], ["tested", "omitted"]);
    for (const change of ["echo '# edit' >etc/main", "cp -p nginx new; mv new nginx"]) {
      await web.change(change);
      assertEquals([await web.run(), await web.run()], ["tested", "omitted"], change);
    }
    await web.change("touch broken");
    assertEquals([await web.run(), await web.run(true)], ["omitted", "tested typo"]);
    await web.change("rm broken");
    assertEquals([await web.run(), await web.run()], ["tested", "omitted"]);
  },
);

Deno.test(
  "a deployment's test replaces a costly one, but hides no later edit",
  AS_ROOT,
  async () => {
    await using web = await server("echo 'sleep 0.7; ! grep -q typo etc/main' >test");
    await web.scan();
    assertEquals(await web.run(true, "passed"), "tested");
    await web.change("echo '# deployed' >etc/main");
    const runs = [await web.run(false, "trying"), await web.run(true, "passed"), await web.run()];
    assertEquals(runs, ["omitted", "omitted", "omitted"]);
    await web.change("echo 'typo;' >etc/main");
    assertEquals([await web.run(), await web.run(true, "passed")], ["tested typo", "tested typo"]);
  },
);

Deno.test("no scan precedes the repetition of a failed test", async () => {
  const schedule = new TestSchedule({ agent: { class: "hb", type: "vip" }, preflight: ["true"] });
  const actions = {
    test: () => Promise.resolve(FAILED),
    scan: () => Promise.reject(new Error("scanned")),
  };
  await schedule.run(false, actions);
  assertEquals(await schedule.run(false, actions), FAILED);
});

const CMS = `mkdir site site/conf.d site/old; touch site/own site/nested site/old/a.conf
echo 'include ../site/nested;' >site/own; chown -R 4711 site
echo 'include ../site/own; include ../site/conf.d/*.conf;' >etc/main`;

Deno.test("a fault in a user's include is found, and so is its repair", AS_ROOT, async () => {
  await using web = await server(`${CMS}; echo 'sleep 0.7; ! grep -q typo site/nested' >test`);
  await web.scan();
  await web.scan();
  assertEquals([await web.run(), await web.run()], ["tested", "omitted"]);
  await web.change("echo 'typo;' >site/nested");
  assertEquals(await web.run(), "tested typo");
  await web.change("echo '#' >site/nested");
  assertEquals(await web.run(), "tested");
});

Deno.test("hb check names a user's include as advice, and none of root's", AS_ROOT, async () => {
  await using web = await server(CMS);
  const preflight = `preflight = ["nginx", "-t", "-c", "${web.root}/etc/main"]`;
  const config = clusterConfig({
    nodes: 2,
    alone: ["web"],
    resource: { web: ['agent = "ocf:heartbeat:nginx"', preflight] },
  });
  const parsed = { config, problems: [], locate: () => ({ line: 1, column: 1 }) };
  const advise = () => adviseOnUserIncludes(parsed, "cluster.toml", { runTool });
  const [finding] = await advise();
  assertMatch(`${finding?.isAdvice} ${finding?.message}`, /^true Non-root .*\/site\/own/);
  await web.change("chown -R 0 site");
  assertEquals(await advise(), []);
});

Deno.test("each include is listed that another user can change or add", AS_ROOT, async () => {
  const exposed = ["owned", "group", "link", "home/*/web", "sticky/*", "user/absent", "tree"];
  const includes = [...exposed, "plain", "absent", "etc/*", "sticky/own", "home/a/*"];
  await using web = await server(`mkdir -p home/a home/b user tree; mkdir -m 1777 sticky
touch owned group plain sticky/own user/file tree/file; ln -s user/file link
chown 4711 owned user home/b tree/file; chgrp 4711 group; chmod 664 group plain
echo '${includes.map((name) => `include ../${name};`).join(" ")}' >etc/main`);
  const userIncludes = await listUserIncludes(web, runTool);
  const narrowed = ["owned", "group", "link", "home/b/web", "sticky/*", "user/absent", "tree/file"];
  assertEquals(userIncludes, narrowed.map((name) => `${web.root}/${name}`));
});

Deno.test("a user's include is listed with `?` for a `[` in its name", AS_ROOT, async () => {
  await using web = await server(`mkdir sites; touch 'sites/a[1].conf' sites/a1.conf
chown 4711 'sites/a[1].conf'; echo 'include ../sites/*.conf;' >etc/main`);
  assertEquals(await listUserIncludes(web, runTool), [`${web.root}/sites/a?1].conf`]);
});
