/** Tests serial links on a slow and noisy line. */
import { assert, assertEquals, assertLess } from "@std/assert";
import fc from "fast-check";
import { encodeSerialFrames, SerialFrameReader } from "../../../src/daemon/link/serial_frames.ts";
import type { OutgoingMessageKind } from "../../../src/daemon/link/transport.ts";
import { SerialLink } from "../../../src/daemon/link/serial_link.ts";
import { libc } from "../../../src/host/system/libc.ts";
import { NullModem } from "./null_modem.ts";
import { asLinkName, asNodeName } from "../../../src/model/mod.ts";
import { randomBytes, seededRandom } from "../../support/seed.ts";
import { eventually } from "../../support/eventually.ts";

/**
 * Load libc outside the tests. It stays open until the process exits, so a test would report it as
 * a leak.
 */
libc();

const bytes = fc.uint8Array({ minLength: 1, maxLength: 1400 });
const text = (of: Uint8Array) => new TextDecoder("latin1").decode(of);

Deno.test("framed datagrams are reassembled however the byte stream is split", async () => {
  await fc.assert(
    fc.property(
      fc.array(bytes, { maxLength: 5 }),
      fc.integer({ min: 20, max: 1500 }),
      fc.integer({ min: 1, max: 50 }),
      (message, piece, chunk) => {
        const reader = new SerialFrameReader();
        const line = message.flatMap((datagram) => encodeSerialFrames(datagram, piece)).flatMap((
          one,
        ) => [...one]);
        const found: Uint8Array[] = [];
        for (let at = 0; at < line.length; at += chunk) {
          found.push(...reader.take(Uint8Array.from(line.slice(at, at + chunk))));
        }
        assertEquals(found.map(text), message.map(text));
      },
    ),
  );
});

Deno.test("a serial link reassembles a fragmented datagram even if other datagrams arrive between its fragments", async () => {
  await fc.assert(fc.property(bytes, bytes, fc.nat(), (long, short, which) => {
    const pieces = encodeSerialFrames(long, 20);
    const [whole] = encodeSerialFrames(short) as [Uint8Array];
    const reader = new SerialFrameReader();
    const receive = (frames: readonly Uint8Array[]) =>
      frames.flatMap((one) => reader.take(one)).map(text);
    const mixed = pieces.flatMap((piece, at) => at === 0 ? [piece] : [whole, piece]);
    assertEquals(
      receive(mixed).toSorted(),
      [...pieces.slice(1).map(() => text(short)), text(long)].toSorted(),
    );
    if (pieces.length > 1) assertEquals(receive(pieces.toSpliced(which % pieces.length, 1)), []);
    assertEquals(receive(pieces), [text(long)]);
  }));
});

Deno.test("after noise on a serial link, the receiver loses at most one datagram", async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 6000 }), bytes, (noise, datagram) => {
    const reader = new SerialFrameReader();
    reader.take(noise);
    const after = [...encodeSerialFrames(datagram), ...encodeSerialFrames(datagram)].flatMap((
      one,
    ) => reader.take(one));
    assertEquals(text(after.at(-1) ?? new Uint8Array()), text(datagram));
  }));
});

interface End {
  readonly link: SerialLink;
  readonly received: string[];
  readonly states: string[];
}

function endOf(device: string, baud: number): End {
  const [received, states]: string[][] = [[], []];
  const self = asNodeName("n1");
  const link = new SerialLink(
    { kind: "serial", name: asLinkName("serial:tty"), devices: { [self]: device }, baud },
    self,
    {
      onDatagram: (_, datagram) => received!.push(text(datagram)) > 0,
      onFlood: () => {},
      onState: (_, state, why) => states!.push(`${state} ${why}`.trim()),
    },
  );
  link.review();
  return { link, received: received!, states: states! };
}

