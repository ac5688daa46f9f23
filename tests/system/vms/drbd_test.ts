/**
 * Tests config/mariadb-drbd.toml with the real DRBD 8.4 module, its fence handlers and MariaDB. No
 * committed row may be lost.
 */
import { assert, assertEquals, assertNotMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { ClusterStatusSnapshot } from "../../../src/engine/node/mod.ts";
import { type Guest, VM_EVENTUAL_TIMEOUT_MS } from "./lab/guest.ts";
import { installHb, readExampleConfig, scenario, startHb, VIP } from "./lab/scenario.ts";
import type { VmLab } from "./lab/vm_lab.ts";

const CLIENT = `timeout 30 mariadb --no-defaults --connect-timeout=3 -h ${VIP} -u client -N test`;
const STATUS = "curl -sf --unix-socket /run/hb/hb.sock http://hb/api/v1/status";
const BAN = "drbd-fence-by-handler-mysql-disk";
const SLOW_TIMERS = `[defaults]
monitor = "5m"
operation = { timeout = "5m" }
[cluster]
keepalive = "6s"
deadtime = "30s"
initdead = "5m"`;

/**
 * Builds a drbd.conf. Its fencing options come from the example in a comment of mariadb-drbd.toml,
 * whose text is passed as `config`.
 */
const drbdConf = (config: string): string => `global { usage-count no; }
resource mysql {
  ${/^# DRBD 8\.4:\n((?:# {3}.*\n)+)/m.exec(config)?.[1]?.replaceAll("#", "")}
  device /dev/drbd0; disk /dev/vdb; meta-disk internal;
  net { protocol C; ping-timeout 100; timeout 150; ping-int 16; connect-int 16; }
  on node1 { address 192.168.2.1:7788; }
  on node2 { address 192.168.2.2:7788; }
}\n`;

async function createDatabase(first: Guest, second: Guest, config: string): Promise<void> {
  await Promise.all([first, second].map(async (guest) => {
    await guest.write("/etc/drbd.conf", drbdConf(config));
    await guest.write(
      "/etc/mysql/mariadb.conf.d/99-test.cnf",
      "[mysqld]\nbind-address = 0.0.0.0\nskip-name-resolve\ninnodb_log_file_size = 8M\n",
    );
    await guest.sh("modprobe drbd; drbdadm create-md mysql; drbdadm up mysql");
  }));
  await first.until("grep cs:Connected /proc/drbd");
  await first.sh(`drbdadm new-current-uuid --clear-bitmap mysql/0; drbdadm primary mysql
    mkfs.xfs -K /dev/drbd0; mount /dev/drbd0 /mnt; cp -a --sparse=always /var/lib/mysql/. /mnt
    umount /mnt; drbdadm secondary mysql`);
}

/** Starts a client that inserts rows and records each acknowledged one. */
const startClient = (lab: VmLab): Promise<string> =>
  lab.sh(`cd ${lab.room}; touch acknowledged
    for ((row = 1; ; row++)); do
      ${CLIENT} -e "insert into t values ($row)" && echo $row >>acknowledged
      sleep 0.5
    done </dev/null >/dev/null 2>&1 &`);

const acknowledged = async (lab: VmLab): Promise<readonly string[]> =>
  (await Deno.readTextFile(`${lab.room}/acknowledged`)).split("\n").slice(0, -1);

/** Waits for more commits, then checks that the server has every acknowledged row. */
async function servesAllRows(lab: VmLab, server: Guest): Promise<void> {
  const { length } = await acknowledged(lab);
  await until(
    `${server.name} commits rows`,
    VM_EVENTUAL_TIMEOUT_MS,
    async () => (await acknowledged(lab)).length > length + 10,
    () => "",
    1000,
  );
  const expected = await acknowledged(lab);
  const stored = new Set((await lab.sh(`${CLIENT} -e 'select * from t'`)).split("\n"));
  assertEquals(expected.filter((row) => !stored.has(row)), []);
  assert(await server.hasAddress(VIP));
  console.log(`${server.name} has all ${expected.length} acknowledged rows`);
}

const snapshotOf = async (guest: Guest): Promise<ClusterStatusSnapshot> =>
  JSON.parse(await guest.until(STATUS)).snapshot;

const reaches = (
  guest: Guest,
  what: string,
  holds: (snapshot: ClusterStatusSnapshot) => boolean,
): Promise<unknown> =>
  until(what, VM_EVENTUAL_TIMEOUT_MS, async () => holds(await snapshotOf(guest)), () => "", 4000);

/**
 * Sets up DRBD, MariaDB and hb, and starts a client that inserts rows. Returns the DRBD primary and
 * secondary.
 */
async function startCluster(lab: VmLab): Promise<readonly [Guest, Guest]> {
  const [node1, node2] = [lab.guest(1), lab.guest(2)];
  const config = (await readExampleConfig("mariadb-drbd"))
    .replace("[cluster]", SLOW_TIMERS)
    .replaceAll("[[fence]]", '[[fence]]\nmonitor = "off"\ntimeout = "3m"');
  await Promise.all([installHb(lab.guests, config), createDatabase(node1, node2, config)]);
  await startHb(lab.guests);
  await lab.sh(`for try in {1..200}; do ping -c 1 -W 3 ${VIP} && exit; done; false`);
  const [primary, secondary] = await node1.hasAddress(VIP) ? [node1, node2] : [node2, node1];
  await primary.sh(
    `mariadb -e 'create database if not exists test; create table test.t (id int primary key);
    create user client; grant all on test.* to client; flush tables'; sync`,
  );
  await startClient(lab);
  await servesAllRows(lab, primary);
  return [primary, secondary];
}

const GUESTS = { guests: ["node1", "node2", "witness"] };

scenario(
  "with mariadb-drbd.toml, no committed row is lost if the primary loses power",
  GUESTS,
  async (lab) => {
    const [primary, secondary] = await startCluster(lab);
    await primary.powerOff();
    await servesAllRows(lab, secondary);
    // DRBD must have called the fence-peer handler during the promotion. Status 7 means that the
    // peer was fenced.
    await secondary.sh("dmesg | grep 'fence-peer helper returned 7'");
    assertEquals((await snapshotOf(secondary)).bans?.[0]?.nodes.join(), secondary.name);
    assertNotMatch(await secondary.sh("hb check"), /DRBD/);
  },
);

scenario(
  "with mariadb-drbd.toml, an outdated replica is not promoted if the primary loses power",
  GUESTS,
  async (lab) => {
    const [primary, outdated] = await startCluster(lab);
    await outdated.link("eth1", "down");
    await servesAllRows(lab, primary);
    assertEquals((await snapshotOf(outdated)).bans?.map(({ id }) => id), [BAN]);

    await outdated.sh("dmesg --clear");
    await primary.powerOff();
    await reaches(
      outdated,
      "the primary is fenced",
      ({ nodes }) => nodes.some((node) => node.stopEvidence === "fenced"),
    );
    await primary.powerOn();
    await servesAllRows(lab, primary);
    assertNotMatch(await outdated.sh("dmesg"), / role\( Secondary -> Primary|fence-peer/);

    await outdated.link("eth1", "up");
    await outdated.until("grep ds:UpToDate/UpToDate /proc/drbd");
    await reaches(primary, "the ban is lifted", ({ bans }) => bans === undefined);
    await servesAllRows(lab, primary);
  },
);
