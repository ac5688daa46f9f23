import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { doesAttemptProveNodeFenced } from "../../../../src/engine/fencing/mod.ts";
import {
  asFenceDeviceName,
  asNodeName,
  DEFAULT_FENCING_CONFIG,
  type FenceAttempt,
  type FenceDeviceConfig,
} from "../../../../src/model/mod.ts";
import { fenceDevice } from "../../../support/fence_device.ts";

const N1 = asNodeName("n1");
const N2 = asNodeName("n2");

const device = (name: string, changes: Partial<FenceDeviceConfig> = {}): FenceDeviceConfig =>
  fenceDevice(name, [N1, N2], changes);

const attempt = (changes: Partial<FenceAttempt> = {}): FenceAttempt => ({
  id: { epoch: { counter: 1, node: N1, generation: 1 }, serial: 1 },
  target: N1,
  generation: 3,
  action: "off",
  device: asFenceDeviceName("power"),
  by: N2,
  because: "it has fallen silent",
  state: "done",
  why: "",
  wall: 0,
  took: 0,
  ...changes,
});

const proves = (devices: readonly FenceDeviceConfig[], changes: Partial<FenceAttempt> = {}) =>
  doesAttemptProveNodeFenced({ ...DEFAULT_FENCING_CONFIG, devices }, attempt(changes));

Deno.test("if a fencing level has only one device, that device's successful off or reboot proves that the node is off", () => {
  assertEquals(proves([device("power"), device("spare", { level: 2 })]), true);
  assertEquals(proves([device("power")], { action: "reboot" }), true);
});

Deno.test("a node does not count as powered off after a failed fence operation, an unfinished operation or a power-on", () => {
  assertEquals(proves([device("power")], { state: "failed" }), false);
  assertEquals(proves([device("power")], { state: "underWay" }), false);
  assertEquals(proves([device("power")], { action: "on" }), false);
});

Deno.test("if a fencing level has two devices for a node, the node does not count as off after only one device succeeds", () => {
  assertEquals(proves([device("power"), device("second")]), false);
  assertEquals(proves([device("power"), device("other", { targets: { [N2]: "n2" } })]), true);
});

Deno.test("with verify = true, a node counts as off only after the fence device's status action confirms it", () => {
  assertEquals(proves([device("power", { verify: true })]), false);
  assertEquals(proves([device("power", { verify: true })], { action: "status" }), true);
});

Deno.test("a call to a fence device that is no longer configured does not prove that the target is off", () => {
  assertEquals(proves([]), false);
});
