/** Two MariaDB servers that replicate to each other asynchronously. */
import { assertEquals, assertMatch } from "@std/assert";
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { addressOf, type Pair } from "./pair.ts";
import type { Service } from "./service.ts";

/** Name resolution stays on, because MariaDB blocks no host without it. */
const serverConf = (id: number): string => `[mysqld]
bind_address = 0.0.0.0
server_id = ${id}
gtid_domain_id = ${id}
log_bin = binlog
relay_log = relay
slave_net_timeout = 4
innodb_log_file_size = 8M
`;

const SCHEMA = `set sql_log_bin = 0;
create user shop identified by 'secret';
grant all on *.* to shop;
create database shop;
create table shop.orders (number bigint primary key);
reset master;`;

const replicateFrom = (
  address: string,
): string => `change master to master_host = '${address}', master_user = 'shop', master_password = 'secret',
  master_use_gtid = slave_pos, master_connect_retry = 1;
start slave;`;

const query = (address: string, sql: string): string =>
  `mariadb --no-defaults -h ${address} -u shop -psecret -N -e "${sql}"`;

const ABORTED = `mariadb -N -e "show global status like 'Aborted_c%'"
journalctl -q -u mariadb | grep -c 'Aborted connection' || true`;

/** Long enough for more checks than `max_connect_errors` allows. */
const IDLE_MS = 12_000;

async function replicate({ nodes }: Pair): Promise<void> {
  for (const [at, node] of nodes.entries()) {
    await node.shell(`mariadb -e "${replicateFrom(addressOf(nodes[1 - at]!))}"`);
  }
}

export const MARIADB: Service = {
  title: "MariaDB pair",
  options: "--service mariadb --replicated --fencing off",
  kind: "replicated",
  packages: ["mariadb-server"],
  process: "mariadbd",
  unit: "mariadb",
  // Three attempts, each with an interval of 2 s and a timeout of 5 s.
  detection: 25,
  request: query("$address", "insert into shop.orders values ($number)"),
  stored: query(SERVICE_ADDRESS, "select number from shop.orders"),
  async start(pair) {
    for (const [at, node] of pair.nodes.entries()) {
      await node.write("/etc/mysql/mariadb.conf.d/90-pair.cnf", serverConf(at + 1));
    }
    // The original upgrades the tables in the background.
    await pair.write("/etc/mysql/debian-start", "#!/bin/sh\n", 0o755);
    await pair.shell(`useradd --system mysql
      ln -sf mariadb.cnf /etc/mysql/my.cnf
      systemd-tmpfiles --create mariadb.conf
      mariadb-install-db --user=mysql --skip-test-db
      firewall-cmd --add-port=3306/tcp; firewall-cmd --permanent --add-port=3306/tcp
      systemctl enable --now mariadb
      mariadb -e "${SCHEMA}"`);
    await replicate(pair);
  },
  async beforeSetup(pair) {
    await pair.assertRefused("--service mariadb", /--replicated/);
    await pair.assertRefused("--service mariadb --stateless", /--replicated/);
    await pair.assertRefused("--service mariadb --replicated", /No fencing/);
    await pair.shell("mariadb -e 'stop slave; reset slave all'");
    await pair.assertRefused("--service mariadb --replicated", /does not replicate/);
    await replicate(pair);
    await pair.shell("mariadb -e 'set global max_connect_errors = 3'");
  },
  async afterSetup(pair) {
    const before = await pair.shell(ABORTED);
    await sleepMillis(IDLE_MS);
    assertEquals(await pair.shell(ABORTED), before, "hb's checks abort connections");
    for (const address of [SERVICE_ADDRESS, ...pair.nodes.map(addressOf)]) {
      await pair.shell(query(address, "select 1"));
    }
    // The client abandons its own connections to a frozen server, and must not be blocked for that.
    await pair.shell("mariadb -e 'set global max_connect_errors = default'");
    const { standby } = pair;
    const filter = (names: string): string =>
      `stop slave; set global replicate_do_db = '${names}'; start slave`;
    for (
      const [sql, refusal] of [
        ["stop slave sql_thread", /replication from \S+ has stopped/],
        [filter("blog"), /filter omits the database shop/],
      ] as const
    ) {
      await standby.shell(`mariadb -e "${sql}"`);
      // Each daemon queries its server every second.
      await sleepMillis(3000);
      const { code, output } = await standby.hb("move", pair.group, standby.name);
      assertEquals(code, 1, output);
      assertMatch(output, refusal);
    }
    await standby.shell(`mariadb -e "${filter("shop")}"`);
    await pair.awaitHealthy();
  },
};
