/** Fencing fixtures: two kinds of device, with past and pending actions. */
import { asFenceDeviceName, type FenceAttempt } from "../../../../src/model/mod.ts";
import type { FencingView } from "../../../../src/engine/node/mod.ts";
import { FIXTURE_TIME, n1, n2, n3 } from "./documents.ts";

export const ipmi = asFenceDeviceName("ipmi-n2");
const pdu = asFenceDeviceName("pdu");

/** Builds a fencing attempt, by default a successful reboot of n2 through its IPMI device. */
export function fenceAttemptOf(serial: number, changes: Partial<FenceAttempt> = {}): FenceAttempt {
  return {
    id: { epoch: { counter: 7, node: n2, generation: 9 }, serial },
    target: n2,
    generation: 9,
    action: "reboot",
    device: ipmi,
    by: n1,
    because: "it has been silent for 10 s",
    state: "done",
    why: "",
    wall: FIXTURE_TIME - 60_000,
    took: 3200,
    ...changes,
  };
}

export const FENCING: FencingView = {
  enabled: true,
  devices: [
    {
      name: ipmi,
      agent: { kind: "fence", name: "fence_ipmilan" },
      level: 1,
      targets: [n2],
      on: [{ node: n1, state: "works", why: "" }, { node: n3, state: "failed", why: "no route" }],
    },
    {
      name: pdu,
      agent: { kind: "command", command: ["/usr/local/sbin/pdu", "--password", "sesame"] },
      level: 2,
      targets: [n1, n2, n3],
      on: [{ node: n1, state: "unknown", why: "" }],
    },
  ],
  pending: [{
    node: n2,
    action: "reboot",
    because: "it has been silent for 10 s",
    problem: "ipmi-n2 on n1: no answer within 60 s",
  }],
  history: [
    fenceAttemptOf(3, { state: "underWay", device: pdu, wall: FIXTURE_TIME - 2000, took: 0 }),
    fenceAttemptOf(2, {
      state: "failed",
      why: "no answer within 60 s",
      wall: FIXTURE_TIME - 62_000,
      took: 60_000,
    }),
    fenceAttemptOf(1, { target: n3, action: "off", device: pdu, wall: FIXTURE_TIME - 3_600_000 }),
  ],
};
