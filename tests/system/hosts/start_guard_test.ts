/** systemd starts a unit that must run once only where hb runs it. The kernel's tables judge. */
import { assert, assertEquals, assertNotMatch } from "@std/assert";
import { labClusterToml, until } from "../../../src/cli/demo/lab/mod.ts";
import { eventually, eventuallyMatches } from "../../support/eventually.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { awaitIdle, EVENTUAL_TIMEOUT_MS, HB } from "../e2e/scenario.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { installCluster } from "./install_cluster.ts";

const UNITS = "/etc/systemd/system";
const GENERATED = "/run/systemd/generator.early";
const STORE = "store@a\\x2db.service";
const AT_BOOT = "\n[Install]\nWantedBy=multi-user.target";
const server = (name: string): string => `[Service]\nExecStart=/bin/bash /opt/server ${name}`;

const FILES: Readonly<Record<string, string>> = {
  // Its own triggering condition must not outweigh the guard.
  "store@.service": `${server("store")}\n[Unit]\nConditionPathExists=|/etc\n` +
    `RequiresMountsFor=/srv/queue${AT_BOOT}`,
  "backup.service": "[Service]\nType=oneshot\nExecStart=/bin/touch /run/backed-up\n" +
    `[Unit]\nRequiresMountsFor=/srv/my-data${AT_BOOT}`,
  "suite.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n" +
    `[Unit]\nWants=member.service${AT_BOOT}`,
  "member.service": `${server("member")}\n[Unit]\nPartOf=suite.service`,
  "app.target": `[Unit]\nWants=wanted.service common.service network-online.target${AT_BOOT}`,
  "wanted.service": server("wanted"),
  "common.service": `[Service]\nExecStart=/bin/sleep infinity${AT_BOOT}`,
  "lazy.socket": "[Socket]\nListenStream=127.0.0.1:7000",
  "lazy.service": server("lazy"),
  "real.service": `${server("real")}${AT_BOOT}\nAlias=alias.service`,
  "real.socket": "[Socket]\nListenStream=127.0.0.1:7001\n[Install]\nWantedBy=sockets.target",
  "real.timer": "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms",
  "srv-queue.mount": "[Mount]\nWhat=queue\nWhere=/srv/queue\nType=tmpfs",
};

const INIT_SCRIPT = `#!/bin/sh
### BEGIN INIT INFO
# Provides: legacy
# Default-Start: 2 3 4 5
### END INIT INFO
[ $1 = status ] || . /lib/lsb/init-functions
case $1 in
  start) setsid /bin/bash /opt/server legacy >/dev/null 2>&1 & ;;
  stop) pkill -xf "server-legacy infinity"; : ;;
  status) pgrep -xf "server-legacy infinity" || exit 3 ;;
esac
`;

const MEMBERS: Readonly<Record<string, string>> = {
  disk: `agent = "ocf:heartbeat:Filesystem"
params = { device = "/opt", directory = "/srv/my-data/", fstype = "none", options = "bind" }`,
  queue: 'agent = "systemd:srv-queue.mount"',
  store: `agent = 'systemd:${STORE}'`,
  suite: 'agent = "systemd:suite"',
  app: 'agent = "systemd:app.target"',
  socket: 'agent = "systemd:lazy.socket"',
  lazy: 'agent = "systemd:lazy"',
  aliased: 'agent = "systemd:alias"',
  legacy: 'agent = "lsb:legacy"',
};

const SERVICES = "store@a\\\\x2db suite member app.target wanted lazy.socket lazy real legacy";
const MOUNTS = "srv-queue.mount srv-my\\\\x2ddata.mount";
const STARTS = `${SERVICES} ${MOUNTS}`;
const ALL = "/srv/my-data /srv/queue lazy legacy member real store wanted";

const fileWith = (members: readonly string[]): string =>
  labClusterToml({
    nodes: ["n1", "n2"],
    directory: "/etc/hb",
    groups: [],
    deadtime: "10s",
    initdead: "30s",
  }) + `
[[group]]\nname = "data"\nprefer = ["n1"]\nmembers = ${JSON.stringify(members)}
[[resource]]\nname = "web"\nagent = "systemd:nginx"\nprefer = ["n1"]
${members.map((name) => `[[resource]]\nname = "${name}"\n${MEMBERS[name]}\n`).join("")}`;

