/** Two servers of MySQL 8.4 from conda-forge, which replicate to each other. */
import { assertEquals } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { eventually } from "../../support/eventually.ts";
import { SHARED_MOUNT } from "../../support/lab/booted_host.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "../hosts/expect_exit.ts";
import { bareHostScenario } from "../hosts/host_scenario.ts";
import { MARIADB } from "../services/mariadb.ts";
import { addressOf, Pair } from "../services/pair.ts";

const HOME = `${SHARED_MOUNT}/mysql`;

const serverConf = (id: number): string => `[client]
socket = /var/lib/mysql/mysql.sock
[mysqld]
socket = /var/lib/mysql/mysql.sock
basedir = ${HOME}
datadir = /var/lib/mysql
user = root
server_id = ${id}
skip_name_resolve
mysqlx = OFF
performance_schema = OFF
innodb_buffer_pool_size = 32M
innodb_redo_log_capacity = 8M
`;

const SCHEMA = `set sql_log_bin = 0; create user shop; grant all on *.* to shop;
create database shop; create table shop.orders (number bigint primary key);`;

/** Reports that hb once took for writes, and a write that outlasts the move. */
const LONG_STATEMENTS = [
  "-- a dashboard\nselect sleep(300)",
  `with totals as (select sleep(300) as total, ${
    Array.from({ length: 20 }, (_, at) => `${at} as c${at}`).join(", ")
  }) select total from totals`,
  "insert into shop.orders select -1 - sleep(300)",
];

async function start({ nodes, lab }: Pair): Promise<void> {
  await runOrThrow([
    ...["micromamba", "create", "-qy", "--always-copy", "-c", "conda-forge"],
    ...["-p", `${lab.shared}/mysql`, "mysql-server=8.4", "mysql-client=8.4"],
  ]);
  await Promise.all(nodes.map(async (node, at) => {
    await node.write("/etc/my.cnf", serverConf(at + 1));
    await node.write(
      "/etc/systemd/system/mysqld.service",
      `[Service]\nExecStart=${HOME}/bin/mysqld\n[Install]\nWantedBy=multi-user.target\n`,
    );
    await node.shell(
      `set -e; rm -rf /etc/mysql; ln -sf ${HOME}/bin/mysql ${HOME}/bin/mysqladmin /usr/bin
      ${HOME}/bin/mysqld --initialize-insecure
      firewall-cmd --add-port=3306/tcp; firewall-cmd --permanent --add-port=3306/tcp
      systemctl enable --now mysqld; until mysqladmin ping; do sleep 0.5; done
      mysql -e "${SCHEMA}"`,
    );
  }));
  for (const [at, node] of nodes.entries()) {
    await node.shell(
      `mysql -e "change replication source to source_host = '${
        addressOf(nodes[1 - at]!)
      }', source_user = 'shop'; start replica"`,
    );
  }
}

bareHostScenario(
  "a move of MySQL ends the sessions that it cuts, and loses no write",
  async (lab) => {
    const pair = new Pair(lab, { ...MARIADB, packages: [], start });
    await pair.prepare();
    await expectExit(pair.setup("--service mysqld --replicated --fencing off"), 0);
    const { active, standby } = pair;
    const ask = (sql: string) =>
      lab.runOnClient(
        `timeout 20 ${lab.shared}/mysql/bin/mysql --no-defaults -cN -h ${SERVICE_ADDRESS} -u shop -e "${sql}"`,
      );
    const acknowledged: number[] = [];
    let isWriting = true;
    const writer = (async () => {
      for (let number = 1; isWriting; number++) {
        if ((await ask(`insert into shop.orders values (${number})`)).code === 0) {
          acknowledged.push(number);
        }
      }
    })();
    const sleepers = async () =>
      Number(
        await active.shell(
          `mysql -Ne "select count(*) from information_schema.processlist where state = 'User sleep'"`,
        ),
      );
    await active.shell(`systemd-run mysql -h 127.0.0.1 -u shop -e "select sleep(300)"`);
    const clients = LONG_STATEMENTS.map(ask);
    try {
      await eventually(async () => await sleepers() === 4 && acknowledged.length > 0);
      await expectExit(active.hb("standby", "--timeout", "20s"), 0);
      assertEquals(pair.active.name, standby.name);
      assertEquals(await sleepers(), 1, "only the local session remains");
      const before = acknowledged.length;
      await eventually(() => acknowledged.length > before);
    } finally {
      isWriting = false;
      await Promise.all([writer, ...clients]);
    }
    const stored = new Set(
      (await ask("select number from shop.orders")).output.split("\n").map(Number),
    );
    assertEquals(acknowledged.filter((one) => !stored.has(one)), []);
    // A killed statement may still commit, but only before the position that the successor awaits.
    const cut = await pair.shell(`mysql -Ne "select count(*) from shop.orders where number < 0"`);
    assertEquals(cut, Array(2).fill(`${stored.has(-1) || stored.has(-2) ? 1 : 0}\n`));
  },
);
