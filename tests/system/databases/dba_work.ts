/**
 * A DBA's ordinary work, with names of the form `WORK-on-SCOPE`.
 *
 * - hb stops no server that would have kept serving without it.
 * - The status is not OK while a promotion would fail.
 * - A switchover works, or is refused before the primary stops.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { STEPS } from "../postgresql/guide_steps.ts";
import { follow } from "../postgresql/pair.ts";
import { eventually, hb, type Pair, type Service, warningsOn, within } from "./pair.ts";
import { lostRows, type Trial, violation } from "./verdicts.ts";

type Scope = "primary" | "standby" | "both";

interface Work {
  readonly only: Service;
  readonly scopes: readonly Scope[];
  /** The scripts for each node in the scope. */
  readonly begin: string;
  readonly undo: string;
  /** `hb restart` follows the work, and its undoing. */
  readonly restarts?: true;
  /** The agent fails on the nodes in the scope. */
  readonly stopsAgent?: true;
}

const ALL = ["primary", "standby", "both"] as const;
/** Two monitors of each role. */
const NOTICE = 15_000;
/** The longest stall of a switchover, with room for a slow machine. The agent's waits exceed it. */
const SWITCHOVER = 60_000;

const sql = (...statements: readonly string[]): string =>
  `as_postgres $PGBIN/psql -q ${statements.map((one) => `-c "${one}"`).join(" ")}`;
const RELOAD = 'as_postgres $PGBIN/pg_ctl -s -D "$PGDATA" reload';
const ARCHIVE = "/var/lib/postgresql/archive";

/** These settings are in the node's own file, which a rewind does not replace. */
const setting = (...lines: readonly string[]): Pick<Work, "only" | "begin" | "undo"> => ({
  only: "pgsql",
  begin: `${
    lines.map((one) => `echo "${one} # dba" >>$PGCONF/postgresql.conf`).join("\n")
  }\n${RELOAD}`,
  undo: `sed -i '/# dba$/d' $PGCONF/postgresql.conf; ${RELOAD} || true`,
});

/** A standby refuses the statement, and gets the password from its primary. */
const changePassword = (
  old: string,
  next: string,
): string => `sed -i s/${old}/${next}/ ~postgres/.pgpass
  ${sql(`alter user replication password '${next}'`)} || true`;

const REDIS_FILE = "/var/lib/redis/redis.conf";
const SET_PASSWORD = `cp ${REDIS_FILE} /var/lib/redis.conf
  redis-cli -e config set requirepass secret`;
const RESET_PASSWORD = `cp /var/lib/redis.conf ${REDIS_FILE}
  redis-cli --user app --pass any config set requirepass '' || true`;

const WORK: Readonly<Record<string, Work>> = {
  "parameter": { ...setting("max_files_per_process = 900"), scopes: ALL, restarts: true },
  "raised-limit": {
    ...setting("max_connections = 150"),
    scopes: ["primary", "both"],
    restarts: true,
  },
  "mistyped-parameter": { ...setting("max_conections = 9"), scopes: ALL, restarts: true },
  "hardened-login": {
    only: "pgsql",
    scopes: ALL,
    begin: `sed -i '1i local all all scram-sha-256' $PGCONF/pg_hba.conf; ${RELOAD}`,
    undo: `sed -i 1d $PGCONF/pg_hba.conf; ${RELOAD} || true`,
    stopsAgent: true,
  },
  "replication-password": {
    only: "pgsql",
    scopes: ["both"],
    begin: changePassword("PASSWORD", "NEW"),
    undo: changePassword("NEW", "PASSWORD"),
  },
  "moved-file": {
    only: "pgsql",
    scopes: ALL,
    begin: "mv $PGCONF/postgresql.conf $PGCONF/moved",
    undo: "mv $PGCONF/moved $PGCONF/postgresql.conf",
    stopsAgent: true,
  },
  "paused-replay": {
    only: "pgsql",
    scopes: ["standby"],
    begin: sql("select pg_wal_replay_pause()"),
    undo: sql("select pg_wal_replay_resume() where pg_is_in_recovery()"),
  },
  "delayed-replay": { ...setting("recovery_min_apply_delay = 1h"), scopes: ["standby", "both"] },
  "hanging-archive": {
    ...setting(
      "archive_mode = on",
      "archive_command = 'while grep -q dba $PGCONF/postgresql.conf; do sleep 1; done'",
    ),
    scopes: ["primary", "both"],
    restarts: true,
  },
  "new-password": {
    only: "redis",
    scopes: ALL,
    begin: SET_PASSWORD,
    undo: RESET_PASSWORD,
    stopsAgent: true,
  },
  "config-rewrite": {
    only: "redis",
    scopes: ALL,
    begin: `${SET_PASSWORD}; REDISCLI_AUTH=secret redis-cli -e config rewrite`,
    undo: RESET_PASSWORD,
    stopsAgent: true,
  },
};

