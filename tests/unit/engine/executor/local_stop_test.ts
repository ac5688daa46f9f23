/** The order in which a node stops its resources without a DC. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import {
  deriveResourceExecutorConfig,
  localStopOrder,
} from "../../../../src/engine/executor/mod.ts";
import { asInstant, asNodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { ExecutorRig, exited, OK } from "./executor_rig.ts";

interface Case extends Partial<ClusterShape> {
  /** The exit status of each probe; 0 by default. */
  readonly probes?: Readonly<Record<string, number>>;
  /** The resource whose probe is still running when the node begins to stop its resources. */
  readonly probing?: string;
}

/**
 * Stops all resources in the way that a node does if it has no DC. Returns one string for each
 * round of concurrent operations, in order.
 */
function rounds({ probes = {}, probing, ...shape }: Case): readonly string[] {
  const config = clusterConfig({ nodes: 2, defaults: ['monitor = "off"'], ...shape });
  const rig = new ExecutorRig([]);
  rig.executor.configure(
    deriveResourceExecutorConfig(config, new Map(), asNodeName("n1")),
    asInstant(0),
  );
  const finish = (except?: string): void => {
    for (const { id, action, resource } of [...rig.running.values()]) {
      if (resource.id === except) continue;
      rig.end(action === "probe" ? exited(probes[resource.id] ?? 0) : OK, id);
    }
  };
  rig.tick();
  finish(probing);
  const found: string[] = [];
  while (!rig.executor.stopLocally(localStopOrder(config), () => false)) {
    const running = [...rig.tick().running.values()];
    assert(
      running.length > 0 && found.length < 20,
      `the local stop hangs after ${found.join("; ")}`,
    );
    found.push(running.map(({ action, resource }) => `${action} ${resource.id}`).sort().join(", "));
    finish();
  }
  return found;
}

const order = (first: string, then: string, more = ""): string =>
  `[[order]]\nfirst = "${first}"\nthen = "${then}"\n${more}`;
const DISK = '[[clone]]\nname = "disk"\nof = "drbd"\npromotable = true';
const VIP = ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24", interface = "eth0" }'];

Deno.test("when a node stops resources without a DC, it obeys a chain of order constraints even if the middle resource is already stopped", () => {
  const chain = { alone: ["a", "b", "c", "x"], more: [order("a", "b"), order("b", "c")] };
  assertEquals(rounds(chain), ["stop c, stop x", "stop b", "stop a"]);
  assertEquals(rounds({ ...chain, probes: { b: 7 } }), ["stop c, stop x", "stop a"]);
});

Deno.test("when a node stops resources without a DC, it removes the virtual IP immediately, and demotes DRBD only after unmounting the file system", () => {
  assertEquals(
    rounds({
      alone: ["drbd"],
      groups: ["sql: fs vip db"],
      resource: { vip: VIP },
      more: [DISK, order("disk:promote", "sql:start")],
      probes: { drbd: 8 },
    }),
    ["stop db, stop vip", "stop fs", "demote drbd", "stop drbd"],
  );
});

Deno.test("when a node stops resources without a DC, it obeys order constraints between resource sets", () => {
  const any = '{ resources = ["a", "b"], sequential = false, require_all = false }';
  const more = [`[[order]]\nsets = [${any}, ["c", "d"]]`];
  assertEquals(rounds({ alone: [..."abcd"], more }), ["stop d", "stop c", "stop a, stop b"]);
});

Deno.test("when a node stops resources without a DC, it stops all instances of a dependent clone before the resource they depend on", () => {
  const clone = '[[clone]]\nname = "bs"\nof = "b"\nunique = true\nnode_max = 2';
  const more = [clone, order("a", "bs")];
  assertEquals(rounds({ alone: ["a", "b"], more }), ["stop b:0, stop b:1", "stop a"]);
});

Deno.test("when a node stops resources without a DC, it obeys an asymmetrical order constraint only if the constraint orders stop actions", () => {
  const by = (first: string, then: string): readonly string[] =>
    rounds({ alone: ["a", "b"], more: [order(first, then, "symmetrical = false")] });
  assertEquals(by("a", "b"), ["stop a, stop b"]);
  assertEquals(by("a:stop", "b:stop"), ["stop a", "stop b"]);
});

Deno.test("when a node stops resources without a DC, it obeys an optional order constraint unless a mandatory constraint contradicts it", () => {
  const [alone, optional] = [["a", "b"], order("b", "a", 'kind = "optional"')];
  assertEquals(rounds({ alone, more: [optional] }), ["stop a", "stop b"]);
  assertEquals(rounds({ alone, more: [optional, order("a", "b")] }), ["stop b", "stop a"]);
});

Deno.test("when a node stops resources without a DC, it waits for a dependent resource's running probe, then stops that resource first", () => {
  const found = rounds({ alone: ["a", "b"], more: [order("a", "b")], probing: "b" });
  assertEquals(found, ["probe b", "stop b", "stop a"]);
});

Deno.test("if a probe finds a promoted instance while a node stops resources without a DC, the node demotes it before stopping it", () => {
  const found = rounds({ alone: ["drbd"], more: [DISK], probing: "drbd", probes: { drbd: 8 } });
  assertEquals(found, ["probe drbd", "demote drbd", "stop drbd"]);
});
