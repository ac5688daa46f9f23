/** The reasons against `on_drain` name nothing behind a user's link. */
import { assertEquals } from "@std/assert";
import { FileScanner } from "../../../src/daemon/checks/observe/scanner.ts";
import {
  explainPendingEdit,
  explainUsersEdit,
} from "../../../src/daemon/checks/readiness/pending_edits.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import type { RunUtility } from "../../../src/host/system/utility.ts";
import { asNodeName, UNKNOWN_INFLUENCE } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { HB_FROM_SOURCE } from "../../support/hb_from_source.ts";

const AS_ROOT = { ignore: Deno.uid() !== 0 };

/** A user's directory `etc/site` has a link to `private`. `sleep` stands for the server. */
async function site() {
  const root = await Deno.realPath(await Deno.makeTempDir());
  const run: RunUtility = (argv, kept) =>
    runHostUtility(["env", `PATH=${root}:/usr/bin:/bin`, ...argv], 60_000, kept);
  const change = async (script: string) =>
    assertEquals(await run(["sh", "-ec", `cd ${root}; ${script}`], 4096), {
      status: 0,
      output: "",
    });
  await change(`chmod 755 .; mkdir -p etc/site; mkdir -m 700 private; touch private/SECRET
    ln -s ../../private etc/site/link; chown -hR 65534 etc/site
    echo 'echo MainPID=$(cat ${root}/pid)' >systemctl; chmod +x systemctl; sleep 0.1`);
  const server = new Deno.Command("sleep", { args: ["600"] }).spawn();
  await change(`echo ${server.pid} >pid; sleep 0.1`);
  const { resources } = clusterConfig({
    ...{ nodes: 2, alone: ["web"] },
    resource: { web: ['agent = "systemd:nginx"', `compare = ["${root}/etc"]`] },
  });
  const [service] = resources;
  const includes = [{ pattern: `${root}/etc/site/*/*`, boundary: `${root}/etc/site` }];
  const compareFiles = () => new Map([[asNodeName("n2"), { isEqual: false, equalNamed: [] }]]);
  const scanner = new FileScanner(HB_FROM_SOURCE);
  const explain = async () =>
    [
      await explainUsersEdit(service!.agent, { ...UNKNOWN_INFLUENCE, includes }, run),
      await explainPendingEdit(service!, { resources, compareFiles }, run, scanner),
    ].map((text) => text?.replaceAll(root, ""));
  const dispose = async () => {
    server.kill();
    await server.status;
    await Deno.remove(root, { recursive: true });
  };
  return { change, explain, [Symbol.asyncDispose]: dispose };
}

Deno.test("an edit behind a user's link prevents on_drain, but has no name", AS_ROOT, async () => {
  await using web = await site();
  assertEquals(await web.explain(), [undefined, undefined]);
  await web.change("echo edit >private/SECRET");
  assertEquals(await web.explain(), [
    "on_drain might load another user's edit of /etc/site",
    "on_drain would load an edit that the other nodes lack",
  ]);
});

Deno.test("an error behind a user's link names only the link", AS_ROOT, async () => {
  await using web = await site();
  const unreadable = `ln -s ${"x".repeat(300)} private/SECRET.link`;
  const gap = "on_drain might load an edit, and hb cannot compare the files of web: cannot list";
  await web.change(unreadable);
  assertEquals((await web.explain())[1], `${gap} /etc/site/link: File name too long`);
  // find escapes this name in its message.
  await web.change(`mv etc/site/link "etc/site/it's"`);
  assertEquals((await web.explain())[1], `${gap} /etc/site: File name too long`);
});
