/** Node attributes: replication, lifetime and size limits. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { nodes } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

const [N1, N2, N3] = nodes(3) as [
  ReturnType<typeof nodes>[number],
  ReturnType<typeof nodes>[number],
  ReturnType<typeof nodes>[number],
];

const settled = () => Rig.settled({ nodes: 3, alone: ["db"] });

/** Returns the attributes of `node` as the node `observer` knows them. */
const known = (rig: Rig, observer: typeof N1, node: typeof N1) =>
  rig.daemons.get(observer)!.node.snapshot(rig.now).nodes.find(({ name }) => name === node)!
    .attributes;

function set(
  rig: Rig,
  observer: typeof N1,
  node: typeof N1,
  value: string | null,
  scope: "reboot" | "forever" | "utilization" = "reboot",
): string | null {
  return rig.sendRequest(observer, { kind: "attribute", node, name: "master-db", value, scope });
}

Deno.test("if a node sets its own attribute, the value is visible locally immediately and is then replicated to its peers", () => {
  const rig = settled();
  assertEquals(set(rig, N1, N1, "100"), null);
  assertEquals(known(rig, N1, N1).transient, { "master-db": "100" });
  rig.run(10);
  assertEquals(known(rig, N3, N1).transient, { "master-db": "100" });
  set(rig, N1, N1, null);
  rig.run(10);
  assertEquals(known(rig, N3, N1).transient, {});
});

Deno.test("if a node sets a peer's attribute, it shows the value immediately and resends the update until the peer has it", () => {
  const rig = settled();
  rig.network.cut(N1, N2);
  assertEquals(set(rig, N1, N2, "5"), null);
  assertEquals(known(rig, N1, N2).transient, { "master-db": "5" });
  rig.run(100);
  assertEquals(known(rig, N2, N2).transient, {});
  rig.network.heal();
  rig.run(500);
  assertEquals(known(rig, N2, N2).transient, { "master-db": "5" });
  assertEquals(known(rig, N3, N2).transient, { "master-db": "5" });
  rig.steps.length = 0;
  rig.run(1000);
  assertEquals(rig.messagesSentBy(N1).filter(({ kind }) => kind === "write"), []);
});

Deno.test("attribute writes to another node are applied in the order in which they were made", () => {
  const rig = settled();
  for (const value of ["1", "2", "3"]) set(rig, N1, N3, value);
  rig.run(10);
  assertEquals(known(rig, N3, N3).transient, { "master-db": "3" });
  set(rig, N2, N3, "4");
  rig.run(10);
  assertEquals(known(rig, N1, N3).transient, { "master-db": "4" });
});

Deno.test("an attribute value can be incremented with ++ and +=", () => {
  const rig = settled();
  for (const value of ["x++", "x++", "x+=5"]) set(rig, N1, N1, value);
  assertEquals(known(rig, N1, N1).transient, { "master-db": "7" });
});

Deno.test("transient attributes survive a daemon restart but not a reboot", () => {
  const rig = settled();
  set(rig, N1, N1, "100");
  set(rig, N1, N1, "on", "forever");
  rig.kill(N1);
  rig.start(N1);
  assertEquals(known(rig, N1, N1).transient, { "master-db": "100" });
  rig.crash(N1);
  rig.start(N1);
  const { transient, permanent } = known(rig, N1, N1);
  assertEquals([transient, permanent], [{}, { "master-db": "on" }]);
});

Deno.test("a clean shutdown clears the node's transient attributes", () => {
  const rig = settled();
  set(rig, N1, N1, "100");
  rig.sendInput(N1, { kind: "leave" });
  rig.run(1000);
  assertEquals(rig.host(N1).disk.saved?.attributes, {});
  rig.start(N1);
  rig.run(3000);
  assertEquals(known(rig, N2, N1).transient, {});
});

Deno.test("setting a transient attribute has no effect for an offline node, and fails for an unknown node", () => {
  const rig = settled();
  rig.crash(N2);
  rig.run(5000);
  assertEquals(set(rig, N1, N2, "1"), null);
  assertEquals(known(rig, N1, N2).transient, {});
  assertEquals(
    set(rig, N1, "n9" as typeof N1, "1"),
    "There is no node n9; the nodes are n1, n2, n3",
  );
});

Deno.test("permanent attributes, utilization and cluster properties reach every node", () => {
  const rig = settled();
  set(rig, N1, N2, "sync", "forever");
  set(rig, N1, N2, "8", "utilization");
  rig.sendRequest(N1, { kind: "property", name: "db_REPL_INFO", value: "n1|file|4" });
  rig.run(10);
  const { permanent, utilization } = known(rig, N3, N2);
  assertEquals([permanent, utilization], [{ "master-db": "sync" }, { "master-db": "8" }]);
  const { properties } = rig.daemons.get(N3)!.node.snapshot(rig.now);
  assertEquals(properties["db_REPL_INFO"], "n1|file|4");
  assertEquals(properties["no-quorum-policy"], "stop");
});