const running = async (host: BootedHost): Promise<string> =>
  (await host.shell(
    `{ ps -eo args | sed -n 's/^server-\\(.*\\) infinity$/\\1/p'; findmnt -lno TARGET | grep ^/srv/; } |
LC_ALL=C sort | xargs`,
  )).trim();

const awaitRunning = (host: BootedHost, expected: string): Promise<void> =>
  eventuallyMatches(() => running(host), new RegExp(`^${expected}$`));

/** A service's restart must succeed, as in a package's script. A job must not run without its disk. */
async function assertGuarded(host: BootedHost): Promise<void> {
  await host.shell(`set -e; systemctl restart ${SERVICES}; /etc/init.d/legacy start
for unit in ${MOUNTS} backup; do if systemctl start $unit; then exit 1; fi; done
test ! -e /run/backed-up; sleep 0.3`);
  assertEquals(await running(host), "");
}

const awaitPermit = (host: BootedHost, unit: string, isGranted: boolean): Promise<void> =>
  eventuallyMatches(
    () => host.shell(`test -e /run/hb-permit-${unit}; echo $?`),
    isGranted ? /^0/ : /^1/,
  );

const guardFilesOn = (host: BootedHost, directories: string): Promise<string> =>
  host.shell(`find ${directories} -name '*hb-guard*' -o -empty -path '*-fs.target.requires/*'`);

const awaitGuards = (host: BootedHost, directory = GENERATED): Promise<void> =>
  eventuallyMatches(
    () =>
      host.shell(`systemctl show -p DropInPaths ${STARTS} | grep -c '${directory}/[^ ]*guard'; :`),
    /^11$/m,
  );

