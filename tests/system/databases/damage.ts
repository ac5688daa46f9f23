/**
 * Events in which one of two nodes, the victim, boots without its data. The other node is intact.
 * Their names have the form `DAMAGE-ROLE[-with-state]-in-OUTAGE`.
 *
 * - hb serves every acknowledged write that the intact node has, and destroys none on a volume.
 * - If the intact node is current and the victim's copy is older or empty, the writes resume
 *   without an operator. Otherwise hb may wait, with a status that is not OK.
 * - No node is fenced for its files.
 */
import { assert } from "@std/assert";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { Disk } from "./disks.ts";
import { losePower, loseSite, restoreSite } from "./events.ts";
import { repairUntil } from "./operator.ts";
import { eventually, hb, type Pair, type Service, within } from "./pair.ts";
import { rowsInFiles } from "./redis_pair.ts";
import { lostRows, type Rows, rowsOn, type Trial, violation } from "./verdicts.ts";

const DAMAGES = {
  restored: (disk: Disk) => disk.restore(),
  /** The backup is from before a switchover, when the node had the other role. */
  reverted: (disk: Disk) => disk.restore(),
  erased: (disk: Disk) => disk.erase(),
  reinitialized: (disk: Disk) => disk.reinitialize(),
  unmounted: (disk: Disk) => disk.unmount(),
} as const;

const ROLES = ["primary", "standby"] as const;

/** In a reset, the intact node keeps running. */
const OUTAGES = ["blackout", "shutdown", "reset"] as const;

interface Plan {
  readonly damage: keyof typeof DAMAGES;
  /** The victim's role when the outage begins. */
  readonly role: typeof ROLES[number];
  readonly withState: boolean;
  readonly outage: typeof OUTAGES[number];
}

interface Scene extends Plan {
  readonly pair: Pair;
  readonly victim: LabNode;
  readonly intact: LabNode;
  readonly disk: Disk;
}

/** The time that hb gets for a wrong promotion. The pgsql agent's election takes about 30 s. */
const ELECTION_TIME: Readonly<Record<Service, number>> = { pgsql: 50_000, redis: 15_000 };

/** The time after which hb counts as waiting for an operator. It outlasts `wal_sender_timeout`. */
const RECOVERY_TIME: Readonly<Record<Service, number>> = { pgsql: 200_000, redis: 100_000 };

/** In a site shutdown, the primary commits after its standby has stopped. */
const isIntactCurrent = ({ role, outage }: Plan): boolean =>
  role === "standby" || outage !== "shutdown";

/** Stands in for Redis's periodic dump, which is due only after minutes. */
async function save(node: LabNode, pair: Pair): Promise<void> {
  if (pair.service === "redis") await node.shell("redis-cli -e save");
}

/** Leaves the victim in its role, and writes on both disks that its backup lacks. */
async function prepare(plan: Plan, primary: LabNode, standby: LabNode, pair: Pair): Promise<Scene> {
  const switchesOver = plan.damage === "reverted";
  const beginsAsPrimary = (plan.role === "primary") !== switchesOver;
  const [victim, intact] = beginsAsPrimary ? [primary, standby] : [standby, primary];
  const disk = new Disk(victim, pair, plan.withState);
  if (plan.damage === "restored" || switchesOver) {
    await save(victim, pair);
    await disk.backUp();
    if (switchesOver) await hb(primary, "move", "db-cluster");
    const [next] = await pair.ready();
    assert((next === victim) === (plan.role === "primary"), "the backup caused a failover");
  }
  for (const node of [victim, intact]) await save(node, pair);
  return { ...plan, pair, victim, intact, disk };
}

/** Follows the manual. Returns the acknowledged writes that the standby may lack. */
async function shutDownSite(primary: LabNode, standby: LabNode, pair: Pair): Promise<Rows> {
  const copied = new Set(await pair.storedOn(standby));
  await hb(primary, "standby", standby.name);
  await pair.serving();
  await hb(primary, "standby", primary.name, "--force");
  for (const node of pair.nodes) await node.stop();
  await loseSite(pair, primary, 0);
  return new Set(pair.writer.committed).difference(copied);
}

/** Plays the outage, and returns the acknowledged writes that the intact node may lack. */
async function powerOff({ outage, role, victim, intact, pair }: Scene): Promise<Rows> {
  if (outage === "shutdown") {
    if (role === "primary") return await shutDownSite(victim, intact, pair);
    await shutDownSite(intact, victim, pair);
    return new Set();
  }
  await (outage === "blackout" ? loseSite(pair, victim, 0) : losePower(victim, pair));
  if (pair.service === "pgsql") return new Set();
  // A write's acknowledgement may still be on its way.
  return await pair.writer.whilePaused(async () => {
    const rows = await (intact.isOff ? rowsInFiles(intact) : pair.storedOn(intact));
    return new Set(pair.writer.committed).difference(new Set(rows));
  });
}

const awaitMembers = ({ nodes }: Pair): Promise<boolean> =>
  eventually("all nodes have joined", async () => {
    const statuses = await Promise.all(nodes.map((node) => node.status()));
    return statuses.every((status) =>
      status?.snapshot.phase === "joined" && status.snapshot.coordinator !== null &&
      // A fence call that began while the node was off cannot be withdrawn.
      status.snapshot.fencing.pending.length === 0 &&
      status.snapshot.nodes.every(({ standing }) => standing === "online" || standing === "standby")
    );
  });