Deno.test("invalid or oversized attribute names and values are refused", () => {
  const rig = settled();
  const ask = (name: string, value: string, scope: "reboot" | "forever") =>
    rig.sendRequest(N1, { kind: "attribute", node: N1, name, value, scope }) === null;
  assertEquals(ask("constructor", "1", "reboot"), false);
  assertEquals(ask("x".repeat(256), "1", "reboot"), false);
  assertEquals(ask("x", "v".repeat(4097), "reboot"), false);
  assertEquals(ask("x".repeat(250), "1", "forever"), false);
  assertEquals(ask("x/y", "1", "forever"), true);
  for (const scope of ["reboot", "forever"] as const) {
    for (const name of ["", "a b", "a\nb", "a\x1b", "a\u2028", "\u202ea", "\ud800", "toString"]) {
      assertEquals(ask(name, "1", scope), false, JSON.stringify(name));
    }
    for (const name of ["master-db:1", "#health-disk", "größe"]) {
      assertEquals(ask(name, "1", scope), true, name);
    }
    for (const value of ["\x00", "\x1b[2J", "\x08", "\udfff"]) {
      assertEquals(ask("x", value, scope), false, JSON.stringify(value));
    }
    // hb accepts these unusual values because Pacemaker does. It escapes their control characters
    // when it prints them.
    for (const value of ["", "a\n\tb", "\x9b2J", "\u202e"]) {
      assertEquals(ask("x", value, scope), true, JSON.stringify(value));
    }
  }
  assertEquals(rig.sendRequest(N1, { kind: "property", name: "a\nb", value: "1" }) === null, false);
});

/**
 * An attribute value of 12 KiB, because each character takes three bytes in UTF-8. Five such values
 * fit within a node's 64 KiB limit for attributes, but six do not.
 */
const DENSE = "€".repeat(4096);

const setNamed = (rig: Rig, node: typeof N1, name: string, value: string | null) =>
  rig.sendRequest(N1, { kind: "attribute", node, name, value, scope: "reboot" });

Deno.test("the total encoded size of a node's attributes is limited", () => {
  const rig = settled();
  for (const node of [N1, N2]) {
    for (const name of ["a", "b", "c", "d", "e"]) {
      assertEquals(setNamed(rig, node, name, DENSE), null);
    }
    assertMatch(
      setNamed(rig, node, "f", DENSE) ?? "",
      /^Cannot store attribute f of n[12]: the attributes of a node are limited to 65536 bytes/,
    );
    assertEquals(setNamed(rig, node, "a", "1"), null, "a smaller value is always accepted");
    assertEquals(setNamed(rig, node, "f", DENSE), null);
  }
  rig.run(500);
  assertEquals(Object.keys(known(rig, N3, N2).transient).sort(), ["a", "b", "c", "d", "e", "f"]);
});

Deno.test("the number of pending attribute updates for an unreachable node is limited", () => {
  const rig = settled();
  rig.network.cut(N1, N2);
  const answers = Array.from({ length: 3000 }, (_, at) => [
    setNamed(rig, N2, `x${at}`, "1"),
    setNamed(rig, N2, `x${at}`, null),
  ]).flat();
  assertEquals(answers[0], null);
  assertMatch(
    answers.find((answer) => answer !== null) ?? "",
    /^Too many pending attribute updates: n2 /,
  );
});

Deno.test("saved or received attributes that exceed the size limit are dropped and logged", () => {
  const rig = settled();
  rig.kill(N1);
  const { disk, runtime } = rig.host(N1);
  const many = Object.fromEntries(Array.from({ length: 210 }, (_, at) => [`a${at}`, DENSE]));
  runtime.saved = disk.saved = { ...disk.saved!, attributes: many };
  rig.start(N1);
  rig.run(3000);
  const kept = ["a0", "a1", "a2", "a3", "a4"];
  assertEquals(Object.keys(known(rig, N1, N1).transient), kept);
  assertEquals(Object.keys(known(rig, N2, N1).transient), kept);
  const excess = rig.reports(N1).flatMap((event) => event.kind === "excess" ? [event.why] : []);
  assertMatch(
    excess.join(),
    /a5, and 204 more: the attributes of a node are limited to 65536 bytes/,
  );
  // n1 and n2 both set attributes on n3. Each node's attributes fit within the size limit, but
  // their total exceeds it.
  assertEquals(setNamed(rig, N3, "mine", "1".repeat(4000)), null);
  for (const from of [N1, N2]) {
    for (let at = 0; at < 9; at++) {
      const name = `${from}-${at}`;
      rig.sendRequest(from, {
        kind: "attribute",
        node: N3,
        name,
        value: "1".repeat(4000),
        scope: "reboot",
      });
    }
  }
  rig.run(2000);
  assert(Object.keys(known(rig, N3, N3).transient).length < 19);
  assertEquals(known(rig, N1, N3).transient, known(rig, N3, N3).transient);
  assertEquals(rig.reports(N3).filter(({ kind }) => kind === "excess").length, 1);
});

Deno.test("if one node attribute changes, the node's next report contains only that attribute", () => {
  const rig = settled();
  for (let at = 0; at < 10; at++) setNamed(rig, N1, `x${at}`, "y".repeat(100));
  rig.run(1000);
  rig.steps.length = 0;
  setNamed(rig, N1, "x3", "new");
  rig.run(10);
  setNamed(rig, N1, "x4", null);
  rig.run(10);
  const reported = rig.messagesSentBy(N1).flatMap((one) =>
    one.kind === "report" ? [one.report.attributes] : []
  );
  assertEquals(reported, [{ x3: "new" }, { x4: null }]);
  assertEquals(known(rig, N2, N1).transient["x3"], "new");
  assertEquals(Object.keys(known(rig, N2, N1).transient).length, 9);
});

Deno.test("invalid attributes in the saved state are dropped at startup", () => {
  const rig = settled();
  rig.kill(N1);
  const { disk, runtime } = rig.host(N1);
  const attributes = {
    constructor: "1",
    ["x".repeat(300)]: "1",
    good: "1",
    long: "y".repeat(5000),
  };
  const saved = { ...disk.saved!, attributes: attributes as unknown as Record<string, string> };
  runtime.saved = disk.saved = saved;
  rig.start(N1);
  rig.run(3000);
  assertEquals(known(rig, N2, N1).transient, { good: "1" });
});
