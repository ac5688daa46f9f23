/** Runs the example of docs/operate/patroni.md with Patroni and etcd. */
import { assertEquals } from "@std/assert";
import { labClusterToml, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { codeBlocks, readPage } from "../../contracts/docs/markdown.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";
import { POSTGRES_HOME, RowWriter } from "../e2e/postgres.ts";
import { POSTGRES_BIN_DIRECTORY } from "./bin_directory.ts";
import { scenario, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { withLabNamesAndAddresses } from "../hosts/readme_steps.ts";
import { eventually } from "../databases/pair.ts";

const [EXAMPLE] = codeBlocks(withLabNamesAndAddresses(readPage("docs/operate/patroni.md")), "toml");
const ETCD = "10.77.0.100:2379";
const CONFIG = `${POSTGRES_HOME}/patroni.yml`;

const patroniConfig = (number: number): string => `
scope: db
name: n${number}
etcd: { host: "${ETCD}" }
restapi: { listen: "0.0.0.0:8008", connect_address: "10.77.0.${number}:8008" }
bootstrap:
  dcs: { ttl: 20, loop_wait: 2, retry_timeout: 8, synchronous_mode: true }
watchdog: { mode: "off" }
postgresql:
  listen: 0.0.0.0:5432
  connect_address: 10.77.0.${number}:5432
  data_dir: ${POSTGRES_HOME}/data
  bin_dir: ${POSTGRES_BIN_DIRECTORY}
  use_pg_rewind: true
  parameters: { unix_socket_directories: ${POSTGRES_HOME} }
  pg_hba: [host all all all trust, host replication all all trust]
  authentication: { superuser: { username: postgres }, replication: { username: replication } }
`;

const startPatroni = (node: LabNode): Promise<string> =>
  node.shell(`cd /; runuser -u postgres -- patroni ${CONFIG} >>${node.logFile} 2>&1 &`);

const awaitRole = (node: LabNode, role: string): Promise<unknown> =>
  eventually(
    `${node.name} is ${role}`,
    () => node.shell(`curl -sf http://127.0.0.1:8008/${role}`).catch(() => false),
  );

async function awaitStatus(node: LabNode, pattern: RegExp): Promise<void> {
  let output = "";
  const matches = async () => pattern.test(output = (await node.hb("status", "--nagios")).output);
  await until(`the status matches ${pattern}`, 90_000, matches, () => output, 2000);
}

scenario("the virtual IP follows Patroni's leader, and a healthy cluster is OK", {
  needs: { patroni: "patroni python3-etcd", etcd: "etcd-server", psql: "postgresql", curl: "curl" },
  rootOnly: true,
}, async (lab) => {
  const { names: nodes, directory } = lab;
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const etcd =
    `etcd --enable-v2 --data-dir ${directory}/etcd --listen-client-urls http://${ETCD} ` +
    `--advertise-client-urls http://${ETCD} >/dev/null 2>&1 &`;
  const [program = "", ...args] = lab.client.enter(["sh", "-c", etcd]);
  await new Deno.Command(program, { args }).output();
  await lab.configure(
    `${
      labClusterToml({ nodes, directory, groups: [], deadtime: "5s", initdead: "10s" })
    }\n${EXAMPLE}`,
  );
  for (const [at, node] of lab.nodes.entries()) {
    await node.shell(`set -e; mount -t tmpfs none /dev/shm; mount -t tmpfs none ${POSTGRES_HOME}`);
    await Deno.writeTextFile(`${node.root}${CONFIG}`, patroniConfig(at + 1));
    await startPatroni(node);
    await awaitRole(node, at === 0 ? "primary" : "sync");
  }
  await n1.shell("psql -h 127.0.0.1 -U postgres -c 'create table written (number int)'");
  const addresses = monitorAddresses(lab);
  lab.nodes.forEach((node) => node.start());
  const writer = new RowWriter(lab, 200);
  async function assertServes(leader: LabNode): Promise<void> {
    const wanted = writer.committed.length + 5;
    await eventually("the client commits", () => writer.committed.length >= wanted);
    assertEquals(addresses.nodesWith(SERVICE_ADDRESS), [leader.name]);
    assertEquals(await writer.lost(), []);
  }
  try {
    await assertServes(n1);
    await awaitStatus(n1, /^CLUSTER OK/);
    await n1.shell(`patronictl -c ${CONFIG} switchover --candidate n2 --force`);
    await assertServes(n2);
    await awaitRole(n1, "sync");
    await awaitStatus(n1, /^CLUSTER OK/);
    await n2.crash();
    await assertServes(n1);
    await n2.powerOn();
    await awaitStatus(n1, /Health check failed: curl of patroni on n2/);
    await startPatroni(n2);
    await awaitStatus(n1, /^CLUSTER OK/);
    assertEquals(addresses.overlaps(SERVICE_ADDRESS), []);
  } finally {
    await writer.stop();
  }
});
