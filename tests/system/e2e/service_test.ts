/** Kills nginx while the daemon monitors it. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitAllReportActive,
  eventKindsOf,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  LONG_TIMERS,
  scenarioServedByN1,
  SERVICE_ADDRESS,
  type ServingCluster,
} from "./scenario.ts";

const FAILURE_TIMEOUT = 5000;
const NGINX = { nginx: "nginx-light" };
const MONITOR_SETTING = 'monitor = "500ms"';

scenarioServedByN1("a killed nginx is restarted on the same node", {
  needs: NGINX,
  cluster: { ...LONG_TIMERS, defaults: MONITOR_SETTING },
}, async (stage) => {
  const { lab, n1, probe, addressMonitor } = stage;
  const killedPids = n1.processes("nginx");
  const died = kill(stage);
  let restarted = null as number | null;
  await until(
    "a new nginx responds on n1",
    EVENTUAL_TIMEOUT_MS,
    () => {
      if (n1.processes("nginx").some((pid) => !killedPids.includes(pid))) restarted ??= labNow();
      return restarted !== null && probe.firstFrom("n1", restarted) !== null;
    },
    () => n1.diagnostics(),
  );
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  assertEquals(probe.firstFrom("n2", died), null, "the virtual IP moved");
  assertEquals(await failures(stage, "n1"), 1);
  assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
});

scenarioServedByN1("with migration_threshold = 1, nginx moves after its first failure", {
  measuresGaps: true,
  needs: NGINX,
  cluster: { ...LONG_TIMERS, defaults: `${MONITOR_SETTING}\nmigration_threshold = 1` },
}, async (stage) => {
  const { lab, n2, probe, addressMonitor } = stage;
  const died = kill(stage);
  await until(
    "n2 answers",
    EVENTUAL_TIMEOUT_MS,
    () => probe.firstFrom("n2", died) !== null,
    () => n2.diagnostics(),
  );
  console.log(`nginx death, moved: the client waited ${Math.round(probe.longestGap(died))} ms`);
  await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
  assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);

  const cleaned = await n2.hb("cleanup");
  assertEquals(cleaned.code, 0, cleaned.output);
  assertEquals(await failures(stage, "n1"), 0);
  await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
});

scenarioServedByN1("nginx can return to a node after its fail count expires with failure_timeout", {
  needs: NGINX,
  cluster: {
    ...LONG_TIMERS,
    autoFailback: true,
    defaults:
      `${MONITOR_SETTING}\nmigration_threshold = 1\nfailure_timeout = "${FAILURE_TIMEOUT}ms"`,
  },
}, async (stage) => {
  const { lab, n1, probe, addressMonitor } = stage;
  const died = kill(stage);
  // The service is on n2 only briefly, so a poll could miss it. The client has a record.
  await until("n1 serves again", FAILURE_TIMEOUT + EVENTUAL_TIMEOUT_MS, () => {
    const moved = probe.firstFrom("n2", died);
    return moved !== null && probe.firstFrom("n1", moved) !== null;
  });
  assertLess(FAILURE_TIMEOUT - 500, labNow() - died, "it came back too early");
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  assert((await eventKindsOf(n1)).includes("failuresForgotten"));
  assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
});

scenarioServedByN1("nginx moves if it cannot restart, and the status shows the failure", {
  needs: NGINX,
  cluster: { ...LONG_TIMERS, defaults: MONITOR_SETTING },
}, async (stage) => {
  const { lab, n1, n2 } = stage;
  await n1.shell(`echo 'not a directive' > ${n1.directory}/nginx.conf`);
  kill(stage);
  await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
  const status = await n2.hb("status", "-1");
  assert(/n1/.test(status.output) && /nginx|service/.test(status.output), status.output);
  const ready = await n1.get(`/standby/${GROUP_NAME}`);
  assertEquals(ready?.status, 503, `n1 cannot take over, but reports ${ready?.body}`);
});

/** Kills all nginx processes on n1 with SIGKILL, and returns the time. */
function kill({ n1 }: ServingCluster): number {
  const at = labNow();
  assert(n1.killAll("nginx") > 1, "there was no nginx to kill");
  return at;
}

async function failures({ n2 }: ServingCluster, node: string): Promise<number | undefined> {
  const unit = (await n2.status())?.snapshot.units.find(({ name }) => name === GROUP_NAME);
  const service = unit?.resources.find(({ id }) => id === `${GROUP_NAME}-service`);
  return service?.on.find((place) => place.node === node)?.failcount;
}
