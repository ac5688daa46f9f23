/** Tests the example configuration postgresql.toml, with streaming replication on three nodes. */
import { assert } from "@std/assert";
import { withLongerTimeouts } from "./lab/longer_timeouts.ts";
import { PG_HBA_CLIENT_LINE, PostgresqlClient } from "./lab/postgresql_client.ts";
import { installHb, readExampleConfig, scenario, startHb, VIP } from "./lab/scenario.ts";

const PGDATA = "/var/lib/postgresql/15/main";

/** Under emulation, Debian's Perl wrapper adds seconds to each of the agent's queries. */
const PLAIN_PSQL = "ln -sf /usr/lib/postgresql/15/bin/psql /usr/bin/psql";

const CONFIGURE = `cd /etc/postgresql/15/main
cat >>postgresql.conf <<END
listen_addresses = '*'
password_encryption = scram-sha-256
wal_keep_size = 1GB
wal_log_hints = on
restart_after_crash = off
END
cat >>pg_hba.conf <<END
host replication,postgres replication 192.168.1.0/24 scram-sha-256
${PG_HBA_CLIENT_LINE}
END
echo '*:*:*:replication:secret' | install -o postgres -m 600 /dev/stdin ~postgres/.pgpass`;

const CREATE_USER = `create user replication replication password 'secret';
grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean),
  pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) to replication;
grant pg_checkpoint to replication;`;

const COPY = `cd /; mv ${PGDATA} $(mktemp -d)
runuser -u postgres -- pg_basebackup -h node1 -U replication -c fast -D ${PGDATA}`;

scenario("with postgresql.toml, no acknowledged commit is lost if the primary loses power", {
  guests: ["node1", "node2", "node3"],
}, async (lab) => {
  const primary = lab.guest(1);
  await Promise.all(lab.guests.map((guest) => guest.sh(`${PLAIN_PSQL}\n${CONFIGURE}`)));
  await primary.sh("systemctl start postgresql@15-main");
  await primary.sh("cd /; runuser -u postgres -- psql -v ON_ERROR_STOP=1", CREATE_USER);
  await Promise.all(lab.guests.slice(1).map((guest) => guest.sh(COPY)));
  await primary.sh("systemctl stop postgresql@15-main");
  await installHb(lab.guests, withLongerTimeouts(await readExampleConfig("postgresql")));
  await startHb(lab.guests);
  await primary.until("journalctl -u hb | grep -q 'Result of start of postgresql: ok'");

  const client = new PostgresqlClient(lab, VIP);
  const awaitStandby = async (mode: "sync" | "async") => {
    const [name] = await client.awaitRows(`select application_name from pg_stat_replication
      where state = 'streaming' and sync_state = '${mode}'`);
    const standby = lab.guests.find((guest) => guest.name === name);
    assert(standby !== undefined);
    return standby;
  };
  await client.startWriting();
  assert(await primary.hasAddress(VIP));
  const [synchronous, lagging] = [await awaitStandby("sync"), await awaitStandby("async")];
  await synchronous.until("curl -s localhost:7694/api/v1/status | grep -q HS:sync");
  await primary.until("curl -s localhost:7694/api/v1/status | grep -q verifiedReplicas");

  // Make the asynchronous standby miss some commits, so that promoting it would lose them.
  await lagging.sh(`nft add table lag
    nft 'add chain lag incoming { type filter hook input priority 0; }'
    nft add rule lag incoming ip saddr ${VIP} drop`);
  await client.awaitCommits();
  // Sync the pgsql agent's lock file so that it survives the power failure. The agent does not sync
  // it, and created it only seconds ago.
  await primary.sh("sync /var/lib/pgsql/tmp/PGSQL.lock");
  await primary.powerOff();
  await lagging.sh("nft delete table lag");
  await client.awaitCommits();
  assert(await synchronous.hasAddress(VIP));
  await client.assertNothingLost();
  assert(await awaitStandby("sync") === lagging);

  await primary.powerOn();
  await primary.until("journalctl -b -u hb | grep -q 'Automatic rejoin started'");
  assert(await awaitStandby("async") === primary);
  await client.assertNothingLost();
});
