/** Slow, frozen and demoted servers in the cluster of the PostgreSQL guide. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { eventually, warns } from "../databases/pair.ts";
import { POSTGRES_REQUIRED_PROGRAMS } from "../e2e/postgres.ts";
import { scenario } from "../e2e/scenario.ts";
import { STEPS } from "./guide_steps.ts";
import { follow, PostgresPair } from "./pair.ts";

const OPTIONS = {
  needs: { ...POSTGRES_REQUIRED_PROGRAMS, python3: "python3" },
  rootOnly: true,
} as const;

/**
 * Holds processes as a debugger does, so SIGCONT has no effect. With the option TRACEEXIT, they also
 * outlast SIGKILL, like processes that wait for a dead disk. Source: ptrace(2).
 */
const HOLD = `import ctypes, os, signal, sys
seconds, options, *pids = map(int, sys.argv[1:])
ptrace = ctypes.CDLL(None).ptrace
for pid in pids: ptrace(0x4206, pid, None, ctypes.c_long(options)); ptrace(0x4207, pid, None, None)
signal.alarm(seconds)
while True: os.wait()`;
const TRACEEXIT = 0x40;

const POSTMASTER = "$(head -1 $PGDATA/postmaster.pid)";
const SERVER = `${POSTMASTER} $(pgrep -P ${POSTMASTER})`;

const hold = (node: LabNode, pids: string, seconds: number, options = 0): Promise<string> =>
  follow(node, `python3 -c '${HOLD}' ${seconds} ${options} ${pids} >/dev/null 2>&1 &`);

/** Returns a function that reads the lines which the node logs from now on. */
function tail({ logFile }: LabNode): () => string {
  const { length } = Deno.readTextFileSync(logFile);
  return () => Deno.readTextFileSync(logFile).slice(length);
}

async function failureOn(node: LabNode): Promise<string | undefined> {
  const { snapshot } = await eventually(
    "the daemon responds",
    async () => await node.status() ?? false,
  );
  return snapshot.units.find(({ clone }) => clone)?.resources[0]?.on
    .find((one) => one.node as string === node.name)?.lastFailure?.action;
}

const fencings = ({ power }: PostgresPair): number =>
  power.calls.filter(({ action }) => action === "reboot").length;

const shortenElection = (config: string): string =>
  config.replace("[resource.params]", '$&\nxlog_check_count = "1"');

function onPair(
  name: string,
  rejoin: "automatic" | "manual",
  play: (pair: PostgresPair) => Promise<void>,
  preparation = "",
): void {
  scenario(name, OPTIONS, async (lab) => {
    const pair = await PostgresPair.start(lab, rejoin, { edit: shortenElection, preparation });
    await play(pair).finally(() => pair.writer.stop());
    assertEquals(await pair.writer.lost(), []);
  });
}

for (const rejoin of ["manual", "automatic"] as const) {
  onPair(
    `a switchover with a slow checkpoint and ${rejoin} rejoin shows no failure`,
    rejoin,
    async (pair) => {
      const [former, next] = await pair.ready();
      const log = tail(former);
      await hold(former, `$(pgrep -P ${POSTMASTER} -f checkpointer)`, 20);
      await follow(next, `${STEPS.switchover.trim()} --timeout 5m`);
      assertEquals((await pair.serving())[0].name, next.name);
      if (rejoin === "manual") {
        assertEquals(await failureOn(former), undefined);
        assert(await warns(next, "Former primary not rejoined"));
        assertMatch(await follow(former, "$PGBIN/pg_controldata $PGDATA"), /state: +shut down\n/);
        await follow(former, STEPS.rewind);
      }
      await pair.ready();
      assertNotMatch(log(), /Database frozen|fail count|Result of monitor|may be inconsistent/i);
      assertEquals(fencings(pair), 0);
    },
  );
}

onPair("a frozen primary is resumed, killed or fenced, and replaced", "automatic", async (pair) => {
  const freezes = {
    resumed: (node: LabNode) => follow(node, `kill -STOP ${SERVER} || true`),
    killed: (node: LabNode) => hold(node, SERVER, 300),
    fenced: (node: LabNode) => hold(node, SERVER, 300, TRACEEXIT),
  };
  for (const [end, freeze] of Object.entries(freezes)) {
    const [former, next] = await pair.ready();
    const log = tail(former);
    await freeze(former);
    const frozenAt = performance.now();
    await eventually("the monitor fails", async () => await failureOn(former) === "monitor");
    await eventually("the standby is promoted", async () => (await pair.serving())[0] === next);
    const downtime = performance.now() - frozenAt;
    console.log(`${end}: downtime ${Math.round(downtime / 1000)} s`);
    if (end !== "fenced") assertNotMatch(log(), /Result of (demote|stop) of \w+: timed out/);
    assertEquals(log().includes("hb kills its processes"), end !== "resumed");
    assertEquals(fencings(pair), end === "fenced" ? 1 : 0);
  }
});

/** The original server commits after the base backup, and its start outlasts the copy's election. */
const LATE_ORIGINAL = `[ ! -e "$PGDATA/backup_label" ] || exit 0
as_postgres "$PGBIN/pg_ctl" -D "$PGCONF" -l "$PGDATA/setup.log" start
as_postgres psql -c 'create table late()'
as_postgres "$PGBIN/pg_ctl" -D "$PGCONF" stop
agent=/usr/lib/ocf/resource.d/heartbeat/pgsql
sed '1a case $1 in start) sleep 20 ;; monitor) sleep 3 ;; esac' $agent | install /dev/stdin /var/lib/slow
mount --bind /var/lib/slow $agent`;

onPair("the first promotion keeps the commits since the base backup", "automatic", async (pair) => {
  const [primary] = await pair.serving();
  const query = `as_postgres psql -Atc "select to_regclass('late')"`;
  assertEquals(await follow(primary, query), "late\n");
  assertEquals((await pair.ready())[0].name, primary.name);
}, LATE_ORIGINAL);

onPair("a primary that is repaired during maintenance keeps serving", "automatic", async (pair) => {
  const [primary, standby] = await pair.ready();
  // A missing library ends every new session. A mere refusal of the agent would be no failure.
  const admit = (admits: boolean) =>
    follow(
      primary,
      `echo "session_preload_libraries = '${admits ? "" : "absent"}'" >>$PGCONF/postgresql.conf
      as_postgres $PGBIN/pg_ctl -s -D "$PGDATA" reload`,
    );
  const servers = () =>
    Promise.all([primary, standby].map((node) => follow(node, `echo ${POSTMASTER}`)));
  const before = await servers();

  await follow(standby, "hb maintenance on");
  await admit(false);
  await primary.stop();
  primary.start();
  await eventually("the probe fails", async () => await failureOn(primary) === "probe");
  await admit(true);
  await eventually(
    "the node has joined",
    async () => Boolean((await primary.status())?.snapshot.coordinator),
  );
  const log = tail(primary);
  await follow(standby, "hb maintenance off");

  const rows = pair.writer.committed.length;
  await eventually("the client goes on writing", () => pair.writer.committed.length > rows + 50);
  assertEquals((await pair.ready())[0].name, primary.name);
  assertEquals([await servers(), await failureOn(primary)], [before, undefined]);
  assertNotMatch(log(), /Result of (demote|stop)/);
});
