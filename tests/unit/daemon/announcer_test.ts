import { assertEquals } from "@std/assert";
import { workQueue } from "../../../src/host/system/work_queue.ts";
import type { Interface } from "../../../src/host/net/interfaces.ts";
import type { VipAddress } from "../../../src/daemon/vip/address.ts";
import { GratuitousArpSender } from "../../../src/daemon/vip/announcer.ts";
import { eventually } from "../../support/eventually.ts";

const MAC = new Uint8Array([2, 0, 0, 0, 0, 1]);
const CARD: Interface = {
  name: "eth0",
  index: 2,
  up: true,
  carrier: true,
  mac: MAC,
  addresses: [],
  ipv6Addresses: [],
};

function addressOf(tell: () => void): VipAddress {
  return {
    name: "10.0.0.5",
    place: CARD,
    held: [],
    adding: { words: [], make: () => ({ ok: true, value: null }) },
    askWhoHas: () => Promise.resolve({ ok: true, value: null }),
    tellEveryone: () => {
      tell();
      return "sent";
    },
  };
}

Deno.test("periodic gratuitous ARP is sent only while the engine allows it", async () => {
  const announcer = new GratuitousArpSender();
  let told = 0;
  const address = addressOf(() => told += 1);
  let [queries, isAllowed] = [0, false];
  announcer.found(address, {
    interval: 5,
    delay: Infinity,
    isAllowed: () => ++queries > 0 && isAllowed,
  });
  await eventually(() => queries > 2);
  assertEquals(told, 0);
  isAllowed = true;
  await eventually(() => told > 2);
  announcer.stop(address);
});

Deno.test("gratuitous ARP is sent again when the interface regains its carrier or changes its MAC address", async () => {
  const announcer = new GratuitousArpSender();
  let told = 0;
  const address = addressOf(() => told += 1);
  const refresh = { interval: Infinity, delay: Infinity, isAllowed: () => true };
  let [place, isHeld] = [CARD, true];
  const after = async (card: Partial<Interface>) => {
    // Cancel pending repeats, which would add to the count.
    announcer.stop(address);
    if (isHeld) announcer.found({ ...address, place }, refresh);
    told = 0;
    place = { ...CARD, ...card };
    announcer.review(new Map([["eth0", place]]));
    await new Promise<void>((resolve) => setTimeout(() => workQueue.add("background", resolve), 0));
    return told;
  };
  assertEquals(await after({}), 0);
  assertEquals(await after({ carrier: false }), 0);
  assertEquals(await after({}), 1, "the carrier is back");
  assertEquals(await after({ up: false }), 0);
  assertEquals(await after({ mac: MAC.slice().fill(7) }), 1);
  isHeld = false;
  assertEquals(await after({}), 0);
});
