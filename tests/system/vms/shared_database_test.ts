/**
 * Tests the three-node example configurations on virtual machines. They run nginx, and PostgreSQL
 * on a shared disk.
 */
import { assert, assertEquals } from "@std/assert";
import type { Guest } from "./lab/guest.ts";
import { withLongerTimeouts } from "./lab/longer_timeouts.ts";
import { PG_HBA_CLIENT_LINE, PostgresqlClient } from "./lab/postgresql_client.ts";
import {
  awaitServingGuest,
  installHb,
  readExampleConfig,
  scenario,
  startHb,
  writeHostNameWebPages,
} from "./lab/scenario.ts";
import type { VmLab } from "./lab/vm_lab.ts";

const BIN = "/usr/lib/postgresql/15/bin";
const DATABASE = "192.168.1.101";
const THREE_NODES = { guests: ["node1", "node2", "node3"] };

/**
 * Sets up PostgreSQL on the shared disk as three-nodes.toml describes, and starts hb with the
 * example configuration `name`. Returns a client that keeps writing to the database.
 */
async function startExample(lab: VmLab, name: string): Promise<PostgresqlClient> {
  await writeHostNameWebPages(lab.guests);
  await Promise.all(lab.guests.map((guest) => guest.sh("mkdir -p /srv/postgresql")));
  await lab.guest(1).sh(`mkfs.xfs /dev/vdc
    mount /dev/vdc /srv/postgresql; cd /srv/postgresql; chown postgres: .
    runuser -u postgres -- ${BIN}/initdb --auth-local=peer --auth-host=scram-sha-256 data
    printf '%s\\n' "listen_addresses = '*'" 'logging_collector = on' >>data/postgresql.conf
    echo ${PG_HBA_CLIENT_LINE} >>data/pg_hba.conf
    cd /; umount /srv/postgresql`);
  const config = await readExampleConfig(name, {
    "/dev/mapper/database": "/dev/vdc",
    "/usr/bin": BIN,
  });
  await installHb(lab.guests, withLongerTimeouts(config));
  await startHb(lab.guests);
  const client = new PostgresqlClient(lab, DATABASE);
  await client.startWriting();
  return client;
}

async function powerOffDatabase(active: Guest, client: PostgresqlClient): Promise<void> {
  assert(await active.hasAddress(DATABASE));
  await active.powerOff();
  await client.awaitCommits();
  await client.assertNothingLost();
}

scenario(
  "with three-nodes.toml, the database fails over without losing a commit if its node loses power",
  THREE_NODES,
  async (lab) => {
    const client = await startExample(lab, "three-nodes");
    await awaitServingGuest(lab, [lab.guest(1)]);
    await powerOffDatabase(lab.guest(2), client);
    assert(await lab.guest(3).hasAddress(DATABASE));
    await awaitServingGuest(lab, [lab.guest(1)]);
  },
);

const PORTS = { shop: 80, admin: 81 };

async function addServices(guest: Guest): Promise<void> {
  for (const [site, port] of Object.entries(PORTS)) {
    const server = `server { listen ${port}; root /var/www/html; }`;
    const files = `pid /run/nginx-${site}.pid;\nerror_log /var/log/nginx/${site}-error.log;`;
    const config = `${files}\nevents {}\nhttp { ${server} }\n`;
    await guest.write(`/etc/nginx/${site}.conf`, config);
  }
  await guest.write("/etc/systemd/system/backup.service", "[Service]\nExecStart=sleep infinity\n");
}

/**
 * Waits until each of the two web sites is served by exactly one node, and `hb status` shows both
 * as started.
 */
async function awaitSites(guests: readonly [Guest, ...Guest[]]): Promise<void> {
  for (const port of Object.values(PORTS)) {
    const urls = guests.map(({ name }) => `http://${name}:${port}/`).join(" ");
    await guests[0].until(`curl -s -m 10 ${urls} | grep -x 'node.'`);
  }
  await guests[0].until("hb status | grep -c 'ocf:heartbeat:nginx.* Started' | grep -x 2");
}

scenario(
  "with the example constraints.toml, the database, web sites and backup recover from a power failure and obey their constraints",
  THREE_NODES,
  async (lab) => {
    const survivors = [lab.guest(2), lab.guest(3)] as const;
    await Promise.all(lab.guests.map(addServices));
    const client = await startExample(lab, "constraints");
    await awaitSites([lab.guest(1), ...survivors]);
    await powerOffDatabase(lab.guest(1), client);
    await awaitSites(survivors);

    const database = await lab.guest(2).hasAddress(DATABASE) ? lab.guest(2) : lab.guest(3);
    await lab.guest(5 - database.number).until("systemctl is-active backup");
    assertEquals(await database.sh("systemctl show -P ActiveState backup"), "inactive");
  },
);
