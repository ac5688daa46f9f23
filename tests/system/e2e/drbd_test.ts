/**
 * Tests config/mariadb-drbd.toml with DRBD's own resource agent. Containers have no DRBD, so
 * `drbdadm` and `drbdsetup` are fakes. As with real DRBD, both hosts see the written data, and a
 * second primary is refused. A directory replaces the disk, and a test web server replaces MariaDB.
 */
import { assertEquals } from "@std/assert";
import { type DemoLab, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { awaitSoleActiveNode, EVENTUAL_TIMEOUT_MS, scenario, SERVICE_ADDRESS } from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";
import { installPowerSwitch } from "../../support/lab/power_switch.ts";

const AGENT = "/usr/lib/ocf/resource.d/linbit/drbd";
const FILESYSTEM = "/usr/lib/ocf/resource.d/heartbeat/Filesystem";
const MOUNTED = "/var/local";

/**
 * A subdirectory of the lab with the replicated data, and with each node's DRBD role in a file
 * named after the node.
 */
const STATE = "drbd";

/**
 * The fake `drbdadm` and `drbdsetup`. The file `$STATE/NODE` contains the node's role, and is
 * missing if DRBD is not configured there.
 */
const standIn = (directory: string): string => `#!/bin/bash
cd ${directory}/${STATE}
own=$(uname -n)
case $own in n1) peer=n2 ;; *) peer=n1 ;; esac
case " $* " in
*" --version "*) echo DRBD_KERNEL_VERSION_CODE=0x090200; echo DRBDADM_VERSION_CODE=0x091600 ;;
*" sh-dev "*) echo /dev/drbd0 ;;
*" show "*) [ -e dont-care ] || echo "    fencing resource-and-stonith;" ;;
*" dump all "*) printf 'resource mysql {\\n    fence-peer /bin/true;\\n}\\n' ;;
*" events2 "*)
  if [ -e $own ]; then
    state="Connecting role:Unknown" disk=DUnknown
    [ ! -e $peer ] || state="Connected role:$(cat $peer)" disk=UpToDate
    echo "exists resource name:mysql role:$(cat $own) suspended:no"
    echo "exists connection name:mysql peer-node-id:1 conn-name:$peer connection:$state"
    echo "exists device name:mysql volume:0 minor:0 disk:UpToDate client:no quorum:yes"
    echo "exists peer-device name:mysql peer-node-id:1 conn-name:$peer volume:0 peer-disk:$disk"
  fi
  echo "exists -" ;;
*" new-resource "*) echo Secondary >$own ;;
*" secondary "*)
  ! mountpoint -q ${MOUNTED} || { echo "State change failed: Device is held open" >&2; exit 11; }
  echo Secondary >$own ;;
*" primary "*)
  if [ "$(cat $peer 2>/dev/null)" = Primary ]; then
    echo "$own while $peer was primary" >>refused
    echo "State change failed: Multiple primaries not allowed by config" >&2; exit 11
  fi
  echo Primary >$own ;;
*" down "*) rm -f $own ;;
esac
`;

/** Returns the shipped example with the lab's names, addresses, fence device and service. */
async function exampleFor(lab: DemoLab): Promise<string> {
  const path = new URL("../../../config/mariadb-drbd.toml", import.meta.url);
  const links = /\[\[link\]\][^[]*\[\[link\]\][^[]*/;
  const addresses = lab.names.map((name, at) => `${name} = "10.77.0.${at + 1}"`).join(", ");
  const { command } = await installPowerSwitch(lab);
  return (await Deno.readTextFile(path))
    .replaceAll('"fence_ipmilan"', '"command"')
    .replaceAll(/^params = \{ ip = .*$/gm, `command = ["${command}"]`)
    .replace("[[fence]]", '[fencing]\naction = "off"\npanic = ["true"]\n[[fence]]')
    .replace(
      'name = "db"',
      `name = "db"\nkeepalive = "200ms"\ndeadtime = "2s"
initdead = "5s"\nkeys = "${lab.directory}/keys"`,
    )
    .replace(links, `[[link]]\nkind = "ucast"\ninterface = "eth0"\naddresses = { ${addresses} }\n`)
    // Give the DRBD instances equal promotion scores. By default, the instance that starts last
    // scores higher, because it already sees its peer. It would then be promoted even if it is not
    // on the preferred node.
    .replace("{ drbd_resource", '{ adjust_master_score = "0 10 10000 10000", drbd_resource')
    .replace('"witness"', '"n3"')
    .replaceAll(/"node(\d)"/g, '"n$1"')
    .replace('"/dev/drbd0"', `"${lab.directory}/${STATE}/data"`)
    .replace('"/var/lib/mysql", fstype = "xfs"', `"${MOUNTED}", fstype = "none", options = "bind"`)
    .replace('"systemd:mariadb"', `"lsb:${lab.service}"`)
    .replace("192.168.1.100", SERVICE_ADDRESS);
}

scenario(
  "with config/mariadb-drbd.toml, the promoted node mounts the DRBD disk, and the data survives failovers",
  {
    nodes: 3,
    needs: { [AGENT]: "drbd-utils", [FILESYSTEM]: "resource-agents", modprobe: "kmod" },
    rootOnly: true,
  },
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const state = `${lab.directory}/${STATE}`;
    await Deno.mkdir(`${state}/data`, { recursive: true });
    await Deno.writeTextFile(`${state}/stand-in`, standIn(lab.directory), { mode: 0o755 });
    // Remove the agent's checks for /proc/drbd and for a block device.
    const agent = (await Deno.readTextFile(AGENT))
      .replace("test -f /proc/drbd", "true").replaceAll("test -b $dev", "true");
    await Deno.writeTextFile(`${state}/agent`, agent, { mode: 0o755 });
    for (const node of [n1, n2]) {
      await node.shell(`mount --bind ${state}/agent ${AGENT}
      for program in drbdadm drbdsetup; do mount --bind ${state}/stand-in /sbin/$program; done`);
    }
    await lab.configure(await exampleFor(lab));
    const addressMonitor = monitorAddresses(lab);
    const serves = async (node: LabNode) => {
      await awaitSoleActiveNode(addressMonitor, node.name, EVENTUAL_TIMEOUT_MS);
      await node.sees("mysql", node.name, EVENTUAL_TIMEOUT_MS);
      assertEquals(await Deno.readTextFile(`${state}/${node.name}`), "Primary\n");
    };
    lab.nodes.forEach((node) => node.start());
    await serves(n1);
    await n1.shell(`echo first >>${MOUNTED}/rows`);

    const moved = await n1.hb("move", "mysql", "n2");
    assertEquals(moved.code, 0, moved.output);
    await serves(n2);
    await n2.shell(`echo second >>${MOUNTED}/rows`);

    await n2.crash();
    await Deno.remove(`${state}/n2`);
    await serves(n1);
    assertEquals(await n1.shell(`cat ${MOUNTED}/rows`), "first\nsecond\n");
    await n2.powerOn();
    await until(
      "n2 copies again",
      EVENTUAL_TIMEOUT_MS,
      async () => (await Deno.readTextFile(`${state}/n2`).catch(() => "")) === "Secondary\n",
      () => n1.diagnostics(),
    );
    await serves(n1);

    // Without a fencing policy, a move still works, but a failover needs consent.
    await Deno.writeTextFile(`${state}/dont-care`, "");
    const reports = (text: string) =>
      until(
        text,
        EVENTUAL_TIMEOUT_MS,
        async () => (await n1.hb("status")).output.includes(text),
        () => n1.diagnostics(),
      );
    await reports("Replication not protected: drbd on n1");
    const unfenced = await n1.hb("move", "mysql", "n2");
    assertEquals(unfenced.code, 0, unfenced.output);
    await serves(n2);
    await n2.crash();
    await Deno.remove(`${state}/n2`);
    await reports("no current replica is available");
    assertEquals(await Deno.readTextFile(`${state}/n1`), "Secondary\n");
    await n1.hb("accept-data-loss", "disk", "n1", "--yes");
    await serves(n1);
    const refused = await Deno.readTextFile(`${state}/refused`).catch(() => "");
    assertEquals(refused, "", "one was promoted before the other was demoted");
  },
);
