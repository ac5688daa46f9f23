/**
 * Runs the commands of docs/operate/postgresql.md on test hosts while
 * a client inserts rows. It changes only the names, addresses and fence agent in those commands.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { labNow } from "../../../src/cli/demo/lab/mod.ts";
import { ADMIT_CLIENT, CREATE_TABLE, guideConfig, STEPS } from "../postgresql/guide_steps.ts";
import { RowWriter } from "../e2e/postgres.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { assertServes, awaitStatus, confirmed, prepareHosts } from "./database_guide.ts";
import { bareHostScenario } from "./host_scenario.ts";

const { variables, configure, createUser, copy } = STEPS;
const { switchover, rewind, baseBackup, unlock } = STEPS;

/** The hosts have no repository, so this runs the installed package's upgrade scripts instead. */
const minorUpgrade = STEPS.minorUpgrade.replace(
  /^apt-get .* (\S+)$/m,
  `rm -f /usr/sbin/policy-rc.d; dpkg-reconfigure -f noninteractive $1
  test ! -e "$$PGDATA/postmaster.pid"`,
);

const PROTECTED = /^(?![^]*(Former primary|Failover not possible))[^]*HS:sync/;

function follow(host: BootedHost, step: string): Promise<string> {
  return host.shell(`set -e; cd /root\n${variables}${step}`);
}

/** Follows the set-up, and returns the primary and the standby. */
async function setUp(
  lab: BootedLab,
  rejoin: "automatic" | "manual",
): Promise<readonly [BootedHost, BootedHost]> {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  const fenceCommand = await prepareHosts(lab);
  await Promise.all(lab.hosts.map(async (host) => {
    // Enable and start PostgreSQL as Debian's package does, because the test hosts have it
    // disabled.
    await host.shell(`set -e; update-rc.d -f postgresql remove; update-rc.d postgresql defaults
      systemctl enable --now postgresql`);
    if (host === n1) await follow(n1, CREATE_TABLE);
    await follow(host, configure);
    await follow(host, ADMIT_CLIENT);
  }));
  await follow(n1, createUser);
  await follow(n2, copy);
  await n1.write("/root/cluster.toml", guideConfig(fenceCommand, rejoin), 0o600);
  console.log(await follow(n1, confirmed(STEPS.setUp)));
  await awaitStatus(n1, PROTECTED);
  for (const output of await Promise.all(lab.hosts.map((host) => follow(host, "hb check")))) {
    assertEquals(output.match(/warning: [^:]*/g), ["warning: No redundant link"]);
  }
  const isFirst = (await n1.shell("ip address")).includes(`${SERVICE_ADDRESS}/`);
  return isFirst ? [n1, n2] : [n2, n1];
}

bareHostScenario(
  "no committed row is lost in the switchovers, failovers and rejoins of the PostgreSQL guide",
  async (lab) => {
    const [first, second] = await setUp(lab, "manual");
    const writer = new RowWriter(lab, 200);
    async function rejoin(former: BootedHost, primary: BootedHost, step: string): Promise<string> {
      await awaitStatus(primary, new RegExp(`Former primary not rejoined: .* on ${former.name} `));
      const output = await follow(former, step);
      await awaitStatus(primary, PROTECTED);
      await assertServes(primary, writer);
      return output;
    }

    try {
      await assertServes(first, writer);
      console.log("minor upgrade");
      await follow(second, minorUpgrade);
      await awaitStatus(first, PROTECTED);
      await follow(first, minorUpgrade);
      await assertServes(second, writer);
      await rejoin(first, second, rewind);

      console.log("planned switchovers");
      for (const [from, to] of [[second, first], [first, second]] as const) {
        await follow(to, switchover);
        await assertServes(to, writer);
        await rejoin(from, to, rewind);
      }

      console.log("the primary loses power with WAL that the standby has not received");
      await follow(
        second,
        `kill -STOP $(as_postgres psql -Atc "select pid from pg_stat_replication")`,
      );
      await follow(
        second,
        "as_postgres psql -c 'set synchronous_commit=local; create table lost()'",
      );
      await second.powerOff();
      await assertServes(first, writer);
      assertStringIncludes(await rejoin(second, first, rewind), "rewinding from last common");
      assertEquals(
        await follow(second, `as_postgres psql -Atc "select to_regclass('lost')"`),
        "\n",
      );

      console.log("the primary crashes without a standby");
      await follow(first, switchover);
      await assertServes(second, writer);
      await follow(second, "kill -QUIT $(head -1 $PGDATA/postmaster.pid)");
      await awaitStatus(second, new RegExp(`Former primary locked: .* on ${second.name},`));
      await awaitStatus(second, new RegExp(`Node: ${second.name}:(\\n {4}.*)*data-status.*LATEST`));
      await awaitStatus(second, /data-status.*DISCONNECT/);
      await follow(second, unlock);
      await assertServes(second, writer);
      await rejoin(first, second, baseBackup);

      console.log("the standby loses power, and rejoins by itself");
      const lostAt = await first.powerOff();
      // The standby may be back before ten more commits have been compared.
      await Promise.all([
        awaitStatus(second, /Failover not possible/),
        assertServes(second, writer),
      ]);
      console.log(`ten more commits took ${Math.round(labNow() - lostAt)} ms`);
      await awaitStatus(second, PROTECTED);
      await assertServes(second, writer);
    } finally {
      await writer.stop();
    }
  },
);

bareHostScenario(
  "the PostgreSQL guide restores a backup, and repairs an erased node",
  async (lab) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    const [primary] = await setUp(lab, "automatic");
    const sql = (query: string): Promise<string> =>
      follow(n1, `as_postgres psql -h ${SERVICE_ADDRESS} -Atc '${query}'`);
    async function assertBothHave(rows: string): Promise<void> {
      await awaitStatus(n1, PROTECTED);
      for (const host of lab.hosts) {
        assertEquals(await follow(host, "as_postgres psql -Atc 'table written'"), rows);
      }
    }

    await sql("insert into written values (1)");
    await follow(n1, STEPS.backUp);
    await sql("drop table written");
    // The backup is then on an earlier timeline, and the restore begins with a switchover.
    if (primary === n1) await follow(n1, switchover);
    await awaitStatus(n1, PROTECTED);

    console.log("restore");
    await follow(n1, STEPS.replaceData);
    await awaitStatus(n1, /hb accept-data-loss db-cluster/);
    await follow(n1, STEPS.acceptLoss);
    await sql("insert into written values (2)");
    assertStringIncludes(await follow(n2, STEPS.copyRestored), "The old data is in");
    await assertBothHave("1\n2\n");

    console.log("the primary loses its data");
    await follow(n1, 'hb stop db-cluster; rm -r "${PGDATA:?}"/*; hb start db-cluster --no-wait');
    await awaitStatus(n1, /db-address.*Started n2/);
    await follow(n1, baseBackup);
    await assertBothHave("1\n2\n");
  },
);
