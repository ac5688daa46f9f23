/** Tests when the daemon repeats a syntax test, with real files and the real scan. */
import { assertEquals } from "@std/assert";
import { failedScan } from "../../../src/daemon/checks/observe/scan_format.ts";
import { FileScanner } from "../../../src/daemon/checks/observe/scanner.ts";
import { pauseAfter, TestSchedule } from "../../../src/daemon/checks/readiness/test_schedule.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import { HB_FROM_SOURCE } from "../../support/hb_from_source.ts";

const FAILED = { kind: "preflight", reason: "typo" } as const;
const UNKNOWN = { kind: "inconclusive", reason: "timed out" } as const;
const AS_ROOT = { ignore: Deno.uid() !== 0 };

/** A server with the main file `etc/main`. Each test runs the shell code in the file `test`. */
async function server(layout: string, compareExclude: string[] = []) {
  const root = await Deno.realPath(await Deno.makeTempDir());
  const shell = (script: string) => runHostUtility(["sh", "-ec", `cd ${root}; ${script}`]);
  const change = async (script: string) =>
    assertEquals(await shell(script), { status: 0, output: "" });
  await change(`chmod 755 .; mkdir etc; touch etc/main test nginx; chmod +x nginx; ${layout}`);
  const preflight = [`${root}/nginx`, "-t", "-c", `${root}/etc/main`];
  const scanner = new FileScanner(HB_FROM_SOURCE);
  const scan = () =>
    scanner.scan({ unit: null, preflight, compare: [], compareExclude, mounts: [] });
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
  const userIncludes = async (): Promise<readonly string[]> =>
    (await scan()).scan.influence.includes.map(({ pattern }) => pattern.slice(root.length + 1))
      .toSorted();
  const dispose = () => Deno.remove(root, { recursive: true });
  return { root, change, scan, run, userIncludes, [Symbol.asyncDispose]: dispose };
}

Deno.test("a result stands for 100 times the test's duration, unless it is cheap or failed", () => {
  const pauses = (duration: number) =>
    [null, UNKNOWN, FAILED].map((problem) => pauseAfter(problem, duration) / 1000);
  assertEquals(pauses(500), [0, 0, 0]);
  assertEquals(pauses(4500), [450, 450, 0]);
  assertEquals(pauses(60_000), [3600, 600, 0]);
});

Deno.test("a test gets the schedule's scan, unless the last one has failed", async () => {
  const outcome = { scan: failedScan("no files"), unchangedSince: null, cost: 0 };
  const subject = new TestSchedule({ agent: { class: "hb", type: "vip" }, preflight: ["nginx"] });
  const received: unknown[] = [];
  const test = (scanned?: unknown) => (received.push(scanned), Promise.resolve(FAILED));
  for (const _ of [1, 2]) await subject.run(false, { test, scan: () => Promise.resolve(outcome) });
  assertEquals(received, [outcome.scan, undefined]);
});

Deno.test(
  "a costly test is repeated only after a change, a request or a failure",
  AS_ROOT,
  async () => {
    await using web = await server("echo 'sleep 0.7; test ! -e broken' >test");
    await web.run();
    assertEquals([await web.run(), await web.run()], ["tested", "omitted"]);
    for (
      const change of [
        "echo '# edit' >etc/main",
        "echo 'include more;' >etc/main",
        "cp -p nginx new; mv new nginx",
      ]
    ) {
      await web.change(change);
      assertEquals([await web.run(), await web.run()], ["tested", "omitted"], change);
    }
    await web.change("touch broken");
    assertEquals([await web.run(), await web.run(true)], ["omitted", "tested typo"]);
    await web.change("rm broken");
    assertEquals([await web.run(), await web.run()], ["tested", "omitted"]);
  },
);

Deno.test("one stall does not make a cheap test costly", AS_ROOT, async () => {
  await using web = await server(":");
  await web.scan();
  const subject = new TestSchedule({ agent: { class: "hb", type: "vip" }, preflight: ["true"] });
  const runs: string[] = [];
  for (const delay of [700, 0, 700, 700, 700]) {
    let action = "omitted";
    const test = async () => {
      action = "tested";
      if (delay > 0) await new Promise((resolve) => setTimeout(resolve, delay));
      return null;
    };
    await subject.run(false, { test, scan: web.scan });
    runs.push(action);
  }
  assertEquals(runs, ["tested", "tested", "tested", "tested", "omitted"]);
});

