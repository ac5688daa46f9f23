/** Compares the downtime of the stack in docs/start/stack.md under hb and under Pacemaker. */
import { type HbExecutableArgv, until } from "../../src/cli/demo/lab/mod.ts";
import { sleepMillis } from "../../src/cli/demo/lab/until.ts";
import type { BootedHost } from "../support/lab/booted_host.ts";
import { BootedLab } from "../support/lab/booted_lab.ts";
import { HYPERVISOR_PASSWORD_FILE } from "../support/lab/hypervisor/mod.ts";
import { DISK_DEVICE, SharedDisk } from "../support/lab/shared_disk.ts";
import { StackHosts } from "../system/hosts/stack_hosts.ts";
import { virtualIpXml, webGroupCib } from "./contenders.ts";
import { DEFAULT_COROSYNC, operationsXml } from "./incidents/clusters.ts";
import { startPacemaker } from "./pacemaker_host.ts";
import { formatMedianAndRange } from "./table.ts";

const LIMIT = 180_000;

interface Manager {
  readonly setUp: (stack: StackHosts, nodes: readonly BootedHost[]) => Promise<unknown>;
  readonly move: (node: string) => string;
  /** Succeeds once both nodes have joined, and nothing is in progress. */
  readonly isSettled: string;
}

const hb = (tuning: string): Manager => ({
  setUp: (stack, [first]) => first!.shell(`${stack.setupCommand()}; ${tuning}`),
  move: (node) => `hb move web ${node}`,
  isSettled: "hb status --nagios",
});

const primitive = (id: string, agent: string, params: Record<string, string>, operations = "") =>
  `<primitive id="${id}" ${agent}><instance_attributes id="${id}-params">${
    Object.entries(params).map(([name, value]) =>
      `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`
    ).join("")
  }</instance_attributes>${operations}</primitive>`;

/** What pcs writes for this stack. It has no fencing delay. */
function cibOf(php: string): string {
  const disk = primitive(
    "disk",
    'class="ocf" provider="heartbeat" type="Filesystem"',
    { device: DISK_DEVICE, directory: "/srv/data", fstype: "xfs" },
    operationsXml("disk", "20s", "60s"),
  );
  const services = ["mariadb", php, "nginx"].map((unit) =>
    primitive(unit, `class="systemd" type="${unit}"`, {}, operationsXml(unit, "60s", "100s"))
  );
  const fence = primitive("power", 'class="stonith" type="fence_virsh"', {
    ip: "n3",
    username: "root",
    password_script: `/bin/cat ${HYPERVISOR_PASSWORD_FILE}`,
    pcmk_host_map: "n1:vm-n1;n2:vm-n2",
  });
  const members = [disk, ...services, virtualIpXml(operationsXml("vip", "10s", "20s"))];
  return webGroupCib({}, members.join("\n"), { "resource-stickiness": "1" })
    .replace("<resources>", `$&${fence}`);
}

const MANAGERS: Readonly<Record<string, Manager>> = {
  "hb": hb(""),
  "hb, deadtime 3 s": hb("hb set cluster.deadtime 3s"),
  "Pacemaker": {
    setUp: async ({ php }, nodes) => {
      for (const node of nodes) {
        await node.shell(
          `systemctl disable --now nginx ${php} mariadb; umount -q /srv/data || true`,
        );
      }
      await Promise.all(nodes.map((node) => startPacemaker(node, DEFAULT_COROSYNC, cibOf(php))));
    },
    move: (node) =>
      `crm_resource --move --resource web --node ${node} && crm_resource --wait && ` +
      "crm_resource --clear --resource web",
    isSettled: "corosync-quorumtool | grep -q '^Nodes: *2' && sleep 5 && crm_resource --wait",
  },
};

export async function compareStack(executable: HbExecutableArgv, rounds: number): Promise<void> {
  for (const [name, manager] of Object.entries(MANAGERS)) {
    await using disk = await SharedDisk.blank();
    const lab = await BootedLab.open(executable, 3);
    try {
      const [n1, n2, n3] = lab.hosts as [BootedHost, BootedHost, BootedHost];
      const stack = new StackHosts(lab, disk, 0.25);
      await stack.install(n3);
      await stack.putDataOnDisk(n1, n2);
      await manager.setUp(stack, [n1, n2]);
      const measure = async (event: (from: BootedHost, to: BootedHost) => Promise<unknown>) => {
        const server = await until(
          "a node serves",
          LIMIT,
          async () => await stack.server() || null,
        );
        const [from, to] = server === "n1" ? [n1, n2] : [n2, n1];
        if (to.isOff) await to.powerOn();
        const isSettled = async () => (await from.run("sh", "-c", manager.isSettled)).code === 0;
        await until("the cluster has settled", LIMIT, isSettled, undefined, 1000);
        return 1000 * await stack.client.measure(async () => {
          await event(from, to);
          await until(
            `${to.name} serves`,
            LIMIT,
            async () => await stack.server() === to.name,
            undefined,
            500,
          );
          await sleepMillis(1000);
        });
      };
      const [moves, losses]: [number[], number[]] = [[], []];
      while (moves.length < rounds) {
        moves.push(await measure((from, to) => from.shell(manager.move(to.name))));
      }
      while (losses.length < rounds) losses.push(await measure((from) => from.powerOff()));
      console.log(
        `${name}: move ${formatMedianAndRange(moves, rounds)}, power loss ${
          formatMedianAndRange(losses, rounds)
        }, ${(await stack.client.lost()).length} writes lost`,
      );
    } finally {
      await lab.close();
    }
  }
}
