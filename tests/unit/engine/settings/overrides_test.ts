/**
 * Tests how an administrator's commands, such as standby, maintenance and move, are stored as
 * runtime settings.
 */
import "../../../support/pure.ts";
import { assertEquals, assertStrictEquals } from "@std/assert";
import {
  asNodeName,
  asResourceId,
  asUnitName,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  type RuntimeSettingsByKey,
} from "../../../../src/model/mod.ts";
import {
  addFenceRequestToSettings,
  clearPendingMove,
  describeRuntimeSettingChange,
  isInMaintenance,
  isNodeInStandby,
  nodeToRestartOn,
  pendingCleanupsForNode,
  pendingMoves,
  recordFenceConfirmation,
  type RuntimeOverride,
  runtimeOverridesIn,
  setClusterProperty,
  setNodeAttributeOrUtilization,
  setNodeStandby,
  setPendingCleanup,
  setPendingMove,
  setRuntimeOverride,
  setSettingTimeLimit,
  standbySettingKey,
} from "../../../../src/engine/settings/mod.ts";

const N1 = asNodeName("n1");
const N2 = asNodeName("n2");
const WEB = asUnitName("web");
const VIP = asResourceId("vip");
const withOverrides = (
  settings: RuntimeSettingsByKey,
  ...overrides: readonly RuntimeOverride[]
): RuntimeSettingsByKey =>
  overrides.reduce((all, override) => setRuntimeOverride(all, override, N1, 5), settings);

Deno.test("standby can be set and cleared for one node", () => {
  const on = setNodeStandby({}, N2, true, N1, 5);
  assertEquals([isNodeInStandby(on, N1), isNodeInStandby(on, N2)], [false, true]);
  assertEquals(isNodeInStandby(setNodeStandby(on, N2, false, N1, 5), N2), false);
});

Deno.test("a move request stays in the runtime settings until it is cleared", () => {
  const asked = setPendingMove({}, WEB, null, N1, 5);
  assertEquals(pendingMoves(asked), [{ unit: WEB, to: null }]);
  const chosen = setPendingMove(asked, WEB, N2, N1, 0);
  assertEquals(pendingMoves(chosen), [{ unit: WEB, to: N2 }]);
  assertEquals(pendingMoves(clearPendingMove(chosen, WEB, N1, 0)), []);
});

Deno.test("a cleanup request runs only once, and only on the node that the request specifies", () => {
  const asked = setPendingCleanup({}, [VIP], N1, N2, 5);
  assertEquals(pendingCleanupsForNode(asked, N2, {}), []);
  const [due] = pendingCleanupsForNode(asked, N1, {});
  assertEquals(due?.resource, VIP);
  const done = { [due!.key]: due!.counter };
  assertEquals(pendingCleanupsForNode(asked, N1, done), []);
  assertEquals(
    pendingCleanupsForNode(setPendingCleanup(asked, [VIP], N1, N2, 5), N1, done).length,
    1,
    "once more",
  );
});

Deno.test("a cleanup of all resources on all nodes is stored as a single runtime setting", () => {
  const asked = setPendingCleanup({}, null, null, N1, 5);
  assertEquals(Object.keys(asked).length, 1);
  assertEquals(pendingCleanupsForNode(asked, N2, {}).map(({ resource }) => resource), [null]);
});

Deno.test("the log describes standby, move, cleanup and unknown runtime settings, but not the removal of a move request", () => {
  const described = (settings: ReturnType<typeof setPendingMove>) =>
    Object.entries(settings).map(([key, { value }]) => describeRuntimeSettingChange(key, value));
  assertEquals(described(setNodeStandby({}, N2, true, N1, 5)), ["n2 is in standby"]);
  assertEquals(described(setNodeStandby({}, N2, false, N1, 5)), ["n2 is online"]);
  assertEquals(described(setPendingMove({}, WEB, N2, N1, 5)), ["move web to n2"]);
  assertEquals(described(setPendingMove({}, WEB, null, N1, 5)), ["move web elsewhere"]);
  assertEquals(described(clearPendingMove({}, WEB, N1, 5)), [null]);
  assertEquals(described(setPendingCleanup({}, [VIP], N2, N1, 5)), ["cleanup of vip on n2"]);
  assertEquals(described(setPendingCleanup({}, null, null, N1, 5)), [
    "cleanup of everything on every node",
  ]);
  const later = "pinned/web (a setting of a newer hb version) is";
  assertEquals(describeRuntimeSettingChange("pinned/web", "n1"), `${later} n1`);
  assertEquals(describeRuntimeSettingChange("pinned/web", null), `${later} not set`);
});