Deno.test(
  "a deployment's test replaces a costly one, but hides no later edit",
  AS_ROOT,
  async () => {
    await using web = await server("echo 'sleep 0.7; ! grep -q typo etc/main' >test");
    await web.run();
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
  const outcome = { scan: failedScan("no files"), unchangedSince: null, cost: 0 };
  await schedule.run(false, { ...actions, scan: () => Promise.resolve(outcome) });
  assertEquals(await schedule.run(false, actions), FAILED);
});

const CMS = `mkdir site site/conf.d site/old; touch site/own site/nested site/old/a.conf
echo 'include ../site/nested;' >site/own; chown -R 4711 site
echo 'include ../site/own; include ../site/conf.d/*.conf;' >etc/main`;

Deno.test("a fault in a user's include is found, and so is its repair", AS_ROOT, async () => {
  await using web = await server(`${CMS}; echo 'sleep 0.7; ! grep -q typo site/nested' >test`);
  await web.scan();
  await web.run();
  assertEquals([await web.run(), await web.run()], ["tested", "omitted"]);
  await web.change("echo 'typo;' >site/nested");
  assertEquals(await web.run(), "tested typo");
  await web.change("echo '#' >site/nested");
  assertEquals(await web.run(), "tested");
});

Deno.test("a change of an excluded key repeats a costly test", AS_ROOT, async () => {
  const layout = "touch own.key; echo 'ssl_certificate_key ../own.key;' >etc/main";
  await using web = await server(`${layout}; echo 'sleep 0.7' >test`, ["own.key"]);
  await web.scan();
  await web.run();
  assertEquals([await web.run(), await web.run()], ["tested", "omitted"]);
  await web.change("echo wrong >own.key");
  assertEquals(await web.run(), "tested");
});

Deno.test("a user cannot hide root's include by naming it first", AS_ROOT, async () => {
  await using web = await server(`mkdir site; echo 'include ../site/second;' >etc/more
echo 'include more; ssl_certificate more;' >site/first; chown -R 4711 site
echo 'include ../site/first; include more;' >etc/main`);
  assertEquals(await web.userIncludes(), ["site/first", "site/second"]);
});

Deno.test("a user's code and directories influence the test", AS_ROOT, async () => {
  await using web = await server(`mkdir site; touch site/a.so
echo "load_module ../site/a.so; access_log $PWD/site/log main;" >etc/main`);
  const found = async () => {
    const { code, directory } = (await web.scan()).scan.influence;
    return [code, directory === `${web.root}/site`];
  };
  await found();
  assertEquals(await found(), [null, false]);
  await web.change("chown 4711 site");
  assertEquals(await found(), [`${web.root}/site/a.so`, true]);
});

Deno.test("each include is listed that another user can change or add", AS_ROOT, async () => {
  const exposed = ["owned", "group", "link", "home/*/web", "sticky/*", "user/absent", "tree"];
  const includes = [...exposed, "plain", "absent", "etc/*", "sticky/own", "home/a/*"];
  await using web = await server(`mkdir -p home/a home/b user tree; mkdir -m 1777 sticky
touch owned group plain sticky/own user/file tree/file; ln -s user/file link
chown 4711 owned user home/b tree/file; chgrp 4711 group; chmod 664 group plain
echo '${includes.map((name) => `include ../${name};`).join(" ")}' >etc/main`);
  const narrowed = ["owned", "group", "link", "home/b/web", "sticky/*", "user/absent", "tree/file"];
  assertEquals(await web.userIncludes(), narrowed.toSorted());
});

Deno.test("a user's include is listed with `?` for a `[` in its name", AS_ROOT, async () => {
  await using web = await server(`mkdir sites; touch 'sites/a[1].conf' sites/a1.conf
chown 4711 'sites/a[1].conf'; echo 'include ../sites/*.conf;' >etc/main`);
  assertEquals(await web.userIncludes(), ["sites/a?1].conf"]);
});
