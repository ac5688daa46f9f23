/** Runs the new version beside a peer that is too old. The kernel shows where the virtual IP is. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import type { LabCommandResult } from "../../../src/cli/demo/lab/command.ts";
import { sleepMillis } from "../../../src/cli/demo/lab/mod.ts";
import { eventuallyMatches } from "../../support/eventually.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { awaitServedBy, watchService } from "../e2e/continuity.ts";
import {
  awaitIdle,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  RELAXED,
  SERVICE_ADDRESS,
} from "../e2e/scenario.ts";
import { expectExit } from "../hosts/expect_exit.ts";
import { bareHostScenario, setUpWebCluster } from "../hosts/host_scenario.ts";
import { NEW } from "./options.ts";
import { buildRelease, TOO_OLD } from "./release.ts";
import { fileOf } from "./released_cluster.ts";

const OLD = await buildRelease(TOO_OLD);
const TIMERS = { deadtime: "6s", initdead: "12s" } as const;
/** A node that boots and ignores its peer would take the virtual IP within this time. */
const PAST_INITDEAD_MS = 18_000;
const REMEDY = /Upgrade (it|them) to 0\.10\.0 first/;

async function assertRefused(running: Promise<LabCommandResult>): Promise<void> {
  const { code, output } = await running;
  assertNotEquals(code, 0, output);
  assertMatch(output, REMEDY);
}

/** Leaves the new executable installed, and the old daemon running. */
async function assertReloadRefused(host: BootedHost): Promise<void> {
  const readDaemon = () =>
    host.shell("pid=$(systemctl show -P MainPID hb); echo $pid; stat -Lc %i /proc/$pid/exe");
  const before = await readDaemon();
  await host.copy(NEW, "/root/hb", 0o755);
  await assertRefused(host.run("/root/hb", "check"));
  await host.shell("/root/hb install && rm /root/hb && ! systemctl reload hb");
  await eventuallyMatches(() => host.journal(), REMEDY);
  assertEquals(await readDaemon(), before);
}

async function assertChangesRefused(host: BootedHost): Promise<void> {
  const file = await fileOf(host);
  await expectExit(host.hb("status", "--nagios"), 2, REMEDY);
  assertMatch(await host.shell("hb status --json; :"), /"incompatible_versions"/);
  await assertRefused(host.hb("check"));
  await assertRefused(host.hb("set", "cluster.deadtime", "7s"));
  await assertRefused(host.hb("ban", GROUP_NAME, "n2"));
  await assertRefused(host.hb("deploy", "web-service", "--yes"));
  await assertRefused(host.hb("restart", "web-service"));
  assertEquals(await fileOf(host), file);
}

bareHostScenario(`a ${TOO_OLD} peer stays a member, without a split brain`, async (lab) => {
  const [old, now] = lab.hosts as [BootedHost, BootedHost];
  const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, RELAXED), lab.monitorAddresses()];
  const awaitActive = async ({ name }: BootedHost): Promise<void> => {
    await awaitSoleActiveNode(addressMonitor, name, EVENTUAL_TIMEOUT_MS);
    await awaitServedBy(probe, name);
  };
  const boot = async (host: BootedHost): Promise<void> => {
    await host.powerOn();
    await awaitIdle(lab.hosts);
    await sleepMillis(PAST_INITDEAD_MS);
  };
  await setUpWebCluster(lab.hosts, TIMERS, OLD);
  await awaitActive(old);
  await awaitIdle(lab.hosts);

  console.log("a reload leaves the old daemons and their resources running");
  let assertUndisturbed = await watchService(old, { probe, addressMonitor });
  for (const host of lab.hosts) await assertReloadRefused(host);
  await old.copy(OLD, "/root/hb", 0o755);
  await old.shell("/root/hb install && rm /root/hb");

  console.log("the new version boots beside the active old one, and refuses changes");
  await now.powerOff();
  await boot(now);
  await assertChangesRefused(now);
  await assertUndisturbed();

  console.log("the new version takes over, and the old one boots beside it");
  await old.powerOff();
  await awaitActive(now);
  assertUndisturbed = await watchService(now, { probe, addressMonitor });
  await boot(old);
  await assertChangesRefused(now);
  await assertUndisturbed();

  console.log("standby and moves work");
  await now.shell(`hb standby ${now.name}`);
  await awaitActive(old);
  await now.shell(`hb online ${now.name} && hb move ${GROUP_NAME} ${now.name}`);
  await awaitActive(now);

  console.log("the old version takes over");
  await now.powerOff();
  await awaitActive(old);
  assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
});
