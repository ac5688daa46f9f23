/**
 * One container, under Podman and under Docker Compose, with the files of the container guide. The
 * image is built from the host's nginx, so nothing is pulled.
 *
 * The hosts are containers themselves. They can create neither control groups nor kernel keyrings
 * for their containers, and their disk is already an overlay.
 */
import { until } from "../../../src/cli/demo/lab/until.ts";
import { codeBlocks, readPage } from "../../contracts/docs/markdown.ts";
import { expectExit } from "../hosts/expect_exit.ts";
import { type Pair, TIMEOUT_MS } from "./pair.ts";
import { processesOn } from "./processes.ts";
import type { Service } from "./service.ts";
import { FETCH_PAGE } from "./web.ts";

const GUIDE = readPage("docs/operate/containers.md");
const [PODMAN_UNIT = "", COMPOSE_UNIT = ""] = codeBlocks(GUIDE, "ini");
const [COMPOSE_FILE = ""] = codeBlocks(GUIDE, "yaml");

const UNIT_PATH = "/etc/systemd/system/app.service";
const COMPOSE_PATH = "/etc/app/compose.yaml";

const NGINX_CONF = `daemon off; master_process off; pid /nginx.pid;
events {}
http { access_log off; server { listen 80; root /site; } }
`;

/** Builds the image `localhost/app` on each node. */
async function importImage(pair: Pair, engine: string): Promise<void> {
  await pair.shell("mkdir /srv/image");
  await pair.write("/srv/image/nginx.conf", NGINX_CONF);
  await pair.shell(`cd /srv/image
    mkdir -p site var/lib/nginx
    hostname >site/index.html
    cp -L --parents /etc/passwd /etc/group /usr/sbin/nginx $(ldd /usr/sbin/nginx | grep -o '/\\S*') .
    tar -cf ../image.tar .
    ${engine} import --change 'CMD ["/usr/sbin/nginx", "-e", "stderr", "-c", "/nginx.conf"]' \\
      ../image.tar localhost/app`);
}

/** systemd-nspawn mounts /proc/sys read-only, including the settings of the host's own network. */
const NETWORK_SYSCTLS_UNIT = `[Unit]
Before=docker.service app.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mount --mkdir -t proc proc /mnt/proc
ExecStart=mount --bind /mnt/proc/sys/net /proc/sys/net
ExecStart=umount /mnt/proc
[Install]
WantedBy=multi-user.target
`;

/** Lets the container engine turn on IP forwarding and publish ports. */
async function allowNat(pair: Pair): Promise<void> {
  await pair.write("/etc/systemd/system/network-sysctls.service", NETWORK_SYSCTLS_UNIT);
  await pair.shell(`systemctl enable --now network-sysctls
    for tool in iptables iptables-save iptables-restore ip6tables; do
      ln -sf xtables-nft-multi /usr/sbin/$tool
    done`);
}

const CONTAINER = {
  options: "--service app --check http --port 80 --local-data",
  kind: "single",
  process: "nginx",
  request: FETCH_PAGE,
} as const;

const CONTAINERS_CONF = `[containers]
cgroups = "disabled"
keyring = false
default_ulimits = []
[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
`;

const STORAGE_CONF = `[storage]
driver = "vfs"
runroot = "/run/containers/storage"
graphroot = "/var/lib/containers/storage"
`;

export const PODMAN: Service = {
  ...CONTAINER,
  title: "Podman",
  packages: ["podman", "crun", "iptables"],
  async start(pair) {
    await pair.write("/etc/containers/containers.conf", CONTAINERS_CONF);
    await pair.write("/etc/containers/storage.conf", STORAGE_CONF);
    await pair.write(UNIT_PATH, PODMAN_UNIT);
    await allowNat(pair);
    await importImage(pair, "podman");
    await pair.shell("systemctl start app");
  },
};

const DAEMON_JSON = JSON.stringify({
  "storage-driver": "vfs",
  "default-runtime": "nested",
  "runtimes": { nested: { path: "/usr/local/bin/nested-crun" } },
});

const NESTED_CRUN = `#!/bin/sh
for word; do
  shift
  if [ "$word" = create ]; then set -- "$@" create --no-new-keyring; else set -- "$@" "$word"; fi
done
exec crun --cgroup-manager=disabled "$@"
`;

export const COMPOSE: Service = {
  ...CONTAINER,
  title: "Docker Compose",
  packages: ["docker.io", "docker-compose", "crun", "iptables"],
  async start(pair) {
    await pair.shell("mkdir -p /etc/docker /etc/app; groupadd -f --system docker");
    await pair.write("/etc/docker/daemon.json", DAEMON_JSON);
    await pair.write("/usr/local/bin/nested-crun", NESTED_CRUN, 0o755);
    await pair.write(COMPOSE_PATH, COMPOSE_FILE);
    await pair.write(UNIT_PATH, COMPOSE_UNIT);
    await allowNat(pair);
    await pair.shell("systemctl enable --now docker");
    await importImage(pair, "/usr/bin/docker");
    await pair.shell("systemctl start app");
  },
  afterPowerLoss: reportsRestartedCopy,
};

/** With a restart policy, Docker starts a second copy when the crashed node boots. */
async function reportsRestartedCopy(pair: Pair): Promise<void> {
  await pair.write(COMPOSE_PATH, COMPOSE_FILE.replace('restart: "no"', "restart: unless-stopped"));
  await expectExit(pair.active.hb("restart", pair.group), 0);
  await pair.awaitHealthy();
  const { active: crashed } = pair;
  await pair.powerOff(crashed);
  await until("the other node serves", TIMEOUT_MS, () => pair.client.isServed(), undefined, 500);
  await crashed.powerOn();
  await until("Docker starts its copy", TIMEOUT_MS, () => processesOn(crashed, "nginx").length > 0);
  await pair.awaitStatuses(
    "both nodes report the copy",
    (all) =>
      all.every(({ code, output }) => code !== 0 && /Service active outside of hb/.test(output)),
  );
  await crashed.shell("cd /etc/app && docker-compose down");
  await pair.awaitHealthy();
}
