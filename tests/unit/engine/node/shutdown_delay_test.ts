import { assert, assertEquals } from "@std/assert";
import { MAX_SHUTDOWN_DELAY } from "../../../../src/engine/node/shutdown_delay.ts";
import type { DatabaseReport, NodeName } from "../../../../src/model/mod.ts";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

/** n1 is the primary, and the standby on n2 has yet to catch up. */
class LaggingPair extends ServiceRig {
  constructor(autoRejoin = false) {
    super({
      nodes: 2,
      alone: ["db"],
      resource: {
        db: ['agent = "ocf:heartbeat:pgsql"', 'params = { rep_mode = "sync" }', 'monitor = "1s"'],
      },
      more: [`[[clone]]\nname = "data"\nof = "db"\npromotable = true\nauto_rejoin = ${autoRejoin}`],
    });
    this.host(n1).scoreAfter = () => "100";
    this.host(n2).scoreAfter = () => "90";
    this.boot().report(n1, { synchronized: [] });
    this.set("db-data-status", "DISCONNECT");
    this.set("db-data-status", "STREAMING|SYNC");
  }

  report(node: NodeName, db: DatabaseReport): void {
    this.sendInput(node, { kind: "databases", facts: { db } });
    this.run(200);
  }

  set(name: string, value: string): void {
    this.sendRequest(n2, { kind: "attribute", node: n2, name, value, scope: "forever" });
    this.run(200);
  }

  /** Shuts n1 down, and returns true if it is still the primary after that time. */
  waits(millis = 2000): boolean {
    if (this.daemons.has(n1)) this.sendInput(n1, { kind: "leave" });
    this.run(millis);
    assertEquals(this.daemons.has(n1), this.host(n1).promoted.size > 0);
    return this.daemons.has(n1);
  }

  get logged(): readonly string[] {
    return this.reports(n1).map(({ kind }) => kind).filter((kind) => kind.startsWith("shutdown"));
  }
}

Deno.test("the shutdown of a primary waits until its replica can take over", () => {
  const pair = new LaggingPair();
  assert(pair.waits(10_000));
  pair.report(n1, { synchronized: ["n2"] });
  assert(!pair.waits());
  assertEquals([pair.host(n2).promoted.size, pair.logged], [1, ["shutdownDelayed"]]);
});

Deno.test("the delay ends long before systemd's timeout, and promotes no outdated replica", () => {
  const pair = new LaggingPair();
  assert(pair.waits(MAX_SHUTDOWN_DELAY - 1000));
  assert(!pair.waits(3000));
  assertEquals(pair.logged, ["shutdownDelayed", "shutdownDelayExpired"]);
  assertEquals(pair.host(n2).promoted.size, 0);
  const unit = Deno.readTextFileSync(new URL("../../../../config/hb.service", import.meta.url));
  assert(Number(/^TimeoutStopSec=(\d+)min/m.exec(unit)?.[1]) * MINUTE > 4 * MAX_SHUTDOWN_DELAY);
});

const NO_REASON_TO_WAIT: Readonly<Record<string, (pair: LaggingPair) => unknown>> = {
  "is current": (pair) => pair.report(n1, { synchronized: ["n2"] }),
  "shuts down too": (pair) => pair.sendInput(n2, { kind: "leave" }),
  "is in standby": (pair) => pair.sendRequest(n2, { kind: "standby", node: n2, on: true }),
  "has broken replication": (pair) => pair.report(n2, { isBroken: true }),
};

for (const [name, change] of Object.entries(NO_REASON_TO_WAIT)) {
  Deno.test(`a shutdown does not wait for a replica that ${name}`, () => {
    for (const hasBegun of [false, true]) {
      const pair = new LaggingPair();
      if (hasBegun) assert(pair.waits());
      change(pair);
      pair.run(200);
      assert(!pair.waits());
      assertEquals(pair.logged, hasBegun ? ["shutdownDelayed"] : []);
    }
  });
}

Deno.test("a shutdown waits for a locked former primary only while auto_rejoin can repair it", () => {
  for (const autoRejoin of [false, true]) {
    const pair = new LaggingPair(autoRejoin);
    pair.agent = (node, { action }) =>
      node === n2 && action === "start"
        ? { kind: "exited", status: 1, output: "", notes: [] }
        : null;
    pair.host(n2).running.clear();
    pair.report(n2, { isLocked: true });
    pair.run(3000);
    assertEquals(pair.waits(), autoRejoin);
    if (!autoRejoin) continue;
    pair.set("rejoin-db", "running");
    assert(pair.waits());
    pair.set("rejoin-db", "disk full");
    assert(!pair.waits());
  }
});