bareHostScenario("the start guard", async (lab, context) => {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  const step = async (name: string, play: () => Promise<void>): Promise<void> =>
    assert(await context.step(name, play), "the later steps did not run");
  const moveTo = async (to: BootedHost, from: BootedHost): Promise<void> => {
    await awaitIdle(lab.hosts);
    await from.shell(`hb move data ${to.name} && hb clear data`);
    await awaitRunning(to, ALL);
    assertEquals(await running(from), "");
    await from.shell("systemctl is-active common");
  };

  await Promise.all(lab.hosts.map(async (host) => {
    await host.shell("systemctl disable --now firewalld; mkdir -p /opt /srv/my-data");
    await host.write("/opt/server", 'exec -a "server-$1" sleep infinity\n');
    await host.write("/etc/init.d/legacy", INIT_SCRIPT, 0o755);
    await host.write(
      "/etc/fstab",
      "/opt /srv/my-data none bind 0 0\n/srv/my-data /mnt none bind 0 0\n",
    );
    for (const [name, text] of Object.entries(FILES)) {
      await host.write(`${UNITS}/${name}`, `${text}\n`);
    }
    await host.shell(
      `systemctl enable backup real suite app.target '${STORE}'
systemctl enable --now real.socket common`,
    );
  }));
  // The stop of a target before the set-up leaves such a copy.
  await n2.shell("systemctl start wanted");
  await installCluster(lab.hosts, HB[0], fileWith(Object.keys(MEMBERS)));
  await awaitRunning(n1, ALL);
  await Promise.all([awaitGuards(n1), awaitGuards(n2)]);

  await step("skips every start on the standby, and logs why", async () => {
    await n2.shell("systemctl start real.timer");
    await assertGuarded(n2);
    await eventuallyMatches(
      () => n2.shell(`journalctl -u '${STORE}'`),
      /Start skipped: hb does not run store/,
    );
    // The socket gives up, and must return with its service.
    await n2.run("curl", "--noproxy", "*", "-m", "3", "http://127.0.0.1:7001");
    await eventuallyMatches(() => n2.shell("systemctl is-active real.socket; :"), /^failed/);
    assertEquals(await running(n2), "");
    assertNotMatch((await n2.hb("check")).output, /Unit enabled/);
    await n2.shell("systemctl start nginx && pgrep nginx && systemctl stop nginx real.timer");
  });

  await step("lets a job run beside its disk", async () => {
    await n1.shell("systemctl start backup && rm /run/backed-up");
  });

  await step("permits a restart on the active node, also while the daemon is down", async () => {
    const pid = (): Promise<string> => n1.shell("pgrep -f ^server-store; :");
    const before = await pid();
    await n1.shell(`systemctl kill --kill-who=main -s KILL hb; systemctl restart '${STORE}'`);
    await eventually(async () => ![before, ""].includes(await pid()));
    await n1.sees("data", "n1", EVENTUAL_TIMEOUT_MS);
    await awaitRunning(n1, ALL);
    assertNotMatch(await n1.journal(), /Start skipped/);
  });

  await step("follows a move, even if /run is full", async () => {
    await n2.shell(`mount -o remount,nr_inodes=$(($(df --output=iused /run | tail -1) + 1)) /run
touch /run/last; ! touch /run/more`);
    await moveTo(n2, n1);
    await n2.shell("mount -o remount,nr_inodes=100000 /run && systemctl is-active real.socket");
    await assertGuarded(n1);
  });

  await step("lets hb agent test a unit", async () => {
    await n1.shell("hb agent test systemd:alias --cycle");
    await assertGuarded(n1);
  });

  await step(
    "permits a manual start only while no other node has the resource or its disks",
    async () => {
      for (
        const [begin, end] of [
          ["maintenance on", "maintenance off"],
          ["unmanage data", "manage data"],
        ]
      ) {
        await n1.shell(`hb ${begin}`);
        await assertGuarded(n1);
        await n2.shell("systemctl restart real && systemctl is-active real && systemctl stop real");
        await assertGuarded(n1);
        await n2.shell(`systemctl stop ${MOUNTS}`);
        await awaitPermit(n1, "alias.service", true);
        await n1.shell("systemctl start real");
        await awaitRunning(n1, "real");
        await awaitPermit(n2, "alias.service", false);
        await n1.shell("systemctl stop real");
        await awaitPermit(n2, "alias.service", true);
        await n2.shell(`systemctl start real && hb ${end}`);
        await awaitIdle(lab.hosts);
        await awaitRunning(n2, ALL);
        await assertGuarded(n1);
      }
    },
  );

  await step("stays closed in a service's maintenance, because hb keeps its disks", async () => {
    await n1.shell("hb set resource.aliased.maintenance true");
    await n2.shell("systemctl restart real && systemctl is-active real && systemctl stop real");
    await assertGuarded(n1);
    await n2.shell("systemctl start real && hb set resource.aliased.maintenance false");
    await awaitIdle(lab.hosts);
    await awaitRunning(n2, ALL);
  });

  await step("stays closed while only the standby is in maintenance", async () => {
    await n1.shell("hb maintenance on n1");
    await assertGuarded(n1);
    await n1.shell("hb maintenance off n1");
    await awaitIdle(lab.hosts);
  });

  await step("follows an init script and a disk in maintenance, and closes with hb", async () => {
    await n2.shell(`hb maintenance on && systemctl stop '${STORE}' legacy`);
    // The service's permit would mount its disk a second time.
    await n1.shell(`systemctl restart '${STORE}'`);
    assertEquals(await running(n1), "");
    await n2.shell(`systemctl stop ${MOUNTS}`);
    await awaitPermit(n1, "legacy.service", true);
    await n2.shell("systemd-run --unit=bare bash /opt/server legacy");
    await awaitPermit(n1, "legacy.service", false);
    await n2.shell("systemctl stop bare");
    await awaitPermit(n1, "legacy.service", true);
    await n1.shell("systemctl stop hb");
    await assertGuarded(n1);
    await n1.shell("systemctl start hb");
    await n2.shell("hb maintenance off");
    await awaitRunning(n2, ALL);
    await awaitIdle(lab.hosts);
  });

  await step("follows a move while a tool starts the service on both nodes", async () => {
    await Promise.all(lab.hosts.map(async (host) => {
      await host.write("/opt/tool", `while :; do systemctl start '${STORE}'; done\n`);
      await host.shell("systemd-run --unit=tool sh /opt/tool");
    }));
    await moveTo(n1, n2);
    await Promise.all(lab.hosts.map((host) => host.shell("systemctl stop tool")));
    assertNotMatch(await n1.journal(), /Result of start of \w+: (?!ok)/);
  });

  await step("covers a boot with a broken hb, and the logged command overrides it", async () => {
    await n1.shell("systemctl stop hb && chmod -x /usr/local/bin/hb && mv /etc/hb /etc/hb.away");
    await awaitRunning(n2, ALL);
    await assertGuarded(n1);
    await n1.shell("echo '/mnt /media/new none bind 0 0' >>/etc/fstab");
    await n1.powerOff();
    await n1.powerOn();
    assertEquals(await running(n1), "");
    await n1.shell("systemctl is-active local-fs.target && systemctl stop hb");
    await assertGuarded(n1);
    const log = await n1.shell(`journalctl -b -o cat -u '${STORE}'`);
    await n1.shell(/, mount disk manually\. Then run: (.*)/.exec(log)?.[1] ?? "false");
    await awaitRunning(n1, "/srv/queue store");
    await n1.shell(`systemctl stop '${STORE}' srv-queue.mount
chmod +x /usr/local/bin/hb && mv /etc/hb.away /etc/hb && systemctl start hb`);
    await n1.sees("data", "n2", EVENTUAL_TIMEOUT_MS);
    await awaitIdle(lab.hosts);
    await assertGuarded(n1);
  });

  await step("stays in /run if the generator cannot be written", async () => {
    const generators = "/etc/systemd/system-generators";
    await n1.shell(`set -e; systemctl stop hb; rm ${generators}/hb-guard-hb
mount --bind -o ro ${generators} ${generators}; systemctl daemon-reload; systemctl start hb`);
    await awaitGuards(n1, "/run/systemd/system");
    await eventuallyMatches(async () => (await n1.hb("check")).output, /Unit enabled/);
    await n1.shell("systemctl stop hb");
    await assertGuarded(n1);
    await n1.shell(`umount ${generators} && systemctl start hb`);
    await n1.sees("data", "n2", EVENTUAL_TIMEOUT_MS);
    await moveTo(n1, n2);
  });

  await step("ends with its resource, and leaves another cluster's guard", async () => {
    const foreign = `${UNITS}/other.service.d/zz-hb-guard.conf`;
    await n2.shell(`mkdir ${UNITS}/other.service.d
echo '# State directory: /var/lib/hb-other' >${foreign}`);
    const members = Object.keys(MEMBERS).filter((name) => name !== "suite");
    for (const host of lab.hosts) {
      await host.write("/etc/hb/cluster.toml", fileWith(members), 0o640);
      await host.shell("systemctl reload hb");
    }
    await until(
      "the guards of the suite are gone",
      EVENTUAL_TIMEOUT_MS,
      async () => !/guard/.test(await n2.shell("systemctl show -p DropInPaths suite member")),
    );
    await n2.shell(`test -e ${foreign} && systemctl start suite`);
    await awaitRunning(n2, "member");
  });

  await step("lasts while a disabled hb runs, and ends with it", async () => {
    await n2.shell(
      `rm -r ${UNITS}/other.service.d && systemctl stop suite && systemctl disable hb`,
    );
    await n2.shell("systemctl restart real");
    assertEquals(await running(n2), "");
    await n2.shell("systemctl stop hb");
    assertEquals(await guardFilesOn(n2, `${UNITS} /run/systemd/system /run/systemd/gen*`), "");
    await n2.shell(`systemctl start ${STARTS}`);
    await awaitRunning(n2, ALL);
    await n2.shell("hb install --uninstall");
    assertEquals(await guardFilesOn(n2, "/etc/systemd"), "");
  });
});
