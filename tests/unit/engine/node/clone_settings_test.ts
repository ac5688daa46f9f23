/**
 * Tests that the scheduler and the executor, which runs the agents, interpret a clone's settings in
 * the same way.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { Rig } from "./rig.ts";

const service = (agent: string, ...keys: readonly string[]): string =>
  ['[[resource]]\nname = "app"', `agent = "${agent}"`, ...keys].join("\n");

const clone = (of: string, ...keys: readonly string[]): string =>
  ['[[clone]]\nname = "apps"', `of = "${of}"`, ...keys].join("\n");

const placement = (rig: Rig): readonly string[] => rig.names.map((name) => rig.runsOn(name).join());

Deno.test("a clone of a systemd unit runs as an anonymous clone even with unique = true", () => {
  const more = [service("systemd:app"), clone("app", "unique = true", "max = 4", "node_max = 2")];
  assertEquals(placement(Rig.settled({ nodes: 3, more })), ["app", "app", "app"]);
});

Deno.test("if a group has a member that is not an OCF resource, its clone is anonymous even with unique = true", () => {
  const group = '[[group]]\nname = "both"\nmembers = ["db", "app"]';
  const more = [service("systemd:app"), group, clone("both", "unique = true")];
  const rig = Rig.settled({ nodes: 3, alone: ["db"], more });
  assertEquals(placement(rig), ["db,app", "db,app", "db,app"]);
});

Deno.test("a cloned resource's `prefer` setting selects the node for an anonymous clone, but is ignored for a unique clone", () => {
  const app = service("ocf:heartbeat:Dummy", 'prefer = ["n3"]');
  const placed = (...keys: readonly string[]) =>
    placement(Rig.settled({ nodes: 3, more: [app, clone("app", "max = 1", ...keys)] }));
  assertEquals(placed(), ["", "", "app"]);
  assertEquals(placed("unique = true"), ["app:0", "", ""]);
});