Deno.test("target role, managed, restart and maintenance settings are read back as written, and writing null removes them", () => {
  const all = withOverrides(
    {},
    { kind: "target", name: "web", value: "stopped" },
    { kind: "target", name: "db", value: "started" },
    { kind: "managed", name: "vip", value: false },
    { kind: "restart", name: "app", value: N2 },
    { kind: "maintenance", value: true },
    { kind: "nodeMaintenance", node: N2, value: true },
  );
  assertEquals(runtimeOverridesIn(all), {
    targetRoles: { web: "stopped", db: "started" },
    managed: { vip: false },
    restarting: ["app"],
    maintenance: true,
  });
  assertEquals([isInMaintenance(all, N1), isInMaintenance(all, N2)], [false, true]);
  assertEquals(nodeToRestartOn(all, "app"), N2);
  const none = withOverrides(
    all,
    { kind: "target", name: "web", value: null },
    { kind: "target", name: "db", value: null },
    { kind: "managed", name: "vip", value: null },
    { kind: "restart", name: "app", value: null },
    { kind: "maintenance", value: null },
    { kind: "nodeMaintenance", node: N2, value: null },
  );
  assertEquals(runtimeOverridesIn(none), NO_RUNTIME_RESOURCE_OVERRIDES);
  assertEquals(isInMaintenance(none, N2), false);
});

Deno.test("repeating a command gives its runtime setting a newer timestamp, even if the value is unchanged", () => {
  assertStrictEquals(
    withOverrides({}, { kind: "maintenance", value: null })["maintenance"]?.value,
    null,
  );
  const once = withOverrides({}, { kind: "target", name: "web", value: "stopped" });
  const twice = withOverrides(once, { kind: "target", name: "web", value: "stopped" });
  assertEquals([once, twice].map((one) => one["target/web"]?.stamp.counter), [5, 6]);
});

Deno.test("if a runtime setting has a value that only a newer hb version knows, the setting is ignored", () => {
  const stamp = { counter: 1, by: N1 };
  const strange = (value: string) => ({ value, stamp });
  assertEquals(
    runtimeOverridesIn({
      "target/web": strange("promoted"),
      "managed/web": strange("perhaps"),
      maintenance: strange("soon"),
    }),
    NO_RUNTIME_RESOURCE_OVERRIDES,
  );
});

Deno.test("the log describes each change to a target role, managed flag, restart request or maintenance mode", () => {
  const described = (override: RuntimeOverride) =>
    Object.entries(withOverrides({}, override)).map(([key, { value }]) =>
      describeRuntimeSettingChange(key, value)
    );
  assertEquals(described({ kind: "target", name: "web", value: "stopped" }), [
    "web is disabled",
  ]);
  assertEquals(described({ kind: "managed", name: "web", value: false }), ["web is unmanaged"]);
  assertEquals(described({ kind: "restart", name: "web", value: "*" }), ["restart web"]);
  assertEquals(described({ kind: "maintenance", value: true }), ["the cluster is in maintenance"]);
  assertEquals(described({ kind: "nodeMaintenance", node: N2, value: true }), [
    "n2 is in maintenance",
  ]);
  assertEquals(
    ["target/web", "managed/web", "restart/web", "maintenance", "maintenance/n2"]
      .map((key) => describeRuntimeSettingChange(key, null)),
    [
      "web is enabled",
      "web is managed",
      null,
      "the cluster is not in maintenance",
      "n2 is no longer in maintenance",
    ],
  );
});

Deno.test("the keys and values of runtime settings keep the stored format that every hb version can read", () => {
  const n1 = { node: N1, generation: 7 };
  const described = { kind: "attribute", node: N2, name: "a/b", value: "x" } as const;
  const facts = [
    setNodeAttributeOrUtilization({}, described, N1, 5),
    setNodeAttributeOrUtilization(
      {},
      { ...described, kind: "utilization", name: "cpu", value: "4" },
      N1,
      5,
    ),
    setClusterProperty({}, "priority", "9", N1, 5),
  ].map((fact) => fact.ok ? fact.value : {});
  const written = [
    setNodeStandby({}, N2, true, N1, 5),
    setPendingMove({}, WEB, null, N1, 5),
    setPendingMove({}, WEB, N2, N1, 5),
    setPendingCleanup({}, [VIP], N2, N1, 5),
    setPendingCleanup({}, null, null, N1, 5),
    withOverrides({}, { kind: "target", name: "web", value: "stopped" }),
    withOverrides({}, { kind: "managed", name: "web", value: false }),
    withOverrides({}, { kind: "restart", name: "web", value: "*" }),
    withOverrides({}, { kind: "maintenance", value: true }),
    withOverrides({}, { kind: "nodeMaintenance", node: N2, value: true }),
    addFenceRequestToSettings({}, { node: N2, action: "off" }, n1, 5),
    recordFenceConfirmation({}, { node: N2, generation: 9 }, n1, 5),
    setSettingTimeLimit(setNodeStandby({}, N2, true, N1, 5), standbySettingKey(N2), 60_000, N1, 5),
    ...facts,
  ];
  assertEquals(
    written.flatMap(Object.entries).map(([key, { value }]) => `${key} = ${value}`),
    [
      "standby/n2 = on",
      "move/web = *",
      "move/web = n2",
      "cleanup/vip/n2 = asked",
      "cleanup/*/* = asked",
      "target/web = stopped",
      "managed/web = off",
      "restart/web = *",
      "maintenance = on",
      "maintenance/n2 = on",
      "fence/n2 = off 7",
      "confirmed/n2 = 9 7",
      "standby/n2 = on",
      "lifetime/standby/n2 = 65000 60000 6",
      "attribute/n2/a/b = x",
      "utilization/n2/cpu = 4",
      "property/priority = 9",
    ],
  );
});
