/**
 * Tests PostgreSQL resource agents on three nodes.
 *
 * The package of the PAF agent (PostgreSQL Automatic Failover) depends on Pacemaker's daemons, so
 * the test unpacks it without installing it.
 */
import { assertEquals, assertNotMatch } from "@std/assert";
import { type DemoLab, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitSyncStandby,
  createDatabases,
  POSTGRES_DATA_DIRECTORY,
  POSTGRES_HOME,
  POSTGRES_REQUIRED_PROGRAMS,
  postgresClusterToml,
  promotedNodeSeenBy,
  RowWriter,
} from "./postgres.ts";
import { POSTGRES_BIN_DIRECTORY } from "../postgresql/bin_directory.ts";
import { scenario, type ScenarioOptions, SERVICE_ADDRESS } from "./scenario.ts";

const NEEDS: ScenarioOptions = { nodes: 3, needs: POSTGRES_REQUIRED_PROGRAMS, rootOnly: true };
const TIMEOUT = 240_000;

scenario("PAF promotes PostgreSQL and fails over without losing a row", NEEDS, async (lab) => {
  const script =
    "apt-get download resource-agents-paf && dpkg -x resource-agents-paf*.deb paf && " +
    "cp -a /usr/lib/ocf paf/usr/lib";
  const unpacked = await new Deno.Command("sh", { args: ["-c", script], cwd: lab.directory })
    .output();
  assertEquals(unpacked.code, 0, new TextDecoder().decode(unpacked.stderr));
  await createDatabases(lab);
  for (const node of lab.nodes) {
    await node.shell(
      `set -e; mount --bind ${lab.directory}/paf/usr/lib/ocf /usr/lib/ocf; cd ${POSTGRES_DATA_DIRECTORY}
      echo "primary_conninfo = 'host=${SERVICE_ADDRESS} application_name=${node.name} connect_timeout=2'
        synchronous_standby_names = '*'" >>postgresql.conf
      sed -i '1i host replication all ${SERVICE_ADDRESS}/32 reject' pg_hba.conf`,
    );
  }
  // Start and stop each standby once. The PAF agent (PostgreSQL Automatic Failover) requires that
  // standbys were shut down cleanly.
  for (const node of lab.nodes.slice(1)) {
    const control =
      `runuser -u postgres -- ${POSTGRES_BIN_DIRECTORY}/pg_ctl -D ${POSTGRES_DATA_DIRECTORY} -l ${POSTGRES_HOME}/first.log -w`;
    await node.shell(`cd ${POSTGRES_DATA_DIRECTORY} && runuser -u postgres touch standby.signal &&
      ${control} start && ${control} stop`);
  }
  const params =
    `bindir = "${POSTGRES_BIN_DIRECTORY}"\npgdata = "${POSTGRES_DATA_DIRECTORY}"\npghost = "${POSTGRES_HOME}/run"\n`;
  const file = postgresClusterToml(lab).replace(":pgsql", ":pgsqlms").replace(
    /^pgctl[^[]*/m,
    params,
  );
  await failOver(
    lab,
    file,
    (primary) =>
      until("both standbys have a promotion score", TIMEOUT, async () => {
        const nodes = (await primary.status())?.snapshot.nodes;
        return nodes?.every(({ attributes }) => Number(attributes.permanent["master-db"]) > 1) ??
          false;
      }),
  );
});

scenario("pgsql fails over between nodes with upper-case names", NEEDS, async (lab) => {
  await createDatabases(lab);
  for (const node of lab.nodes) await node.shell(`hostname ${node.name.toUpperCase()}`);
  const file = postgresClusterToml(lab).replace(/\bn(\d)\b/g, "N$1");
  await failOver(lab, file, (primary) => awaitSyncStandby(primary, TIMEOUT));
});

async function failOver(
  lab: DemoLab,
  file: string,
  awaitReplication: (primary: LabNode) => Promise<unknown>,
): Promise<void> {
  await lab.configure(file.replace(/^(deadtime|initdead) = .*/gm, '$1 = "10s"'));
  lab.nodes.forEach((node) => node.start());
  const primary = await until("a node is promoted", TIMEOUT, async () => {
    const name = (await promotedNodeSeenBy(lab.node(1)))?.toLowerCase();
    return lab.nodes.find((node) => node.name === name) ?? null;
  });
  await awaitReplication(primary);
  const writer = new RowWriter(lab);
  try {
    await until("the client commits rows", TIMEOUT, () => writer.committed.length > 10);
    await primary.crash();
    const before = writer.committed.length;
    await until("the client commits again", TIMEOUT, () => writer.committed.length > before + 5);
  } finally {
    await writer.stop();
  }
  assertEquals(await writer.lost(), []);
  for (const { logFile } of lab.nodes) {
    assertNotMatch(await Deno.readTextFile(logFile), /Agent call refused/);
  }
}
