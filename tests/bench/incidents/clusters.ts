/**
 * Sets up the cluster managers that the incident benchmark compares. Each uses the settings that a
 * new user would get.
 */
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { BENCHMARK_VIRTUAL_IP, COROSYNC_CONF, virtualIpXml, webGroupCib } from "../contenders.ts";
import { startPacemaker } from "../pacemaker_host.ts";

export interface ClusterManager {
  /** The name that selects this cluster manager with `--with`. */
  readonly name: string;
  readonly title: string;
  /** Programs that this machine must have. */
  readonly needs: readonly string[];
  readonly checksHttp: boolean;
  /** Starts the cluster and enables it at boot. The hosts have SSH access to each other. */
  readonly setUp: (hosts: readonly BootedHost[]) => Promise<unknown>;
  /** The shell commands that control the cluster manager. */
  readonly start: string;
  readonly stop: string;
  readonly restart: string;
  /** Stops the manager, and makes it forget failures and moves. */
  readonly reset: string;
  /** The command for a planned move, which runs on the active host. */
  readonly moveTo: (node: string) => string;
}

const hb = (
  executable: string,
  name: string,
  title: string,
  flags: string,
  service: string,
): ClusterManager => ({
  name,
  title,
  needs: [],
  checksHttp: true,
  setUp: async (hosts) => {
    // Create nginx's SysV runlevel links, which the test hosts lack. Debian's `systemctl disable
    // nginx` fails without them.
    await Promise.all(
      hosts.map((host) =>
        host.shell(`update-rc.d -f ${service} remove; update-rc.d ${service} defaults`)
      ),
    );
    const [n1] = hosts as readonly [BootedHost];
    await n1.copy(executable, "/opt/hb", 0o755);
    await n1.shell(
      `/opt/hb setup n1 n2 --vip ${BENCHMARK_VIRTUAL_IP} --service ${service} --yes ${flags}`,
    );
  },
  start: "systemctl start hb",
  stop: "systemctl stop hb",
  restart: "systemctl restart hb",
  reset: "systemctl stop hb; rm -rf /var/lib/hb/*",
  moveTo: (node) => `hb move web ${node}`,
});

/** The README's route without `hb setup`. A transient unit takes the place of the terminal. */
const hbRun = (executable: string): ClusterManager => {
  const start = "systemd-run --collect --unit hb-run /opt/hb run --config /root/cluster.toml";
  const stop = "systemctl stop hb-run || true";
  return {
    ...{ name: "hb-run", title: "hb run, minimal.toml", needs: [], checksHttp: true, start, stop },
    setUp: async (hosts) => {
      const example = Deno.readTextFileSync(
        new URL("../../../config/minimal.toml", import.meta.url),
      );
      const file = example.replaceAll('"node', '"n').replace("192.168.1.100", BENCHMARK_VIRTUAL_IP);
      const keys = new Deno.Command(executable, { args: ["keygen"] }).outputSync().stdout;
      await Promise.all(hosts.map(async (host) => {
        await host.copy(executable, "/opt/hb", 0o755);
        await host.write("/root/cluster.toml", file);
        await host.write("/root/keys", new TextDecoder().decode(keys));
        await host.shell(`set -e; install -D -m 600 /root/keys /etc/hb/keys
          for when in "" --permanent; do firewall-cmd $when --add-port=694/udp; done; ${start}`);
      }));
    },
    restart: `${stop}; ${start}`,
    reset: `${stop}; rm -rf /var/lib/hb/*`,
    moveTo: (node) => `/opt/hb move web ${node}`,
  };
};

/** A failed check only lowers the priority, so the address stays if both nodes fail it. */
const WEIGHTED_CHECK = ["interval 2", "timeout 1", "fall 2", "weight -20"];

const keepalivedConf = (
  priority: number,
  check: readonly string[],
  advert: number,
): string => `global_defs {
  script_user root
}
vrrp_script http {
  script "/usr/bin/curl -fs --noproxy 127.0.0.1 -o /dev/null http://127.0.0.1/"
  ${check.join("\n  ")}
}
vrrp_instance web {
  interface eth0
  virtual_router_id 51
  priority ${priority}
  version ${advert < 1 ? 3 : 2}
  advert_int ${advert}
  virtual_ipaddress {
    ${BENCHMARK_VIRTUAL_IP}/24
  }
  track_script {
    http
  }
}
`;