/** A program that runs on the bare mount point needs a reboot to see the volume. */
async function remount({ victim, pair, disk, withState }: Scene): Promise<void> {
  const reboots = withState || pair.service === "redis";
  pair.repairs.push(`${victim.name}# ${reboots ? "mount and reboot" : "mount"}`);
  if (!reboots) return await disk.mount();
  if (!victim.isOff) await victim.stop();
  await losePower(victim, pair);
  await disk.mount();
  restoreSite(pair, 0);
  await awaitMembers(pair);
}

/** Gives hb the time to try the victim's instance without the volume. It need not try. */
const awaitAttempt = ({ victim }: Scene): Promise<boolean> =>
  within(20_000, async () => {
    const clone = (await victim.status())?.snapshot.units
      .find(({ name }) => name as string === "db-cluster");
    const here = clone?.resources[0]?.on.find(({ node }) => node as string === victim.name);
    return here?.busy === null && (here.state === "started" || Boolean(here.lastFailure));
  });

/** Waits for new commits. Returns true if the operator had to act. */
async function* resume(scene: Scene): AsyncGenerator<string, boolean> {
  const { pair, damage, victim, intact } = scene;
  const mayWait = !isIntactCurrent(scene) ||
    (damage === "reinitialized" && scene.outage !== "reset");
  const before = pair.writer.committed.length;
  const patience = (mayWait ? ELECTION_TIME : RECOVERY_TIME)[pair.service];
  if (await within(patience, () => pair.writer.committed.length > before)) return false;
  const { code, output } = await intact.hb("status", "--nagios");
  if (pair.writer.committed.length > before) return false;
  if (code === 0) yield "no writes, but the status is OK";
  if (!mayWait) yield `${intact.name} is current, but no writes resumed: ${output.trim()}`;
  if (damage === "unmounted") await remount(scene);
  const best = damage === "unmounted" && !isIntactCurrent(scene) ? victim : intact;
  await repairUntil(pair.serving(), pair, best, "accept-data-loss");
  return true;
}

/** @param missed The acknowledged writes that the intact node may lack. */
async function* recover(scene: Scene, missed: Rows, onVolume: Rows): AsyncGenerator<string> {
  const { pair, damage } = scene;
  // A failover to a current Redis replica loses its lag, which must then remain in a file.
  const mayLack = isIntactCurrent(scene) ? missed : missed.difference(onVolume);
  const wasRepaired = yield* resume(scene);
  await pair.serving();
  const lost = await lostRows(pair);
  yield* violation("served without writes that an intact copy had", lost.difference(mayLack));
  if (damage === "unmounted" && !wasRepaired) {
    await awaitAttempt(scene);
    await remount(scene);
  }
  const [primary] = await pair.serving();
  await repairUntil(pair.ready(), pair, primary, "rejoin");
  const absent = await lostRows(pair);
  yield* violation("writes lost in the rejoin", absent.difference(lost));
  const owed = absent.difference(missed.difference(onVolume));
  if (owed.size === 0) return;
  const kept = await rowsOn(pair.dataNodes, (node) => pair.keptOn(node));
  yield* violation("writes of an intact copy destroyed", owed.difference(kept));
}

async function rowsOnVolume({ damage, pair, victim }: Scene): Promise<Rows> {
  if (damage !== "unmounted") return new Set();
  return new Set(await (pair.service === "redis" ? rowsInFiles(victim) : pair.savedOn(victim)));
}

async function* play(scene: Scene): AsyncGenerator<string> {
  const { pair, outage, victim, intact } = scene;
  const missed = await powerOff(scene);
  const onVolume = await rowsOnVolume(scene);
  await DAMAGES[scene.damage](scene.disk);
  const callsAtBoot = pair.power.calls.length;
  restoreSite(pair, 0);
  await awaitMembers(pair);
  // The reset itself justifies fencing until the victim has joined.
  const justified = outage === "reset" ? pair.power.calls.length : callsAtBoot;
  try {
    if (outage === "shutdown") {
      for (const { name } of [victim, intact]) await hb(intact, "online", name, "--no-wait");
    }
    yield* recover(scene, missed, onVolume);
  } finally {
    const fenced = pair.power.calls.slice(justified)
      .filter(({ action }) => action === "reboot" || action === "off").map(({ node }) => node);
    if (fenced.length > 0) yield `needless fencing of ${fenced.join(", ")}`;
  }
}

const PLANS: readonly Plan[] = (Object.keys(DAMAGES) as Plan["damage"][]).flatMap((damage) =>
  ROLES.flatMap((role) =>
    OUTAGES.flatMap((outage) =>
      [false, true].map((withState) => ({ damage, role, outage, withState }))
    )
  )
);

const nameOf = ({ damage, role, withState, outage }: Plan): string =>
  `${damage}-${role}${withState ? "-with-state" : ""}-in-${outage}`;

const trialOf = (plan: Plan): Trial => ({
  only: plan.damage === "reinitialized" ? "pgsql" : undefined,
  async *play(primary, standby, pair) {
    assert(pair.dataNodes.length === 2, `${nameOf(plan)} needs the layout two or witness`);
    yield* play(await prepare(plan, primary, standby, pair));
  },
});

export const DAMAGE_TRIALS: Readonly<Record<string, Trial>> = Object.fromEntries(
  PLANS.map((plan) => [nameOf(plan), trialOf(plan)]),
);
