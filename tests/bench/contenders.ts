/**
 * Sets up the cluster managers that the benchmark compares, called contenders. All use the same two
 * nodes, service and virtual IP. Each uses the shortest timers that its manual or its users
 * consider safe. A contender's name includes these settings.
 */
import { type DemoLab, labClusterToml, type LabNode } from "../../src/cli/demo/lab/mod.ts";
import { HeartbeatNode, installHeartbeat } from "../system/e2e/heartbeat_node.ts";
import { PidNamespace } from "../system/e2e/pid_namespace.ts";

export const BENCHMARK_VIRTUAL_IP = "10.77.0.200";
const UNIT = "web";

/** Controls a cluster manager that has been set up in a lab. */
export interface ContenderControls {
  readonly start: (node: LabNode) => Promise<void>;
  /** Moves the service off the node, as an administrator would. */
  readonly handOver: (node: LabNode) => Promise<unknown>;
  /** Allows the node to run the service again. */
  readonly takeBack: (node: LabNode) => Promise<unknown>;
}

export interface Contender {
  readonly name: string;
  /**
   * The benchmark skips the contender if this program is not installed. Null if it needs no
   * program.
   */
  readonly needs: string | null;
  readonly setUp: (lab: DemoLab) => Promise<ContenderControls>;
}

/**
 * Defines a benchmark setup of hb with the given timers. If `everywhere` is true, the service runs
 * on both nodes and only the virtual IP moves.
 */
const hb = (keepalive: string, deadtime: string, everywhere: boolean): Contender => ({
  name: `hb, ${keepalive} and ${deadtime}${everywhere ? ", nginx on both" : ""}`,
  needs: null,
  setUp: async (lab) => {
    const agent = everywhere ? {} : { agent: `lsb:${lab.service}` };
    await lab.configure(labClusterToml({
      nodes: lab.names,
      directory: lab.directory,
      keepalive,
      deadtime,
      initdead: "2s",
      groups: [{ name: UNIT, address: BENCHMARK_VIRTUAL_IP, prefer: ["n1"], ...agent }],
    }));
    return {
      start: async (node) => {
        if (everywhere) await serve(node);
        node.start();
      },
      handOver: (node) => node.hb("standby", node.name, "--no-wait"),
      takeBack: (node) => node.hb("online", node.name),
    };
  },
});

const serve = (node: LabNode): Promise<string> => node.shell(`/etc/init.d/${node.service} start`);

/**
 * Returns the keepalived setup for the benchmark. nginx runs on both nodes, because keepalived does
 * not start services.
 */
const keepalived = (interval: number): Contender => ({
  name: `keepalived, every ${interval * 1000} ms, nginx on both`,
  needs: "keepalived",
  setUp: async (lab) => {
    for (const [at, node] of lab.nodes.entries()) {
      await Deno.writeTextFile(`${node.directory}/keepalived.conf`, vrrp(100 - at, interval));
    }
    const start = async (node: LabNode) => {
      await serve(node);
      await node.shell(`keepalived --use-file=${node.directory}/keepalived.conf`);
    };
    return {
      start,
      handOver: (node) => node.shell("kill $(cat /run/keepalived.pid)"),
      takeBack: start,
    };
  },
});

/** Uses VRRP 3, because earlier versions lack subsecond intervals. */
const vrrp = (priority: number, interval: number): string => `
global_defs {
  vrrp_version 3
}
vrrp_instance web {
  state BACKUP
  nopreempt
  interface eth0
  virtual_router_id 51
  priority ${priority}
  advert_int ${interval}
  virtual_ipaddress {
    ${BENCHMARK_VIRTUAL_IP}/24
  }
}
`;

const heartbeat: Contender = {
  name: "Heartbeat 3, 200ms and 1s",
  needs: "cl_status",
  setUp: async (lab) => {
    const its = new Map<LabNode, HeartbeatNode>();
    for (const node of lab.nodes) {
      its.set(node, new HeartbeatNode(node));
      await installHeartbeat(node, {
        autoFailback: "off",
        haresources: [`n1 IPaddr::${BENCHMARK_VIRTUAL_IP}/24/eth0 ${lab.service}`],
        addresses: ["10.77.0.1", "10.77.0.2"],
        deadtime: 1,
      });
    }
    return {
      start: (node) => Promise.resolve(its.get(node)?.start()),
      handOver: (node) => Promise.resolve(its.get(node)?.standby("all")),
      takeBack: () => Promise.resolve(),
    };
  },
};

