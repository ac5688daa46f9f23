/** Adds, removes and replaces nodes of a running cluster. */
import { assert, assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { expectExit } from "./expect_exit.ts";
import { enableSsh, labAddress } from "./ssh_access.ts";
import { bareHostScenario, serveHostName } from "./host_scenario.ts";

type Trio = readonly [BootedHost, BootedHost, BootedHost];

/** Runs an hb command, checks its status and output, and prints the transcript for review. */
async function hb(
  host: BootedHost,
  args: string,
  status = 0,
  ...patterns: readonly RegExp[]
): Promise<void> {
  const running = host.run("sh", "-c", `/opt/hb ${args} 2>&1`);
  console.log(`${host.name}# hb ${args}\n${(await running).output}`);
  await expectExit(running, status, ...patterns);
}

/**
 * Defines a test that begins with a cluster of n1 and n2. The test fails if two nodes ever have the
 * virtual IP at the same time.
 */
function scenario(
  name: string,
  play: (
    hosts: Trio,
    serves: (host: BootedHost) => Promise<unknown>,
    lab: BootedLab,
  ) => Promise<void>,
): void {
  bareHostScenario(name, async (lab) => {
    const hosts = lab.hosts as Trio;
    await enableSsh(hosts);
    await Promise.all(hosts.map(async (host) => {
      await serveHostName(host);
      await host.copy(HB[0], "/opt/hb", 0o755);
      await host.shell(`ip route replace default via ${labAddress(100)}`);
    }));
    const addressMonitor = lab.monitorAddresses();
    await hb(hosts[0], `setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --yes`);
    const serves = ({ name }: BootedHost): Promise<unknown> =>
      until(
        `${name} serves`,
        EVENTUAL_TIMEOUT_MS,
        async () =>
          (await lab.runOnClient(`curl -s --noproxy '*' -m 1 http://${SERVICE_ADDRESS}/`))
            .output ===
          `${name}\n`,
      );
    await play(hosts, serves, lab);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  }, 3);
}

/** Types Ctrl-C at the confirmation prompt. */
const INTERRUPT = `(until grep -qs Continue /tmp/screen; do sleep 0.1; done; printf '\\003') |
  SHELL=/bin/sh timeout 60 script -qfec 'hb node remove n2' /tmp/screen`;

scenario(
  "hb node remove shrinks a two-node cluster to one node, and hb node add restores the second node",
  async ([n1, n2], serves) => {
    await hb(n1, "move web n1");
    await serves(n1);
    const nginx = (): Promise<string> => n1.shell("systemctl show -p MainPID nginx");
    const before = await nginx();
    await expectExit(n1.run("sh", "-c", INTERRUPT), 130);
    await until(
      "ssh has ended",
      EVENTUAL_TIMEOUT_MS,
      async () => await n1.shell("find /tmp -name 'hb-ssh-*'; pgrep -x ssh || true") === "",
    );
    await hb(n1, "maintenance on");
    await hb(n1, "node remove n2 --yes", 1, /maintenance/, /Nothing was changed/);
    await hb(n1, "maintenance off");
    await hb(n1, "node remove n2 --yes");
    await hb(n1, "maintenance on");
    await hb(n1, "node add n2 --yes");
    await hb(n1, "maintenance off");
    await hb(n1, "node remove n2 --no-ssh --yes", 1, /still running hb/);
    await n2.shell("systemctl stop hb");
    await hb(n1, "node remove n2 --no-ssh --yes");
    await hb(n1, "node add n2 --yes", 0, /former membership/);
    assertEquals(await nginx(), before);
    await n1.powerOff();
    await serves(n2);
  },
);

scenario("a new host replaces a dead node", async ([n1, n2, n3], serves) => {
  await hb(n1, "move web n1");
  await n1.powerOff();
  await serves(n2);
  await hb(n2, "node remove n1 --yes", 1, /hb fence confirm n1/);
  await hb(n2, "fence confirm n1 --yes");
  await hb(n2, "node remove n1 --no-ssh --yes");
  await hb(n2, "node add n3 --yes");
  await n2.powerOff();
  await serves(n3);
});

scenario("a node can join while another node is dead", async ([n1, n2, n3], serves) => {
  await hb(n1, "move web n1");
  await n1.powerOff();
  await serves(n2);
  const before = await n2.shell("systemctl show -p MainPID nginx");
  await hb(n2, "node add n3 --yes");
  assertEquals(await n2.shell("systemctl show -p MainPID nginx"), before);
  await hb(n2, "node remove n3 --yes", 1, /would lose quorum/);
  await n3.shell("systemctl stop hb");
  await until(
    "n2 loses quorum",
    EVENTUAL_TIMEOUT_MS,
    async () => (await n2.status())?.snapshot.quorum.held === false,
  );
  await hb(n2, "node remove n1 --no-ssh --yes", 1, /no quorum/);
  await hb(n2, "node add n3 --yes", 1, /no quorum/);
  await n3.shell("systemctl start hb");
  await until(
    "n3 has quorum",
    EVENTUAL_TIMEOUT_MS,
    async () => (await n3.status())?.snapshot.quorum.held === true,
  );
  await hb(n3, "fence confirm n1 --yes");
  assertEquals((await n3.status())?.snapshot.nodes[0]?.stopEvidence, "fenced");
  await hb(n3, "node remove n1 --no-ssh --yes");
  await hb(n3, "move web n3");
  await serves(n3);
});

scenario("a node joins a cluster with fencing", async ([n1, n2, n3], serves, lab) => {
  const power = await lab.powerSwitch(lab.hosts.map((host) => ({
    name: host.name,
    get isOff(): boolean {
      return host.isOff;
    },
    crash: () => host.powerOff(),
    powerOn: () => host.powerOn(),
  })));
  const device = `command --set 'command=["${power.command}"]' --set action=off`;
  await hb(n1, `fence add old ${device} --set 'nodes=["n1", "n2"]'`);
  await hb(n1, "node add n3 --yes", 0, /hb fence remove manual-n3/);
  await hb(n1, `fence add new ${device} --set nodes=n3`);
  await hb(n1, "node remove n2 --yes");
  await hb(n1, "move web n3");
  await serves(n3);
  await n3.shell("systemctl kill --signal=STOP hb");
  await serves(n1);
  assert(n3.isOff);
  await hb(n1, "fence remove manual-n3");
  await hb(n1, "node remove n3 --no-ssh --yes");
  await hb(n1, "node add n2 --yes");
  await hb(n1, "move web n2");
  await serves(n2);
  assertEquals(power.calls.filter(({ action }) => action === "off").map(({ node }) => node), [
    "n3",
  ]);
});