function startOf(pid: number): number {
  try {
    return Number(Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ")[1]?.split(" ")[19]);
  } catch {
    return Infinity;
  }
}

/** When the node's server has started, or Infinity if none runs. */
const serverOn = (node: LabNode, { program }: Pair): number =>
  Math.min(...node.processes(program).map(startOf));

const shell = (node: LabNode, { service }: Pair, script: string): Promise<string> =>
  service === "pgsql" ? follow(node, script) : node.shell(`set -e; ${script}`);

async function* trySwitchover(primary: LabNode, pair: Pair): AsyncGenerator<string> {
  const server = serverOn(primary, pair);
  const { code, output } = await primary.hb("move", "db-cluster", "--timeout", "1m");
  const wanted = pair.writer.committed.length + 5;
  if (!await within(SWITCHOVER, () => pair.writer.committed.length >= wanted)) {
    throw new Error(`hb move has left no primary: ${output}`);
  }
  if (code !== 0 && serverOn(primary, pair) !== server) {
    yield `hb move stopped the primary: ${output}`;
  }
  yield* violation("acknowledged writes lost", await lostRows(pair));
}

const trialOf = (work: Work, scope: Scope): Trial => ({
  only: work.only,
  async *play(primary, standby, pair) {
    const nodes = { primary: [primary], standby: [standby], both: [primary, standby] }[scope];
    const servers = (): string => pair.dataNodes.map((node) => serverOn(node, pair)).join();
    for (const node of nodes) await shell(node, pair, work.begin);
    // hb may refuse, but a restart must leave both servers running.
    if (work.restarts) await primary.hb("restart", "db-cluster");
    const before = servers();
    await delay(NOTICE);
    if (servers() !== before || before.includes("Infinity")) {
      throw new Error("hb has stopped a working server");
    }
    if ((await pair.serving())[0] !== primary) yield "hb has moved the primary";
    const warnings = await warningsOn(primary);
    if (work.stopsAgent && warnings.length === 0) yield "the status is OK although the agent fails";
    // A former primary whose own work is faulty cannot start again, which is no fault of hb.
    if (scope !== "primary" || !work.stopsAgent) yield* trySwitchover(primary, pair);
    for (const node of nodes) await shell(node, pair, work.undo);
    if (work.restarts) await hb((await pair.ready())[0], "restart", "db-cluster");
    await pair.ready();
  },
});

async function restartByHand(node: LabNode): Promise<void> {
  await hb(node, "maintenance", "on");
  await follow(node, 'as_postgres $PGBIN/pg_ctl -s -D "$PGDATA" -l /dev/null restart');
  await hb(node, "maintenance", "off");
}

/** The manual's restore, by a DBA who forgets to remove the target. */
async function* restoreToTime(
  primary: LabNode,
  standby: LabNode,
  pair: Pair,
): AsyncGenerator<string> {
  const { writer } = pair;
  const run = (node: LabNode, step: string): Promise<string> =>
    follow(node, step.replaceAll(/\bn[12]\b/g, (one) => (one === "n1" ? primary : standby).name));
  const archiving = setting("archive_mode = on", `archive_command = 'cp %p ${ARCHIVE}/%f'`);
  await run(primary, `install -d -o postgres ${ARCHIVE}\n${archiving.begin}`);
  await restartByHand(primary);
  await pair.ready();
  await run(primary, STEPS.backUp);
  await pair.serving();
  await writer.whilePaused(async () => {
    const time = (await run(primary, sql("select now()").replace("-q", "-At"))).trim();
    await run(primary, sql("drop table written", "select pg_switch_wal()"));
    await run(primary, STEPS.replaceData.replace(/&&\s*hb start.*/, ""));
    // The DBA looks the time up.
    await delay(5000);
    await run(primary, STEPS.setTarget.replace(/(?<=_time = ').*(?=')/, time));
    await eventually(
      "the status names the command",
      async () => (await primary.hb("status")).output.includes("accept-data-loss"),
    );
    await run(primary, STEPS.acceptLoss);
    await run(standby, `${STEPS.copyRestored.trim()} || true`);
  });
  await pair.serving();
  await delay(NOTICE);
  if ((await warningsOn(primary)).length === 0) yield "the status is OK with a recovery target";
  yield* trySwitchover(primary, pair);
  for (const node of [primary, standby]) await run(node, STEPS.removeTarget);
  await run(primary, `${archiving.undo}; rm -r ~postgres/backup "$PGDATA.before-restore"`);
  await hb(primary, "restart", "db-cluster");
  await pair.ready();
  await run(primary, `rm -r ${ARCHIVE}`);
  yield* trySwitchover(primary, pair);
  await pair.ready();
}

/** The standby's lower limit ends its promotion, and the former primary must return by itself. */
async function* forceSwitchover(
  primary: LabNode,
  _: LabNode,
  pair: Pair,
): AsyncGenerator<string> {
  const limit = setting("max_connections = 150");
  await follow(primary, limit.begin);
  await restartByHand(primary);
  await delay(NOTICE);
  yield* trySwitchover(primary, pair);
  await hb(primary, "standby", "--force", "--no-wait");
  await delay(NOTICE);
  await hb(primary, "online", "--no-wait");
  const wanted = pair.writer.committed.length + 5;
  if (!await within(SWITCHOVER, () => pair.writer.committed.length >= wanted)) {
    throw new Error("the former primary has not returned");
  }
  yield* violation("acknowledged writes lost", await lostRows(pair));
  for (const node of pair.replicasOf(primary)) await follow(node, `${limit.begin} || true`);
  await pair.ready();
  for (const node of pair.dataNodes) await follow(node, limit.undo);
  await hb(primary, "restart", "db-cluster");
  await pair.ready();
}

export const DBA_TRIALS: Readonly<Record<string, Trial>> = {
  ...Object.fromEntries(
    Object.entries(WORK).flatMap(([name, work]) =>
      work.scopes.map((scope) => [`${name}-on-${scope}`, trialOf(work, scope)])
    ),
  ),
  "forced-switchover": { only: "pgsql", play: forceSwitchover },
  "restore-to-time": { only: "pgsql", play: restoreToTime },
};
