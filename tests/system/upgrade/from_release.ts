/**
 * Tests the procedure of docs/operate/upgrade.md on booted hosts. It upgrades from the latest release
 * under test, and then downgrades again. CI runs the first test.
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { setConfigValueByDottedPath } from "../../../src/config/mod.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../../tools/command.ts";
import { CONFIG_PATH } from "../blackbox/workload.ts";
import { watchService } from "../e2e/continuity.ts";
import {
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  SERVICE_ADDRESS,
} from "../e2e/scenario.ts";
import { setUpWebCluster } from "../hosts/host_scenario.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { ChangeLedger, pathOfMarker } from "../../support/lab/change_ledger.ts";
import { executableOf, NEW, RELEASES, upgradeTest } from "./options.ts";

const problem = await bootProblem();
if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);
const RELEASE = RELEASES.at(-1)!;
const OLD = await executableOf(RELEASE);

const fileOf = (host: BootedHost): Promise<string> => host.shell(`cat ${CONFIG_PATH}`);

async function eventually(what: string, obstacle: () => Promise<string | null>): Promise<void> {
  let last: string | null = null;
  await until(
    what,
    EVENTUAL_TIMEOUT_MS,
    async () => (last = await obstacle()) === null,
    () => `${last}`,
    200,
  );
}

async function install(host: BootedHost, executable: string): Promise<void> {
  await host.copy(executable, "/root/hb", 0o755);
  await host.shell("/root/hb check && /root/hb install && rm /root/hb");
}

async function showMixedVersions(hosts: readonly BootedHost[], expected: boolean): Promise<void> {
  for (const host of hosts) {
    await eventually(`${host.name} shows ${expected ? "mixed" : "equal"} versions`, async () => {
      const status = await host.shell("hb status");
      return status.includes("MIXED-VERSION") === expected ? null : status;
    });
  }
}

/**
 * Performs an administrator's actions in the upgrade tests. After each action, it checks that the
 * cluster has kept its state.
 */
class Administrator {
  readonly ledger = new ChangeLedger();

  constructor(private online: readonly BootedHost[]) {}

  async replace(executable: string, ...hosts: readonly BootedHost[]): Promise<void> {
    for (const host of hosts) {
      await install(host, executable);
      await host.shell("systemctl reload hb");
      const compare = "cmp /usr/local/bin/hb /proc/$(systemctl show -p MainPID --value hb)/exe";
      await eventually(`${host.name} runs ${executable}`, async () => {
        const { code, output } = await host.run("sh", "-c", compare);
        return code === 0 ? null : output;
      });
      await this.verify();
    }
  }

  async apply(host: BootedHost): Promise<void> {
    const marker = this.ledger.begin();
    const edited = setConfigValueByDottedPath(await fileOf(host), pathOfMarker(marker), '"yes"');
    assert(edited.ok);
    await host.write("/root/new.toml", edited.value, 0o600);
    await host.shell("hb apply /root/new.toml");
    this.ledger.finish(marker, "acknowledged");
    await this.verify();
  }

  async stop(host: BootedHost): Promise<void> {
    await host.shell("systemctl stop hb");
    this.online = this.online.filter((other) => other !== host);
    await this.verify();
  }

  async start(host: BootedHost): Promise<void> {
    await host.shell("systemctl start hb");
    this.online = [...this.online, host];
    await this.verify();
  }

  async verify(): Promise<void> {
    for (const host of this.online) {
      await eventually(`${host.name} has the runtime settings`, () => this.#lostState(host));
      await host.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    }
    await eventually("the files converge", () => this.ledger.divergence(this.online, fileOf));
  }

  async #lostState(host: BootedHost): Promise<string | null> {
    const nodes = (await host.status())?.snapshot.nodes ?? [];
    const [, n2, n3] = nodes;
    const online = nodes.filter(({ because }) => because === "self" || because === "heard");
    const isKept = online.length === this.online.length &&
      n2?.attributes.permanent["site"] === "north" && n3?.standby === true;
    return isKept ? null : JSON.stringify(nodes);
  }
}

type Hosts = readonly [BootedHost, BootedHost, BootedHost];

/**
 * Defines a test that begins with the last release on three hosts. The test body, `play`, must not
 * interrupt the service on n1.
 */
function fromRelease(
  name: string,
  play: (admin: Administrator, hosts: Hosts) => Promise<void>,
  applies = true,
): void {
  if (!applies) return;
  upgradeTest(name, async () => {
    const lab = await BootedLab.open([NEW], 3);
    const hosts = lab.hosts as Hosts;
    const [n1] = hosts;
    try {
      const addressMonitor = lab.monitorAddresses();
      await setUpWebCluster(
        hosts,
        { deadtime: "10s", initdead: "20s", defaults: 'monitor = "5s"' },
        OLD,
      );
      await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
      await n1.shell("hb attribute n2 site north && hb standby n3");
      const admin = new Administrator(hosts);
      await admin.verify();
      const assertUndisturbed = await watchService(n1, {
        probe: lab.probe(SERVICE_ADDRESS),
        addressMonitor,
      });
      await play(admin, hosts);
      await assertUndisturbed();
      await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
      assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
    } catch (cause) {
      for (const host of hosts) console.error(await host.diagnostics());
      throw cause;
    } finally {
      await lab.close();
    }
  });
}

fromRelease(
  "configuration changes survive an upgrade, a downgrade and a second upgrade",
  async (admin, hosts) => {
    const [n1, n2, n3] = hosts;
    await admin.apply(n2);
    await admin.replace(NEW, n1, n2, n3);
    await admin.apply(n3);
    await admin.replace(OLD, n2, n1, n3);
    await admin.apply(n1);
    await admin.replace(NEW, n3, n2, n1);
    await admin.apply(n2);
  },
);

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

fromRelease(
  "with mixed versions, a command either works or fails with an error that names the node with the old version",
  async (admin, hosts) => {
    const [n1, n2, n3] = hosts;
    const namesOldNode = /\bn3\b.*older|upgrade.*\bn3\b/is;
    await admin.replace(NEW, n1, n2);
    await showMixedVersions(hosts, true);

    const ban = await n1.hb("ban", GROUP_NAME, "n2");
    assert(ban.code !== 0, ban.output);
    assertMatch(ban.output, namesOldNode);
    const change = await admin.ledger.set(n2);
    if (change.code !== 0) assertMatch(change.output, namesOldNode);
    await admin.verify();
    await admin.ledger.set(n3, "--timeout", "10s");
    await admin.verify();
    assertEquals(admin.ledger.markers("unknown"), []);

    await admin.replace(NEW, n3);
    await showMixedVersions(hosts, false);
    await admin.apply(n2);
    await n1.shell(`hb ban ${GROUP_NAME} n2`);
    assertStringIncludes(await n3.shell("hb status"), `hb clear ${GROUP_NAME}`);
  },
  RELEASE === "0.1.0",
);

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
  RELEASE !== "0.1.0",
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
  RELEASE !== "0.1.0",
);
