/** Tests an upgrade from the last release with offline nodes, failures and runtime settings. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { GROUP_NAME } from "../e2e/scenario.ts";
import { NEW, OLD } from "./options.ts";
import { eventually, fileOf, fromRelease, install } from "./released_cluster.ts";

for (const [version, executable] of [["old", OLD], ["new", NEW]] as const) {
  fromRelease(
    `a node that was offline during hb apply receives the change when it returns with the ${version} version`,
    async (admin, hosts) => {
      const [n1, n2, n3] = hosts;
      await admin.stop(n3);
      await admin.apply(n1);
      await admin.replace(NEW, n2, n1);
      await install(n3, executable);
      await admin.start(n3);
      await admin.replace(NEW, n3);
      await admin.apply(n3);
    },
  );
}

const JOB = `[[resource]]
name = "job"
agent = "systemd:job"
`;
const JOB_UNIT = `[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/bin/test -e /run/job-works
`;

fromRelease(
  "fail counts survive an upgrade and a downgrade, and the new version retries the resource",
  async (admin, hosts) => {
    const [n1, n2] = hosts;
    const isBanned = () =>
      eventually("job is banned from both nodes", async () => {
        const status = await n1.shell("hb status");
        return /job cannot run on n1.*job cannot run on n2/.test(status) ? null : status;
      });
    for (const host of hosts) {
      await host.write("/etc/systemd/system/job.service", JOB_UNIT);
      await host.shell("systemctl daemon-reload");
    }
    await n1.write("/root/new.toml", `${await fileOf(n1)}\n${JOB}`, 0o600);
    await n1.shell("hb apply /root/new.toml");
    await isBanned();
    for (const executable of [NEW, OLD]) {
      await admin.replace(executable, ...hosts);
      await isBanned();
    }
    await n2.shell("touch /run/job-works");
    await admin.replace(NEW, ...hosts);
    await eventually("job runs on n2", async () => {
      const { code, output } = await n2.run("systemctl", "is-active", "job");
      return code === 0 ? null : output;
    });
  },
);

fromRelease(
  "bans, maintenance mode, the event history and the configuration history survive an upgrade and a downgrade",
  async (admin, hosts) => {
    const [n1, n2, n3] = hosts;
    await admin.apply(n2);
    await n1.shell(`hb ban ${GROUP_NAME} n2 && hb maintenance on`);
    const revisions = await n1.shell("hb config history");
    const assertKept = async () => {
      for (const host of hosts) {
        const { bans = [], maintenance, unacknowledged } = (await host.status())!.snapshot;
        assertEquals([bans.map(({ nodes }) => nodes.join()), maintenance], [["n2"], true]);
        assertEquals(unacknowledged, undefined);
        assertStringIncludes(await host.shell("hb history"), "the cluster is in maintenance");
      }
      assertEquals(await n1.shell("hb config history"), revisions);
    };
    for (const executable of [NEW, OLD]) {
      await admin.replace(executable, n2);
      await assertKept();
      // Run commands that change runtime settings on n1 and n2, which now run different hb
      // versions. Each version must understand the other's acknowledgement of such a change.
      for (const host of [n1, n2]) {
        await host.shell(`hb clear ${GROUP_NAME} && hb ban ${GROUP_NAME} n2`);
        await host.shell("hb maintenance off && hb maintenance on");
      }
      await admin.replace(executable, n3, n1);
      await assertKept();
    }
  },
);
