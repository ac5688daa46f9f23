/** Tests that the daemon and `hb check` find the same missing files on a real file system. */
import { assertEquals } from "@std/assert";
import { missingRequirements, type Requirement, requirementsOf } from "../../../src/config/mod.ts";
import { findMissingRequirements } from "../../../src/daemon/checks/observe/requirements.ts";
import { collectHostFacts } from "../../../src/host/facts/host.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { n1 } from "../views/status/documents.ts";

Deno.test("a file is missing unless it exists or lies on storage that the cluster mounts", async () => {
  const root = await Deno.realPath(await Deno.makeTempDir());
  try {
    await Deno.symlink("shared/etc", `${root}/link`);
    await Deno.symlink("elsewhere", `${root}/dangling`);
    await Deno.writeTextFile(`${root}/a.conf`, "");
    const paths = ["a.conf", "*.conf", "shared/a", "shared2", "link/a", "dangling"];
    const checkedBy = (program: string): readonly string[] => [
      'agent = "systemd:app"',
      `check = { command = ["${program}"] }`,
    ];
    const config = clusterConfig({
      nodes: 2,
      alone: ["disk", "app", "db"],
      resource: {
        disk: ['agent = "ocf:heartbeat:Filesystem"', `params = { directory = "${root}/shared" }`],
        app: [
          ...checkedBy("sh"),
          `compare = ${JSON.stringify(paths.map((path) => `${root}/${path}`))}`,
        ],
        db: checkedBy("no-such-client"),
      },
    });
    const namesOf = (all: readonly Requirement[]): readonly string[] =>
      all.map(({ names }) => names.join().replace(`${root}/`, ""));
    const expected = ["*.conf", "shared2", "dangling", "no-such-client"];
    const required = requirementsOf(config, n1);
    const host = collectHostFacts("/nonexistent");
    assertEquals(namesOf(missingRequirements(required, config.resources, host)), expected);
    const found = await findMissingRequirements(
      required,
      config.resources,
      (argv, keptBytes) => runHostUtility(argv, undefined, keptBytes),
    );
    assertEquals(found.ok && namesOf(found.value), expected);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
