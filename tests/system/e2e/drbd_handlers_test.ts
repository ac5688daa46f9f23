/**
 * Runs DRBD's unmodified fence and unfence handlers against real hb daemons, with the minimal
 * environment that the kernel gives them. A container has no DRBD module, so the test fakes the
 * disk states.
 */
import { assertEquals } from "@std/assert";
import { runLabCommand } from "../../../src/cli/demo/lab/command.ts";
import { type DemoLab, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, HB, scenario } from "./scenario.ts";
import { installPowerSwitch } from "../../support/lab/power_switch.ts";

const HANDLERS = "/usr/lib/drbd";
/** Exit statuses of a fence-peer handler. */
const [FAILED, PEER_OUTDATED, PEER_FENCED] = [1, 4, 7];

const PROGRAMS = {
  // The DRBD 8.4 handlers read /proc/drbd with sed.
  sed: `[ "$3" = /proc/drbd ] || exec /bin/sed "$@"
echo " 0: cs:WFConnection ro:Primary/Unknown ds:UpToDate/$PEER_DISK C" | /bin/sed "$1" "$2"`,
  drbdsetup: `peer="name:r0 peer-node-id:9 conn-name:$DRBD_PEER"
echo "exists resource name:r0 role:Primary
exists connection $peer connection:Connected role:Secondary
exists device name:r0 volume:0 minor:0 disk:UpToDate client:no
exists peer-device $peer volume:0 peer-disk:$PEER_DISK
exists -"`,
  logger: "exec cat >>/run/handler.log",
};

const clusterFile = (lab: DemoLab, fence: string): string => `
node = [{ name = "n1" }, { name = "n2" }, { name = "n3", witness = true }]
[cluster]
name = "db"
keepalive = "100ms"
deadtime = "3s"
keys = "${lab.directory}/keys"
[[link]]
kind = "ucast"
interface = "eth0"
addresses = { n1 = "10.77.0.1", n2 = "10.77.0.2", n3 = "10.77.0.3" }
[fencing]
action = "off"
panic = ["true"]
[[fence]]
name = "power"
agent = "command"
nodes = ["n1", "n2"]
command = ["${fence}"]
[[clone]]
name = "disk"
of = "drbd"
promotable = true
[[resource]]
name = "drbd"
agent = "ocf:heartbeat:Stateful"
params = { drbd_resource = "r0" }
`;

async function installPrograms(directory: string): Promise<void> {
  await Deno.mkdir(directory);
  for (const [name, script] of Object.entries(PROGRAMS)) {
    await Deno.writeTextFile(`${directory}/${name}`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  for (const name of ["cibadmin", "crmadmin", "crm_diff", "crm_mon", "crm_node"]) {
    await Deno.symlink(HB[0], `${directory}/${name}`);
  }
}

async function runHandler(
  lab: DemoLab,
  node: LabNode,
  script: string,
  more: readonly string[] = [],
): Promise<number> {
  const id = lab.nodes.indexOf(node);
  const inSync = script.includes("unfence");
  const environment = Object.entries({
    PATH: `${lab.directory}/handler-bin:/sbin:/usr/sbin:/bin:/usr/bin`,
    PEER_DISK: inSync ? "UpToDate" : "DUnknown",
    DRBD_RESOURCE: "r0",
    DRBD_MINOR: 0,
    DRBD_PEER: `n${2 - id}`,
    DRBD_MY_NODE_ID: id,
    DRBD_NODE_ID_0: "n1",
    DRBD_NODE_ID_1: "n2",
    UP_TO_DATE_NODES: `0x${inSync ? 3 : 1 << id}`,
  }).map(([name, value]) => `${name}=${value}`);
  return (await runLabCommand(
    node.space.enter(["env", "-i", ...environment, ...more, `${HANDLERS}/${script}`]),
  )).code;
}

scenario(
  "DRBD's fence handler bans the outdated replica, and DRBD's unfence handler removes the ban",
  { nodes: 3, needs: { [`${HANDLERS}/crm-fence-peer.9.sh`]: "drbd-utils" }, rootOnly: true },
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const expect = async (node: LabNode, script: string, status: number, ...more: string[]) =>
      assertEquals(
        await runHandler(lab, node, script, more),
        status,
        await node.shell("cat /run/handler.log || true"),
      );
    const allows = (names: string) =>
      until(`the bans allow [${names}]`, EVENTUAL_TIMEOUT_MS, async () => {
        const all = await Promise.all([n1, n2].map((node) => node.status()));
        return all.every((one) =>
          one !== null && (one.snapshot.bans?.[0]?.nodes.join() ?? "") === names
        );
      });
    await installPrograms(`${lab.directory}/handler-bin`);
    await lab.configure(clusterFile(lab, (await installPowerSwitch(lab)).command));
    lab.nodes.forEach((node) => node.start());
    for (const node of lab.nodes) {
      await until(
        `${node.name} has all members`,
        EVENTUAL_TIMEOUT_MS,
        async () =>
          (await node.status())?.snapshot.nodes.every(({ standing }) => standing === "online") ===
          true,
        () => node.diagnostics(),
      );
    }

    for (const suffix of ["sh", "9.sh"]) {
      const fence = `crm-fence-peer.${suffix}`;
      const statuses = await Promise.all([n1, n2].map((node) => runHandler(lab, node, fence)));
      assertEquals(
        statuses.toSorted(),
        [FAILED, PEER_OUTDATED],
        await n1.shell("cat /run/handler.log"),
      );
      const [winner, loser] = statuses[0] === PEER_OUTDATED ? [n1, n2] : [n2, n1];
      await allows(winner.name);
      await Promise.all([expect(winner, fence, PEER_OUTDATED), expect(loser, fence, FAILED)]);
      await expect(loser, `crm-unfence-peer.${suffix}`, 0);
      await allows("");
    }

    // With three replicas, the first failure leaves n1 and n2 allowed by the ban. The second
    // failure must update that ban to allow only n2.
    const third = "DRBD_NODE_ID_2=n3";
    await expect(n2, "crm-fence-peer.9.sh", PEER_OUTDATED, third, "UP_TO_DATE_NODES=0x3");
    await allows("n1,n2");
    await n1.crash();
    await expect(n2, "crm-fence-peer.9.sh", PEER_FENCED, third);
    assertEquals((await n2.status())?.snapshot.bans?.[0]?.nodes.join(), "n2");
  },
);
