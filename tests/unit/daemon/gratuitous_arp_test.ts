import { assertEquals } from "@std/assert";
import { workQueue } from "../../../src/host/system/work_queue.ts";
import type { NetworkInterface } from "../../../src/host/net/interfaces.ts";
import type { VipOnInterface } from "../../../src/daemon/vip/address.ts";
import { GratuitousArpSender } from "../../../src/daemon/vip/gratuitous_arp.ts";
import { eventually } from "../../support/eventually.ts";

const MAC = new Uint8Array([2, 0, 0, 0, 0, 1]);
const ETH0: NetworkInterface = {
  name: "eth0",
  index: 2,
  up: true,
  carrier: true,
  mac: MAC,
  addresses: [],
  ipv6Addresses: [],
};

function addressOf(onSend: () => void): VipOnInterface {
  return {
    name: "10.0.0.5",
    place: ETH0,
    held: [],
    adding: { ipArguments: [], make: () => ({ ok: true, value: null }) },
    probeDuplicate: () => Promise.resolve({ ok: true, value: null }),
    probeNeighbour: () => Promise.resolve({ ok: true, value: null }),
    advertise: () => {
      onSend();
      return "sent";
    },
  };
}

Deno.test("GratuitousArpSender sends periodic gratuitous ARP only while its isAllowed callback returns true", async () => {
  const arpSender = new GratuitousArpSender();
  let sentCount = 0;
  const address = addressOf(() => sentCount += 1);
  let [queries, isAllowed] = [0, false];
  arpSender.found(address, {
    interval: 5,
    delay: Infinity,
    isAllowed: () => ++queries > 0 && isAllowed,
  });
  await eventually(() => queries > 2);
  assertEquals(sentCount, 0);
  isAllowed = true;
  await eventually(() => sentCount > 2);
  arpSender.stop(address);
});

Deno.test("gratuitous ARP is sent again when the interface regains its carrier or changes its MAC address", async () => {
  const arpSender = new GratuitousArpSender();
  let sentCount = 0;
  const address = addressOf(() => sentCount += 1);
  const refresh = { interval: Infinity, delay: Infinity, isAllowed: () => true };
  let [place, isAssigned] = [ETH0, true];
  const after = async (networkInterface: Partial<NetworkInterface>) => {
    // Cancel the scheduled repeats of the gratuitous ARP, which would add to `sentCount`.
    arpSender.stop(address);
    if (isAssigned) arpSender.found({ ...address, place }, refresh);
    sentCount = 0;
    place = { ...ETH0, ...networkInterface };
    arpSender.review(new Map([["eth0", place]]));
    await new Promise<void>((resolve) => setTimeout(() => workQueue.add("background", resolve), 0));
    return sentCount;
  };
  assertEquals(await after({}), 0);
  assertEquals(await after({ carrier: false }), 0);
  assertEquals(await after({}), 1, "the carrier is back");
  assertEquals(await after({ up: false }), 0);
  assertEquals(await after({ mac: MAC.slice().fill(7) }), 1);
  isAssigned = false;
  assertEquals(await after({}), 0);
});

Deno.test("gratuitous ARP is sent when a conflict ends, but not while it lasts or without permission", async () => {
  const sentAfter = async (
    answers: readonly (string | null)[],
    isAllowed = true,
  ): Promise<number> => {
    const arpSender = new GratuitousArpSender();
    let sentCount = 0;
    const address = addressOf(() => sentCount += 1);
    arpSender.found(address, { interval: Infinity, delay: Infinity, isAllowed: () => isAllowed });
    for (const mac of answers) arpSender.noteAnswer(address, mac);
    await new Promise<void>((resolve) => setTimeout(() => workQueue.add("background", resolve), 0));
    arpSender.stop(address);
    return sentCount;
  };
  const [one, other] = ["02:00:00:00:00:07", "02:00:00:00:00:08"];
  assertEquals(await sentAfter([one, null]), 1);
  assertEquals(await sentAfter([one, null], false), 0);
  assertEquals(await sentAfter([one, one, other]), 0);
  assertEquals(await sentAfter([null, null]), 0);
});