async function withNullModem(
  baud: number,
  act: (one: End, other: End, modem: NullModem) => Promise<void>,
): Promise<void> {
  const modem = new NullModem(baud);
  const ends = modem.devices.map((device) => endOf(device, baud)) as [End, End];
  try {
    await act(...ends, modem);
  } finally {
    for (const { link } of ends) link.close();
    // Give each link's reader time to notice that the link is closed before its pseudo-terminal
    // disappears.
    await new Promise((resolve) => setTimeout(resolve, 50));
    modem.close();
  }
}

const sendText = ({ link }: End, message: string, messageKind: OutgoingMessageKind = "report") =>
  link.send(new TextEncoder().encode(message), null, messageKind);

Deno.test({
  name:
    "on a slow serial link, the newest heartbeat is sent before queued reports, and older queued heartbeats are dropped",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: () =>
    withNullModem(9600, async (one, other, modem) => {
      assertEquals([one.states, other.states], [["up"], ["up"]]);
      // The data is random, so that it cannot be compressed.
      const random = seededRandom();
      const long = () => text(randomBytes(random, 400)).replace(/[^ -~]/g, "x");
      for (let turn = 0; turn < 20; turn += 1) {
        sendText(one, long());
        await Promise.resolve();
      }
      sendText(one, "keepalive 1", "keepalive");
      sendText(one, "keepalive 2", "keepalive");
      await eventually(() => Promise.resolve(other.received.includes("keepalive 2")));
      assert(!other.received.includes("keepalive 1"));
      assertLess(other.received.length, 4, "only messages already in transit arrived earlier");
      assert(one.link.counters.entries().some(([name]) => name === "sendErrors.ENOBUFS"));

      sendText(one, long());
      sendText(one, "keepalive 3", "keepalive");
      sendText(one, "beat 1", "beat");
      sendText(one, "beat 2", "beat");
      await eventually(() => Promise.resolve(other.received.includes("beat 2")));
      assertEquals(
        other.received.slice(-2),
        ["keepalive 3", "beat 2"],
        "a short heartbeat refers to a full heartbeat",
      );

      modem.disturb(randomBytes(random, 100));
      await eventually(() => {
        sendText(other, "after the noise", "keepalive");
        return Promise.resolve(one.received.includes("after the noise"));
      });
    }),
});

Deno.test("a link with a missing serial device is reported as down and counts send errors", () => {
  const { link, states } = endOf("/dev/ttyNONE", 9600);
  assertEquals(states, ["down cannot open /dev/ttyNONE: No such file or directory (ENOENT)"]);
  sendText({ link, received: [], states: [] }, "nothing");
  assertEquals(link.counters.entries().find(([name]) => name === "sendErrors.ENODEV")?.[1], 1);
  link.close();
});

Deno.test({
  name:
    "a serial link can return received datagrams synchronously, even while the event loop is blocked",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: () =>
    withNullModem(9600, (one, _other, modem) => {
      for (const bytes of encodeSerialFrames(new TextEncoder().encode("heartbeat"))) {
        modem.disturb(Uint8Array.from(bytes));
      }
      // Poll without yielding to the event loop. The asynchronous reader then cannot run, so only
      // `waiting()` can receive the frame.
      const queued = [];
      const deadline = performance.now() + 30_000;
      while (queued.length === 0 && performance.now() < deadline) {
        queued.push(...one.link.waiting());
      }
      assertEquals([queued.map(text), one.received], [["heartbeat"], []]);
      return Promise.resolve();
    }),
});

Deno.test({
  name: "a serial link does not carry the messages that fetch a peer's event log",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: () =>
    withNullModem(9600, async (one, other) => {
      for (const kind of ["getEvents", "events", "want"] as const) sendText(one, kind, kind);
      await eventually(() => Promise.resolve(other.received.includes("want")));
      assertEquals(other.received, ["want"]);
    }),
});

Deno.test("the kernel reports the configured baud rate", async () => {
  for (const baud of [9600, 115200, 921600]) {
    await withNullModem(baud, (_one, _other, modem) => {
      assertEquals(modem.baudRates(), [baud, baud]);
      return Promise.resolve();
    });
  }
});
