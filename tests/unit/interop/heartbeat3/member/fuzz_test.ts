/**
 * Fuzz test: no correctly signed message from the peer crashes a Heartbeat 3 member or stops its
 * heartbeats.
 */
import "../../../../support/pure.ts";
import { Buffer } from "node:buffer";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import {
  buildHeartbeatMessage,
  HeartbeatReliableChannel,
} from "../../../../../src/interop/heartbeat3/protocol/mod.ts";
import { fuzzRuns, TRICKY_STRINGS } from "../../../../support/fuzz.ts";
import { HEARTBEAT_KEYS, HeartbeatPair, N1, N2, NATIVE_KEY, pairConfig } from "./pair.ts";

const TYPES = [
  "status",
  "starting",
  "resource",
  "ask_resources",
  "hb_takeover",
  "ip-request",
  "ip-request-resp",
  "shutdone",
  "stonith",
  "reqnodes",
  "repnodes",
  "NS_ackmsg",
  "NS_rexmit",
  "NS_nak_rexmit",
];

const FIELD_VALUES: Readonly<Record<string, readonly string[]>> = {
  st: ["init", "up", "active", "dead"],
  dt: ["3e8", "0", "ffffffffff"],
  hb: ["member", "leaves"],
  rsc_hold: ["none", "local", "foreign", "all"],
  rtype: ["full"],
  isstable: ["0", "1"],
  info: ["me", "other", "done", "shutdown", "standby", "mach_down"],
  ipaddr: ["Dummy::a", "Dummy::b", "10.0.0.1", "IPaddr::10.0.0.1/24"],
  ok: ["OK"],
  dest: ["n1", "n2"],
  firstseq: ["1", "3"],
  lastseq: ["2", "999999999999"],
  ackseq: ["a"],
};

/** Unusual strings as they appear on the wire, with one character per byte. */
const odd = fc.constantFrom(...TRICKY_STRINGS.filter((text) => text.length < 500))
  .map((text) => Buffer.from(text, "latin1").toString("latin1"));

const message = fc.record({
  t: fc.oneof({ weight: 20, arbitrary: fc.constantFrom(...TYPES) }, odd),
  ...Object.fromEntries(
    Object.entries(FIELD_VALUES).map(([name, words]) => [
      name,
      fc.option(fc.oneof({ weight: 8, arbitrary: fc.constantFrom(...words) }, odd)),
    ]),
  ),
}) as fc.Arbitrary<Record<string, string | null>>;

const RELOAD = ({ config }: HeartbeatPair) => ({
  kind: "reconfigure",
  config: { ...config, heartbeat: null },
  keys: [NATIVE_KEY],
  agents: new Map(),
  text: "",
} as const);

Deno.test("in a Heartbeat 3 cluster, no sequence of messages from the peer crashes hb or stops its heartbeats", async () => {
  await fc.assert(
    fc.property(
      fc.array(
        fc.record({
          message,
          pause: fc.constantFrom(0, 10, 300, 2000),
          deed: fc.constantFrom("none", "none", "none", "give", "take", "fail", "mend", "reload"),
        }),
        { maxLength: 60 },
      ),
      fc.boolean(),
      (steps, legacy) => {
        const pair = new HeartbeatPair(pairConfig({ legacy }));
        const other = new HeartbeatReliableChannel(N2, [N1], 7, HEARTBEAT_KEYS);
        pair.start(N1);
        for (const { message, pause, deed } of steps) {
          if (deed === "give" || deed === "take") {
            pair.ask(N1, { kind: "standby", node: deed === "give" ? N1 : N2, on: true });
          }
          if (deed === "fail") {
            ["n1 stop a1", "n1 start b2"].forEach((one) => pair.failing.add(one));
          }
          if (deed === "mend") pair.failing.clear();
          if (deed === "reload") pair.deliver(N1, RELOAD(pair));
          const bytes = other.write(buildHeartbeatMessage(message), 1_800_000_000_000);
          pair.deliver(N1, { kind: "datagram", link: "bcast:eth0" as never, bytes });
          pair.run(pause);
        }
        const { member, ended } = pair.host(N1);
        // The daemon may have exited only in order to restart (`again`). It does so if a reload
        // switches from Heartbeat 3 mode to hb's native protocol.
        if (ended.length > 0) return assertEquals(ended, ["again"]);
        assert(member !== null && member.deadline() > pair.now);
        assert(member.deadline() <= pair.now + 200);
        assertEquals(member.snapshot(pair.now).units.length, 3);
      },
    ),
    fuzzRuns(150),
  );
});
