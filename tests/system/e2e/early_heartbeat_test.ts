/**
 * Tests the early heartbeat, which a killed daemon sends on restart, before it reads its files. The
 * daemon's later messages must have the same generation number as that heartbeat.
 *
 * In these tests, a UDP listener replaces n3's daemon and captures n1's messages.
 */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { type DemoLab, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { firstClusterKey } from "../../../src/model/mod.ts";
import {
  decodeMessage,
  PROTOCOL_LEVELS,
  verifyAndParseDatagram,
} from "../../../src/engine/wire/mod.ts";
import {
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  LONG_TIMERS,
  scenarioServedByN1,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { DatagramRecorder } from "../../support/lab/datagrams.ts";

const PORT = 694;

scenarioServedByN1(
  "a restarted daemon sends its first heartbeat before loading cluster.toml, and later heartbeats have the same generation",
  {
    nodes: 3,
    cluster: LONG_TIMERS,
  },
  async ({ lab, n1, n2, addressMonitor }) => {
    const recorder = await recorderFor(lab, lab.node(3));
    const { generation: last = 0 } = (await n1.status())?.snapshot ?? {};
    await awaitRestartHint(n1);
    await n1.killDaemon();
    n1.start();
    await until(
      "the restarted daemon sends heartbeats",
      EVENTUAL_TIMEOUT_MS,
      () => recorder.sentBy("n1", last + 1).length > 20,
    );
    await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await n2.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals((await n1.status())?.snapshot.generation, last + 1);

    const sent = recorder.sentBy("n1", last + 1);
    // The sequence numbers have gaps, because some messages go only to n2.
    const numbers = sent.map(({ seq }) => seq);
    assertEquals(numbers[0], 1);
    assertEquals(numbers, [...new Set(numbers)].sort((one, other) => one - other));
    const first = decodeMessage(sent[0]?.body ?? new Uint8Array(), PROTOCOL_LEVELS);
    assert(
      first.ok && first.value.message.kind === "keepalive",
      "the first message is a heartbeat",
    );
    const { phase, succeeds, hears, listening } = first.value.message;
    assertEquals(
      { phase, succeeds, hears, listening },
      { phase: "starting", succeeds: last, hears: [], listening: 0 },
    );
    assertEquals(addressMonitor.nodesWith(SERVICE_ADDRESS), ["n1"]);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);

    // After a second restart, the daemon's messages must again begin with sequence number 1.
    await awaitRestartHint(n1);
    await n1.killDaemon();
    n1.start();
    await until(
      "the daemon sends heartbeats after the second restart",
      EVENTUAL_TIMEOUT_MS,
      () => recorder.sentBy("n1", last + 2).length > 5,
    );
    assertEquals(recorder.sentBy("n1", last + 2)[0]?.seq, 1);
    await recorder.end();
  },
);

scenarioServedByN1(
  "if cluster.toml changed while the daemon was down, the restarted daemon sends no heartbeat before loading the file",
  { nodes: 3 },
  async ({ lab, n1 }) => {
    const recorder = await recorderFor(lab, lab.node(3));
    const { generation: last = 0 } = (await n1.status())?.snapshot ?? {};
    await awaitRestartHint(n1);
    await n1.killDaemon();
    await n1.shell(`echo '# another' >> ${n1.directory}/cluster.toml`);
    n1.start();
    await until(
      "the restarted daemon sends heartbeats",
      EVENTUAL_TIMEOUT_MS,
      async () => await n1.status() !== null,
    );
    assertEquals(recorder.sentBy("n1", last + 1), []);
    assertNotEquals((await n1.status())?.snapshot.generation, last + 1);
    await recorder.end();
  },
);

/**
 * Waits until the daemon has written /run/hb/next-life, the file in which it reserves a generation
 * number for the next daemon process.
 */
async function awaitRestartHint({ root }: LabNode): Promise<void> {
  const isThere = () => Deno.stat(`${root}/run/hb/next-life`).then(() => true, () => false);
  await until("the restart hint exists", EVENTUAL_TIMEOUT_MS, isThere);
}

async function recorderFor(lab: DemoLab, node: LabNode) {
  const key = firstClusterKey(await Deno.readTextFile(`${lab.directory}/keys`));
  assert(key !== null);
  await node.killDaemon();
  const listener = new DatagramRecorder(node.space, PORT);
  node.spared.add(listener.pid);
  await until("datagrams", EVENTUAL_TIMEOUT_MS, () => listener.datagrams.length > 3);
  return {
    end: () => listener.end(),
    /** Returns the messages of one generation of a node, in order of arrival. */
    sentBy: (from: string, generation: number) =>
      listener.datagrams.flatMap((datagram) => {
        const opened = verifyAndParseDatagram(datagram, "lab", [key]);
        const isOfGeneration = opened.ok && opened.value.from === from &&
          opened.value.generation === generation;
        return isOfGeneration ? [opened.value] : [];
      }),
  };
}