const pacemaker: Contender = {
  name: "Pacemaker and Corosync, token 1s",
  needs: "pacemakerd",
  setUp: async (lab) => {
    const its = new Map<LabNode, PidNamespace>();
    for (const node of lab.nodes) {
      its.set(node, new PidNamespace(node));
      await Deno.writeTextFile(`${node.directory}/corosync.conf`, COROSYNC_CONF);
      await Deno.writeTextFile(`${node.directory}/cib.xml`, vipAndServiceCib(lab.service));
    }
    const standby = (node: LabNode, value: "on" | "off") =>
      its.get(node)?.run("crm_attribute", "-N", node.name, "-n", "standby", "-v", value) ??
        Promise.resolve();
    return {
      start: (node) => Promise.resolve(its.get(node)?.start(pacemakerStartScript(node))),
      handOver: (node) => standby(node, "on"),
      takeBack: (node) => standby(node, "off"),
    };
  },
};

export const COROSYNC_CONF = `totem {
  version: 2
  cluster_name: lab
  transport: knet
  token: 1000
}
nodelist {
  node { ring0_addr: 10.77.0.1 name: n1 nodeid: 1 }
  node { ring0_addr: 10.77.0.2 name: n2 nodeid: 2 }
}
quorum {
  provider: corosync_votequorum
  two_node: 1
  wait_for_all: 0
}
logging {
  to_syslog: no
}
`.replace(/\{ (ring0_addr: \S+) (name: \S+) (nodeid: \d) \}/g, "{\n    $1\n    $2\n    $3\n  }");

export const pacemakerStartScript = ({ directory }: LabNode): string => `
set -e
mount -t tmpfs tmpfs /dev/shm
for kept in /var/lib/corosync /var/lib/pacemaker /var/log/corosync /var/log/pacemaker; do
  mount -t tmpfs tmpfs $kept
done
mount --bind ${directory}/corosync.conf /etc/corosync/corosync.conf
mkdir -p /run/crm /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/pacemaker/cores
cp ${directory}/cib.xml /var/lib/pacemaker/cib/cib.xml
chmod 600 /var/lib/pacemaker/cib/cib.xml
chown -R hacluster:haclient /run/crm /var/lib/pacemaker /var/log/pacemaker
set +e
corosync
until corosync-cfgtool -s; do sleep 0.1; done
pacemakerd &
`;

const nvpairs = (id: string, pairs: Readonly<Record<string, string>>): string =>
  Object.entries(pairs)
    .map(([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`)
    .join("");

export const virtualIpXml = (operations: string): string =>
  `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="vip-params">${
    nvpairs("vip", { ip: BENCHMARK_VIRTUAL_IP, cidr_netmask: "24", nic: "eth0" })
  }</instance_attributes>${operations}</primitive>`;

/**
 * Returns a Pacemaker CIB with one group, `web`. `members` is the XML of the group's primitives.
 */
export const webGroupCib = (
  properties: Readonly<Record<string, string>>,
  members: string,
  defaults: Readonly<Record<string, string>>,
): string => `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="1">
<configuration>
<crm_config><cluster_property_set id="options">${
  nvpairs("options", properties)
}</cluster_property_set></crm_config>
<nodes/>
<resources><group id="web">
${members}
</group></resources>
<constraints/>
<rsc_defaults><meta_attributes id="defaults">${
  nvpairs("defaults", defaults)
}</meta_attributes></rsc_defaults>
</configuration>
<status/>
</cib>
`;

const vipAndServiceCib = (service: string): string =>
  webGroupCib(
    { "stonith-enabled": "false", "no-quorum-policy": "ignore", "dc-deadtime": "2s" },
    `${virtualIpXml("")}\n<primitive id="service" class="lsb" type="${service}"/>`,
    { "resource-stickiness": "100" },
  );

export const CONTENDERS: readonly Contender[] = [
  hb("20ms", "100ms", true),
  hb("50ms", "200ms", true),
  hb("50ms", "200ms", false),
  hb("200ms", "1s", false),
  keepalived(0.02),
  keepalived(0.1),
  heartbeat,
  pacemaker,
];
