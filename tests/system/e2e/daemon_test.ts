/**
 * Tests that the service survives a killed or paused daemon, and a failure of the node's interface,
 * clock or disk.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { type LabNode, labNow, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { withInheritableRealTimePriority } from "../../../src/cli/demo/lab/child_process.ts";
import { awaitServedBy, watchInstance, watchService } from "./continuity.ts";
import {
  awaitAllReportActive,
  awaitEvent,
  awaitSoleActiveNode,
  DEADTIME,
  eventKindsOf,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  PATIENT,
  scenarioServedByN1,
  SERVICE_ADDRESS,
} from "./scenario.ts";

const FAKETIME = "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1";

scenarioServedByN1(
  "the service keeps running if the daemon is killed, and the restarted daemon adopts it",
  PATIENT,
  async (stage) => {
    const { lab, n1, addressMonitor } = stage;
    const assertUninterrupted = await watchService(n1, stage);
    await n1.killDaemon();
    await assertUninterrupted();
    n1.start();
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await awaitEvent(n1, "adopted", EVENTUAL_TIMEOUT_MS);
    await assertUninterrupted();
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1(
  "a daemon that was paused beyond deadtime stops its resources before it rejoins",
  {},
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    n1.signal("SIGSTOP");
    const slept = labNow();
    await until(
      "n2 has taken over",
      EVENTUAL_TIMEOUT_MS,
      () => addressMonitor.nodesWith(SERVICE_ADDRESS).includes("n2"),
    );
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    await until(
      "the client is served by n2",
      EVENTUAL_TIMEOUT_MS,
      () => (probe.firstFrom("n2", slept) ?? 0) > 0,
    );
    await sleepMillis(DEADTIME);

    const assertSameInstance = await watchInstance(n2);
    n1.signal("SIGCONT");
    const woke = labNow();
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    console.log(`resumed: stopped all resources within ${Math.round(labNow() - woke)} ms`);
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    const eventKinds = await eventKindsOf(n1);
    assert(
      eventKinds.includes("paused"),
      `the daemon did not detect its pause: ${eventKinds.join(" ")}`,
    );
    const peerAliveIndex = eventKinds.lastIndexOf("peerAlive");
    assert(
      eventKinds.lastIndexOf("released") < peerAliveIndex,
      `the daemon exchanged heartbeats too early: ${eventKinds.join(" ")}`,
    );
    await awaitServedBy(probe, "n2");
    await assertSameInstance();
  },
);

scenarioServedByN1(
  "a short pause of the daemon causes no failover",
  { cluster: { deadtime: `${2 * DEADTIME}ms` } },
  async ({ lab, n1, probe, addressMonitor }) => {
    const slept = labNow();
    // Stop and resume the daemon from a real-time shell, so that a delay of the test process cannot
    // prolong the pause.
    const script = `kill -STOP $0; sleep ${DEADTIME / 2 / 1000}; kill -CONT $0`;
    await runOrThrow(withInheritableRealTimePriority(["sh", "-ec", script, String(n1.daemon.pid)]));
    await sleepMillis(2 * DEADTIME);
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals(probe.firstFrom("n2", slept), null);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1(
  "the service stays on its node if the standby's interface is removed and recreated",
  {},
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    const [link] = n2.vethLinks;
    const assertSameInstance = await watchInstance(n1);
    await link?.remove();
    await until("n1 reports n2 as unreachable", EVENTUAL_TIMEOUT_MS, async () => {
      const view = (await n1.status())?.snapshot.nodes.find(({ name }) => name === "n2");
      return view?.standing === "offline";
    });
    await link?.create();
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
    await awaitServedBy(probe, "n1");
    await assertSameInstance();
  },
);

scenarioServedByN1(
  "if the active node's interface is removed, the service fails over, and does not move back when the interface returns",
  {},
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    const removed = labNow();
    await n1.vethLinks[0]?.remove();
    await until(
      "n2 answers",
      EVENTUAL_TIMEOUT_MS,
      () => probe.firstFrom("n2", removed) !== null,
    );
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    const assertSameInstance = await watchInstance(n2);
    await n1.vethLinks[0]?.create();
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    await awaitServedBy(probe, "n2");
    await assertSameInstance();
  },
);

scenarioServedByN1("setting the wall clock back by an hour causes no election and no downtime", {
  needs: { [FAKETIME]: "faketime" },
}, async ({ lab, n1, n2, probe, addressMonitor }) => {
  // Restart both daemons with a wall clock that the test can set.
  const clock = `${lab.directory}/clock`;
  await Deno.writeTextFile(clock, "+0");
  for (const node of [n2, n1]) await node.stop();
  for (const node of [n1, n2]) {
    node.start({
      LD_PRELOAD: FAKETIME,
      FAKETIME_TIMESTAMP_FILE: clock,
      FAKETIME_NO_CACHE: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
    });
  }
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  const before = await n1.status();
  const assertUninterrupted = await watchService(n1, { probe, addressMonitor });
  await Deno.writeTextFile(clock, "-3600");
  await until(
    "its own wall clock shows it",
    EVENTUAL_TIMEOUT_MS,
    async () => ((await n1.status())?.madeAt ?? Infinity) < (before?.madeAt ?? 0) - 3_000_000,
  );
  await sleepMillis(2 * DEADTIME);
  const after = await n1.status();
  assertEquals(after?.snapshot.epoch, before?.snapshot.epoch);
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  await assertUninterrupted();
  assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
});

scenarioServedByN1(
  "if the disk with a node's state directory is full, hb warns, and resources can still move to that node",
  PATIENT,
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    // Restart n2 with its state on a separate disk, and then fill that disk.
    await n2.stop();
    await ownDisk(n2, 512);
    n2.start();
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await fill(n2);
    const standby = await n1.hb("standby", "n1");
    assertEquals(standby.code, 0, standby.output);
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await awaitEvent(n2, "stateNotSaved", EVENTUAL_TIMEOUT_MS);
    await until("n2 answers", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n2");
    await until(
      "n1 warns of the full disk",
      EVENTUAL_TIMEOUT_MS,
      async () => /Cannot save the state on n2: .*space/.test((await n1.hb("status")).output),
    );
    // `hb why` must work without history.jsonl, so move that file away. The full disk alone does
    // not test this, because new events may still fit into the file's last block.
    await n2.shell(`mv ${n2.state}/history.jsonl ${n2.state}/moved`);
    assertMatch((await n2.hb("why", "--local")).output, /web-vip started on n2/);

    await n2.shell(`rm ${n2.directory}/state/filler`);
    await awaitEvent(n2, "stateSaved", EVENTUAL_TIMEOUT_MS);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1(
  "a daemon starts and takes over even if it cannot write its state",
  PATIENT,
  async ({ lab, n1, n2 }) => {
    await n2.stop();
    await ownDisk(n2, 512);
    await fill(n2);
    n2.start();
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await n1.stop();
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
  },
);

scenarioServedByN1(
  "SIGHUP rejects an invalid cluster.toml and loads a valid one",
  PATIENT,
  async (stage) => {
    const { lab, n1, addressMonitor } = stage;
    const file = `${n1.directory}/cluster.toml`;
    const good = await Deno.readTextFile(file);
    const assertUninterrupted = await watchService(n1, stage);
    await Deno.writeTextFile(file, `${good}\n[nonsense]\n`);
    n1.signal("SIGHUP");
    await until(
      "the log names the line",
      EVENTUAL_TIMEOUT_MS,
      async () => /nonsense/.test(await Deno.readTextFile(n1.logFile)),
    );
    await lab.configure(good.replace('keepalive = "200ms"', 'keepalive = "250ms"'));
    for (const node of lab.nodes) node.signal("SIGHUP");
    await awaitEvent(n1, "reconfigured", EVENTUAL_TIMEOUT_MS);
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await assertUninterrupted();
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

/** Moves the node's state directory to a small tmpfs. */
async function ownDisk(node: LabNode, kilobytes: number): Promise<void> {
  const state = node.state;
  await node.shell(`cp -a ${state} ${state}.before
    mount -t tmpfs -o size=${kilobytes}k tmpfs ${state}
    cp -a ${state}.before/. ${state}`);
}

/**
 * Fills the disk of the node's state directory with a filler file. A background loop keeps the disk
 * full until that file is removed. hb also loses the space that it has reserved.
 */
async function fill(node: LabNode): Promise<void> {
  const filler = `${node.directory}/state/filler`;
  // The loop must not recreate a file that was removed just after its test.
  const more = `dd if=/dev/zero of=${filler} bs=1k oflag=append conv=nocreat,notrunc 2>/dev/null`;
  // Deleting a reserve would free its space, which a concurrent save could take back.
  await node.shell(`touch ${filler}; ${more}
    while reserve=$(find ${node.state} -name '*.new' -size +0 | grep -m 1 .); do
      mv "$reserve" "$(mktemp -u ${node.state}/taken.XXXXXX)"; ${more}
    done
    while sleep 0.1; [ -e ${filler} ]; do ${more}; done >/dev/null 2>&1 </dev/null &`);
}
