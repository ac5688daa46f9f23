import { assertEquals } from "@std/assert";
import {
  clearInterval,
  clearTimeout,
  setInterval,
  setTimeout,
} from "../../../src/host/system/timers.ts";

const pause = (millis: number) => new Promise((resolve) => setTimeout(resolve, millis));

for (
  const [kind, start, cancel] of [
    ["timeout", setTimeout, clearTimeout],
    ["interval", setInterval, clearInterval],
  ] as const
) {
  Deno.test(`an overdue ${kind} does not fire if a datagram's handler cancels it first`, async () => {
    const socket = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port: 0 });
    let firedAfterCancel = 0;
    for (let round = 0; round < 10; round++) {
      let isCancelled = false;
      const timer = start(() => firedAfterCancel += Number(isCancelled), 1);
      const received = socket.receive().then(() => {
        cancel(timer);
        isCancelled = true;
      });
      await socket.send(new Uint8Array(1), socket.addr);
      // Block the thread, so that the datagram and the timer are due in the same event loop turn.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
      await received;
      await pause(3);
    }
    socket.close();
    assertEquals(firedAfterCancel, 0);
  });
}

Deno.test("an interval fires repeatedly until it is cancelled", async () => {
  let count = 0;
  await new Promise<void>((resolve) => {
    const timer = setInterval(() => {
      if (++count < 3) return;
      clearInterval(timer);
      resolve();
    }, 1);
  });
  await pause(10);
  assertEquals(count, 3);
});
