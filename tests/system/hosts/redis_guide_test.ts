/**
 * Runs the commands of docs/operate/redis.md with config/redis.toml on test hosts while a client
 * writes. It changes only the names, addresses and fence agent.
 */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { readExample } from "../../support/lab/examples.ts";
import { Writer } from "../databases/writer.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { unpack } from "../services/packages.ts";
import { assertServes, awaitStatus, confirmed, prepareHosts, WITHIN } from "./database_guide.ts";
import { stepReader, withFenceCommand } from "./guide_page.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { withLabNamesAndAddresses } from "./readme_steps.ts";

const step = stepReader("docs/operate/redis.md");

const STEPS = {
  appendOnly: step("Set-up"),
  configure: step("Set-up", 1),
  setUp: step("Set-up", 2),
  switchover: step("Planned switchover"),
  backUp: step("Restore from a backup"),
  stop: step("Restore from a backup", 1),
  replaceData: step("Restore from a backup", 2),
  acceptLoss: step("Restore from a backup", 3),
  resynchronize: step("Restore from a backup", 4),
} as const;

const CONFIG = withLabNamesAndAddresses(readExample("redis.toml"))
  .replaceAll("192.168.2.", "10.77.1.");

/** The effect of the package's installation script. */
const INSTALL = "chown -R redis: /etc/redis; systemctl enable --now redis-server";

const CLIENT = ["env", "REDISCLI_AUTH=PASSWORD", "redis-cli", "-e"];

class SetWriter extends Writer {
  protected override insert(number: number): readonly string[] {
    return [...CLIENT, "-h", SERVICE_ADDRESS, "sadd", "written", String(number)];
  }

  protected override select(): readonly string[] {
    return [...CLIENT, "-h", SERVICE_ADDRESS, "smembers", "written"];
  }
}

const follow = (host: BootedHost, step: string): Promise<string> =>
  host.shell(`set -e; cd /root\n${step}`);

const redis = async (host: BootedHost, command: string): Promise<string> =>
  (await host.shell(`${CLIENT.join(" ")} ${command}`)).trim();

async function awaitReady(primary: BootedHost): Promise<void> {
  const isReady = async (): Promise<boolean> =>
    (await primary.hb("status", "--nagios")).code === 0 &&
    (await redis(primary, "info replication")).includes("state=online");
  await until("the status has no warning", WITHIN, isReady, undefined, 2000);
}

bareHostScenario(
  "the Redis guide adopts, moves, fails over and restores a database",
  async (lab) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    await unpack(lab, ["redis-server"]);
    const fenceCommand = await prepareHosts(lab);
    await Promise.all(lab.hosts.map((host) => follow(host, INSTALL)));
    // Without a comparison of the data, the first node would be promoted.
    await n2.shell("redis-cli -e set existing data");
    await Promise.all(lab.hosts.map((host) => follow(host, STEPS.appendOnly + STEPS.configure)));
    await n1.write("/root/redis.toml", withFenceCommand(CONFIG, fenceCommand), 0o600);
    console.log(await follow(n1, confirmed(STEPS.setUp)));

    const writer = new SetWriter(lab, 200);
    try {
      await assertServes(n2, writer);
      await awaitReady(n2);
      assertEquals(await redis(n1, "get existing"), "data");

      console.log("planned switchover");
      await follow(n1, STEPS.switchover);
      await assertServes(n1, writer);
      await awaitReady(n1);

      console.log("the primary reboots");
      await n1.run("systemctl", "reboot");
      await awaitStatus(n2, /redis-address.*Started n2/);
      await assertServes(n2, writer);
      await awaitReady(n2);

      console.log("the primary loses power");
      await n2.powerOff();
      // Replication is asynchronous, so the last write may be lost.
      writer.committed.pop();
      await assertServes(n1, writer);
      await awaitReady(n1);
    } finally {
      await writer.stop();
    }

    console.log("restore");
    await follow(n1, STEPS.backUp);
    await redis(n1, "set existing overwritten");
    await follow(n1, STEPS.stop + STEPS.replaceData);
    await awaitStatus(n1, /hb accept-data-loss redis-cluster/);
    await follow(n1, STEPS.acceptLoss);
    assertEquals(await writer.lost(), []);
    await follow(n1, STEPS.resynchronize);
    await awaitReady(n1);
    for (const host of lab.hosts) assertEquals(await redis(host, "get existing"), "data");
    await n1.shell("grep -r overwritten /var/lib/redis/before-restore-*");
    await n2.shell("grep -r overwritten /var/lib/redis/hb-kept-*");

    console.log("the primary loses its data");
    await follow(n1, "hb stop redis-cluster; rm -r /var/lib/redis/*; hb start redis-cluster");
    await awaitReady(n2);
    assertEquals(await writer.lost(), []);
    assertEquals(await redis(n1, "get existing"), "data");
  },
  2,
  2,
);
