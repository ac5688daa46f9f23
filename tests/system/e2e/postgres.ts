/**
 * Sets up PostgreSQL with synchronous replication on three hosts, managed by Debian's pgsql agent.
 */
import { type DemoLab, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { Writer } from "../databases/writer.ts";
import { POSTGRES_BIN_DIRECTORY } from "../postgresql/bin_directory.ts";
import { SERVICE_ADDRESS } from "./scenario.ts";

const AGENT = "/usr/lib/ocf/resource.d/heartbeat/pgsql";

/** The programs that the PostgreSQL tests need, with their packages. */
export const POSTGRES_REQUIRED_PROGRAMS = {
  [AGENT]: "resource-agents",
  [`${POSTGRES_BIN_DIRECTORY}/pg_ctl`]: "postgresql",
  runuser: "util-linux",
};

/** The home directory of the postgres user. Each node mounts its own tmpfs there. */
export const POSTGRES_HOME = "/var/lib/postgresql";
export const POSTGRES_DATA_DIRECTORY = `${POSTGRES_HOME}/data`;
export const POSTGRES_CLONE_NAME = "db-clone";

/**
 * Returns the cluster.toml for the PostgreSQL tests. The pgsql agent checks the standbys'
 * replication state when it monitors the promoted instance.
 */
export const postgresClusterToml = (lab: DemoLab): string => `
[cluster]
name = "lab"
keepalive = "200ms"
deadtime = "1s"
initdead = "3s"
keys = "${lab.directory}/keys"
no_quorum = "demote"
[fencing]
enabled = false
${lab.names.map((name) => `[[node]]\nname = "${name}"\n`).join("")}
[[link]]
kind = "ucast"
interface = "eth0"
addresses = { ${lab.names.map((name, at) => `${name} = "10.77.0.${at + 1}"`).join(", ")} }

[[clone]]
name = "${POSTGRES_CLONE_NAME}"
of = "db"
promotable = true
notify = true

[[resource]]
name = "db"
agent = "ocf:heartbeat:pgsql"
monitor = "off"
[resource.params]
pgctl = "${POSTGRES_BIN_DIRECTORY}/pg_ctl"
psql = "/usr/bin/psql"
pgdata = "${POSTGRES_DATA_DIRECTORY}"
tmpdir = "${POSTGRES_HOME}/agent"
socketdir = "${POSTGRES_HOME}/run"
logfile = "${POSTGRES_HOME}/postgresql.log"
rep_mode = "sync"
node_list = "${lab.names.join(" ")}"
master_ip = "${SERVICE_ADDRESS}"
primary_conninfo_opt = "connect_timeout=2 keepalives_idle=2 keepalives_interval=1"
stop_escalate = "5"
[[resource.operation]]
name = "monitor"
role = "promoted"
interval = "1s"
timeout = "120s"
[[resource.operation]]
name = "monitor"
role = "unpromoted"
interval = "2s"
timeout = "120s"
[[resource.operation]]
name = "start"
timeout = "120s"
[[resource.operation]]
name = "promote"
timeout = "120s"

[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "${SERVICE_ADDRESS}/24", interface = "eth0" }
monitor = "500ms"

[[colocation]]
resource = "vip"
with = "${POSTGRES_CLONE_NAME}:promoted"
[[order]]
first = "${POSTGRES_CLONE_NAME}:promote"
then = "vip:start"
symmetrical = false

[status]
listen = "off"
`;

/** Creates a database on the first node and copies it to the others. No server is left running. */
export async function createDatabases(lab: DemoLab): Promise<void> {
  for (const node of lab.nodes) {
    await node.shell(
      `mount -t tmpfs -o mode=755 tmpfs ${POSTGRES_HOME} && chown postgres: ${POSTGRES_HOME}`,
    );
  }
  const [first, ...others] = lab.nodes as [LabNode, ...LabNode[]];
  await asPostgres(
    first,
    `${POSTGRES_BIN_DIRECTORY}/initdb -D ${POSTGRES_DATA_DIRECTORY} -A trust -U postgres >/dev/null`,
  );
  await asPostgres(first, `cat >>${POSTGRES_DATA_DIRECTORY}/pg_hba.conf`, ACCESS);
  await asPostgres(first, `cat >>${POSTGRES_DATA_DIRECTORY}/postgresql.conf`, SETTINGS);
  await asPostgres(
    first,
    `mkdir ${POSTGRES_HOME}/run && ${POSTGRES_BIN_DIRECTORY}/pg_ctl -D ${POSTGRES_DATA_DIRECTORY} -l ${POSTGRES_HOME}/first.log -s -w start`,
  );
  await asPostgres(
    first,
    `psql -h ${POSTGRES_HOME}/run -qc 'create table written (number int primary key)'`,
  );
  for (const node of others) await takeBaseBackup(node, "10.77.0.1");
  await asPostgres(
    first,
    `${POSTGRES_BIN_DIRECTORY}/pg_ctl -D ${POSTGRES_DATA_DIRECTORY} -s -m fast -w stop`,
  );
}

const ACCESS = "host all all 10.77.0.0/24 trust\nhost replication all 10.77.0.0/24 trust\n";

/** `restart_after_crash` is off, because the cluster decides how to recover from a crash. */
const SETTINGS = `listen_addresses = '*'
unix_socket_directories = '${POSTGRES_HOME}/run'
wal_level = replica
max_wal_senders = 10
wal_keep_size = 64
wal_log_hints = on
hot_standby = on
restart_after_crash = off
wal_sender_timeout = 3s
wal_receiver_timeout = 3s
wal_receiver_status_interval = 1s
wal_retrieve_retry_interval = 500ms
max_connections = 20
shared_buffers = 16MB
fsync = off
`;

/** Copies the database of the server at `address` to the node. */
async function takeBaseBackup(node: LabNode, address: string): Promise<void> {
  await asPostgres(
    node,
    `mkdir -p ${POSTGRES_HOME}/run`,
  );
  await asPostgres(
    node,
    `${POSTGRES_BIN_DIRECTORY}/pg_basebackup -h ${address} -U postgres -D ${POSTGRES_DATA_DIRECTORY} -X stream`,
  );
}

async function asPostgres(node: LabNode, script: string, input = ""): Promise<void> {
  const feed = input === "" ? "" : ` <<'END'\n${input}END\n`;
  await node.shell(
    `cd /; runuser -u postgres -- sh -c "$(cat <<'SCRIPT'\n${script}\nSCRIPT\n)"${feed}`,
  );
}

/** Returns the promoted node as reported by `node`, or null if there is none. */
export async function promotedNodeSeenBy(node: LabNode): Promise<string | null> {
  const units = (await node.status())?.snapshot.units ?? [];
  const db = units.find(({ name }) => (name as string) === POSTGRES_CLONE_NAME)?.resources[0];
  return db?.on.find((here) => here.promoted && here.state === "started")?.node ?? null;
}

/**
 * Waits until the agent on the primary has found a synchronous standby, and returns that standby's
 * name.
 */
export async function awaitSyncStandby(node: LabNode, bound: number): Promise<string> {
  return await until("a standby replicates synchronously", bound, async () => {
    const { nodes = [], outdatedReplicas = [] } = (await node.status())?.snapshot ?? {};
    const first = nodes.find(({ attributes }) =>
      attributes.transient["db-status"] === "HS:sync" && attributes.transient["master-db"] === "100"
    );
    // hb verifies the agent's mark a moment later.
    return first && !outdatedReplicas.some(({ node }) => node === first.name) ? first.name : null;
  }, () => node.diagnostics());
}

/** Inserts consecutive numbers through the virtual IP, and records those that were committed. */
export class RowWriter extends Writer {
  protected override insert(number: number): readonly string[] {
    return psql(`insert into written values (${number})`);
  }

  protected override select(): readonly string[] {
    return psql("select number from written");
  }
}

function psql(statement: string): readonly string[] {
  const server = `host=${SERVICE_ADDRESS} user=postgres sslmode=disable`;
  return [`${POSTGRES_BIN_DIRECTORY}/psql`, server, "-qAtc", statement];
}
