import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { PingNodeReachabilityTracker } from "../../../../src/engine/membership/mod.ts";
import { asInstant, asPingNodeName, type PingConfig } from "../../../../src/model/mod.ts";

const GATE = asPingNodeName("gate");
const CONFIG: readonly PingConfig[] = [
  { name: GATE, addresses: ["192.0.2.1"], interval: 1000, deadping: 10_000 },
];

/** `PingNodeReachabilityTracker` with one ping node, and helpers that deliver its replies. */
class Gate {
  readonly pings = new PingNodeReachabilityTracker(CONFIG, asInstant(0));

  answers(...at: readonly number[]): readonly string[] {
    return at.flatMap((each) => {
      this.pings.answered(GATE, asInstant(each));
      return this.tick(each);
    });
  }

  tick(at: number): readonly string[] {
    return this.pings.tick(asInstant(at)).map((event) =>
      event.kind === "ping" ? `${event.ping} ${event.reached} ${event.silent}` : event.kind
    );
  }

  get reached(): boolean | undefined {
    return this.pings.states[GATE];
  }
}

Deno.test("a ping node's state is unknown until its first reply, which marks it reachable without logging an event", () => {
  const gate = new Gate();
  assertEquals(gate.tick(9999), []);
  assertEquals(gate.reached, undefined);
  assertEquals(gate.answers(9999), []);
  assertEquals(gate.reached, true);
});

Deno.test("if a ping node sends no reply within deadping after the daemon starts, it is marked unreachable", () => {
  const gate = new Gate();
  assertEquals(gate.tick(10_000), ["gate false 10000"]);
  assertEquals(gate.reached, false);
});

Deno.test("if a ping node does not reply within the deadping timeout, hb reports it as unreachable exactly once", () => {
  const gate = new Gate();
  gate.answers(1000);
  assertEquals(gate.tick(10_999), []);
  assertEquals(gate.tick(11_000), ["gate false 10000"]);
  assertEquals(gate.tick(12_000), []);
});

Deno.test("an unreachable ping node recovers after it has replied for half of deadping", () => {
  const gate = new Gate();
  gate.tick(10_000);
  assertEquals(gate.answers(20_000, 21_000, 22_000, 24_000, 24_999), []);
  assertEquals(gate.answers(25_000), ["gate true 0"]);
});

Deno.test("a ping node stays marked as unreachable if it replies only sporadically", () => {
  const gate = new Gate();
  gate.tick(10_000);
  assertEquals(gate.answers(20_000, 25_000, 30_000, 36_000, 41_000, 60_000), []);
  assertEquals(gate.reached, false);
});

Deno.test("if the local daemon is paused, the pause does not count towards a ping node's deadping timeout", () => {
  const gate = new Gate();
  gate.answers(1000);
  gate.pings.discountPause(60_000, asInstant(61_500));
  assertEquals(gate.tick(61_500), []);
  assertEquals(gate.tick(71_000), ["gate false 10000"]);
});

Deno.test("a configuration reload keeps the reachability state of each ping node that is still configured", () => {
  const gate = new Gate();
  gate.answers(1000);
  const other = { ...CONFIG[0]!, name: asPingNodeName("other") };
  gate.pings.configure([...CONFIG, other], asInstant(2000));
  assertEquals(gate.pings.states, { [GATE]: true });
  gate.pings.configure([other], asInstant(3000));
  assertEquals(gate.pings.states, {});
});

Deno.test("for any pattern of replies, at least half of deadping passes between two state changes of a ping node", async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 15_000 }), { maxLength: 60 }), (gaps) => {
      const gate = new Gate();
      const changes: number[] = [];
      let at = 0;
      const tick = (now: number) => {
        if (gate.tick(now).length > 0) changes.push(now);
      };
      for (const gap of gaps) {
        const next = at + gap;
        for (let due = gate.pings.deadline(); due < next; due = gate.pings.deadline()) {
          tick(due);
          assert(gate.pings.deadline() > due);
        }
        at = next;
        gate.pings.answered(GATE, asInstant(at));
        tick(at);
      }
      for (const [index, when] of changes.entries()) {
        assert(index === 0 || when - changes[index - 1]! >= 5000, changes.join());
      }
    }),
  );
});