const keepalived = (
  name: string,
  title: string,
  check: readonly string[],
  service: string,
  advert = 1,
): ClusterManager => ({
  name,
  title,
  needs: ["keepalived", "curl"],
  checksHttp: true,
  setUp: (hosts) =>
    Promise.all(hosts.map(async (host, index) => {
      await host.write(
        "/etc/keepalived/keepalived.conf",
        keepalivedConf(101 - index, check, advert),
      );
      await host.shell(`set -e
        firewall-cmd --add-protocol=vrrp
        firewall-cmd --permanent --add-protocol=vrrp
        systemctl add-wants multi-user.target ${service} keepalived
        systemctl start ${service} keepalived`);
    })),
  start: `systemctl start ${service} && systemctl start keepalived`,
  stop: "systemctl stop keepalived",
  restart: "systemctl restart keepalived",
  reset: "systemctl stop keepalived",
  moveTo: () => "systemctl stop keepalived",
});

export const DEFAULT_COROSYNC = COROSYNC_CONF.replaceAll(/^ *(token|wait_for_all):.*\n/gm, "");

/** The operations that the agent's metadata recommends, which `pcs resource create` would add. */
export const operationsXml = (
  id: string,
  interval: string,
  timeout: string,
): string => `<operations>
<op id="${id}-monitor" name="monitor" interval="${interval}" timeout="${timeout}"/>
<op id="${id}-start" name="start" interval="0s" timeout="${timeout}"/>
<op id="${id}-stop" name="stop" interval="0s" timeout="${timeout}"/>
</operations>`;

const DEFAULT_CIB = webGroupCib(
  { "stonith-enabled": "false" },
  `${virtualIpXml(operationsXml("vip", "10s", "20s"))}
<primitive id="service" class="systemd" type="nginx">${
  operationsXml("service", "60s", "100s")
}</primitive>`,
  {},
);

const PACEMAKER: ClusterManager = {
  name: "pacemaker",
  title: "Pacemaker",
  needs: ["pacemakerd", "corosync"],
  checksHttp: false,
  setUp: (hosts) =>
    Promise.all(hosts.map((host) => startPacemaker(host, DEFAULT_COROSYNC, DEFAULT_CIB))),
  start: "systemctl start pacemaker",
  stop: "systemctl stop pacemaker corosync",
  restart: "systemctl restart pacemaker",
  reset: "crm_resource --clear --resource web || true; systemctl stop pacemaker corosync",
  moveTo: (node) => `crm_resource --move --resource web --node ${node}`,
};

/** The address is fixed on the first host. */
const noManager = (service: string): ClusterManager => ({
  name: "none",
  title: "No manager",
  needs: [],
  checksHttp: true,
  setUp: (hosts) =>
    Promise.all(
      hosts.map((host) => host.shell(`systemctl add-wants multi-user.target ${service}`)),
    ),
  start: `systemctl start ${service}
    [ $(hostname) != n1 ] || ip address replace ${BENCHMARK_VIRTUAL_IP}/24 dev eth0`,
  stop: "true",
  restart: "true",
  reset: "true",
  moveTo: () => "true",
});

/** @param baseline another hb executable, for the manager of that name. */
export function clusterManagers(
  executable: string,
  service = "nginx",
  baseline?: string,
): readonly ClusterManager[] {
  const check = service === "nginx" ? "" : "--check http --port 80";
  return [
    hb(executable, "hb", "hb", `--stateless ${check}`, service),
    hb(executable, "hb-single", "hb, single instance", `--local-data ${check}`, service),
    keepalived("keepalived", "keepalived", WEIGHTED_CHECK, service),
    keepalived("keepalived-default", "keepalived, default check", [], service),
    keepalived("keepalived-tuned", "keepalived, 100 ms", WEIGHTED_CHECK, service, 0.1),
    ...service === "nginx" ? [hbRun(executable), PACEMAKER] : [],
    ...baseline ? [hb(baseline, "baseline", "hb, baseline", `--stateless ${check}`, service)] : [],
    noManager(service),
  ];
}
