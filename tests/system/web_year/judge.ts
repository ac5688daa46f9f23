/**
 * Plays a step on a healthy cluster, and checks the three parts of "OK means that a failover will
 * work":
 * 1. If the status is OK after hb's time to notice a mistake, clients get the same sites and
 *    certificate after a restart of the service and after a power loss.
 * 2. If the status is not OK, its remedy leads to OK.
 * 3. Routine work ends in OK without a remedy, sends no alert and logs no error.
 */
import { labNow, until } from "../../../src/cli/demo/lab/until.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME } from "../e2e/scenario.ts";
import { addressOf } from "../services/pair.ts";
import { awaitOk, followRemedies, readStatus } from "./administrator.ts";
import type { Cluster } from "./cluster.ts";
import type { Mistake, Routine, Step } from "./step.ts";

/** Added to hb's documented times, for the reports between the nodes and for a busy machine. */
const GRACE_SECONDS = 15;
const SCAN_SECONDS = 10;

const LOST_REDUNDANCY = /condition began warning failover_impossible/;

/** Routine work has sent an alert or logged an error. The cluster is fit for the next step. */
export class FalseAlarm extends Error {}

/** Checks the virtual IP, and each running copy that could receive it. */
export async function checkSites(cluster: Cluster): Promise<void> {
  await cluster.awaitSites("while the status is OK");
  if (cluster.shape.mode === "single") return;
  // With three nodes, one can be in standby while a failover works.
  const views = (await cluster.nodes[0]!.status())?.snapshot.nodes ?? [];
  for (const node of cluster.nodes) {
    if (views.some(({ name, standby }) => standby && name === node.name)) continue;
    await cluster.awaitSitesOn(addressOf(node), `on ${node.name} while the status is OK`);
  }
}

export async function judgeRoutine(
  step: Routine,
  cluster: Cluster,
  node: BootedHost,
): Promise<void> {
  const journal = `journalctl --quiet --since=@${Date.now() / 1000}`;
  await step.play(cluster, node);
  await awaitOk(cluster);
  await checkSites(cluster);
  const logs = await Promise.all(
    cluster.nodes.map((one) => one.shell(`${journal} -t hb -p err; ${journal} -t pager`)),
  );
  // The end of a condition belongs to an earlier step, or its beginning is listed too.
  const alarms = logs.join("").split("\n")
    .filter((line) => / (hb|pager)\[/.test(line) && !line.includes("condition ended"))
    .filter((line) => !(step.removesNode && LOST_REDUNDANCY.test(line)));
  if (alarms.length > 0) throw new FalseAlarm(`False alarm:\n${alarms.join("\n")}`);
}

export async function judgeFault(step: Step, cluster: Cluster, node: BootedHost): Promise<void> {
  await step.play(cluster, node);
  await cluster.awaitSites("after the fault, without an administrator");
  await followRemedies(cluster, node);
  await checkSites(cluster);
}

export async function judgeMistake(
  step: Mistake,
  cluster: Cluster,
  node: BootedHost,
): Promise<void> {
  let isUndone = false;
  const recover = (remedyDue?: number): Promise<void> =>
    followRemedies(cluster, step.hasCorrectFiles ? node : cluster.peerOf(node), async (text) => {
      if (isUndone || !step.cause?.test(text)) return false;
      await step.undo?.(cluster, node);
      isUndone = true;
      return true;
    }, remedyDue);

  await step.play(cluster, node);
  // A failed check can warn minutes before the comparison names its cause.
  const remedyDue = labNow() + step.noticedIn * 1000;
  const isNoticed = await awaitWarning(cluster, step.noticedIn);
  if (isNoticed) {
    if (step.disqualifies) await checkNotReady(cluster, node);
    await recover(remedyDue);
  }

  // Each trial can hide a mistake from the later ones: a restart loads files, and a boot frees ports.
  await checkSites(cluster);
  for (const one of cluster.nodes) await one.run("systemctl", "try-restart", cluster.unit);
  await cluster.awaitSites("after a restart of the service, although the status was OK");
  await recover();
  await cluster.losePower(await cluster.active());

  // The boot can reveal a mistake that hb could not see before.
  if (!isNoticed && await awaitWarning(cluster, SCAN_SECONDS)) await recover();
  // With a third node, the warning can end while the cause remains.
  if (!isUndone && (!isNoticed || step.cause)) await step.undo?.(cluster, node);
  await recover();
  await checkSites(cluster);
}

/** Returns false if the status is OK for all of hb's time. */
async function awaitWarning(cluster: Cluster, seconds: number): Promise<boolean> {
  const deadline = labNow() + (seconds + GRACE_SECONDS) * 1000;
  while (labNow() < deadline) {
    const { isOk, text } = await readStatus(cluster);
    // An overloaded host raises this warning without a mistake.
    if (isOk || text.split("\n").every((line) => line.startsWith("Test not finished"))) continue;
    console.log(text.replace(/^/gm, "  "));
    return true;
  }
  console.log("  The status stays OK.");
  return false;
}

/** No view may call a standby ready that cannot serve, and a failover must prefer a third node. */
async function checkNotReady(cluster: Cluster, node: BootedHost): Promise<void> {
  const active = await cluster.active();
  if (active === node) return;
  let claims: readonly string[] = [];
  await until(
    `no view calls ${node.name} ready`,
    EVENTUAL_TIMEOUT_MS,
    async () => (claims = await readinessClaims(active, node)).length === 0,
    () => `It is ready in: ${claims.join(", ")}`,
    1000,
  );
  if (cluster.shape.nodes === 3) await cluster.losePower(active);
}

async function readinessClaims(active: BootedHost, node: BootedHost): Promise<readonly string[]> {
  const predictions = (await active.status())?.failover?.units ?? [];
  const metrics = (await active.get("/metrics"))?.body ?? "";
  const views = {
    "the status": predictions.some(({ to, state }) => to === node.name && state === "ready"),
    "hb_node_ready": new RegExp(`^hb_node_ready\\{.*"${node.name}".*\\} 1$`, "m").test(metrics),
    "/standby": (await node.get(`/standby/${GROUP_NAME}`))?.status === 200,
  };
  return Object.entries(views).filter(([, isReady]) => isReady).map(([name]) => name);
}
