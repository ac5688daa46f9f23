import { assertEquals } from "@std/assert";
import { decisionsIn, diffDecisions } from "./decisions.ts";
import { violationsOf } from "./fuzz.ts";

const text = (actions: readonly string[], resources: readonly string[]) =>
  [
    "Current cluster status:",
    "  * Full List of Resources:",
    "    * Clone Set: us [u] (unique):",
    "      * u:0\t(ocf:pacemaker:Dummy):\t Starting n1",
    "Transition Summary:",
    "Executing Cluster Transition:",
    ...actions.map((action) => `  * ${action}`),
    "Revised Cluster Status:",
    "  * Full List of Resources:",
    ...resources,
  ].join("\n");

const single = (state: string) => [`    * a\t(ocf:pacemaker:Dummy):\t ${state}`];

Deno.test("the decisions of a simulation are its fencing, its real actions and the placement", () => {
  const actions = [
    "Fencing n3 (reboot)",
    "Pseudo action:   dbs_promote_0",
    "Resource action: db:1            promote on n2",
    "Resource action: db:1            monitor=1000 on n2",
    "Resource action: u:0             start on n1",
    "Resource action: u:0             stop on n1",
  ];
  const resources = [
    "    * Clone Set: dbs [db] (promotable):",
    "      * db\t(ocf:pacemaker:Stateful):\t FAILED Promoted n4 (blocked)",
    "      * Promoted: [ n2 ]",
    "      * Unpromoted (target-role): [ n1 ]",
    "      * Stopped: [ n3 ]",
    ...single("Started (blocked) [ n1 n2 ]"),
  ];
  assertEquals(decisionsIn(text(actions, resources)), {
    current: ["u:0 started n1"],
    fencing: ["reboot n3"],
    actions: ["promote db n2", "stop u:0 n1"],
    placement: [
      "a started n1",
      "a started n2",
      "dbs promoted n2",
      "dbs promoted n4",
      "dbs started n1",
    ],
  });
});

Deno.test("diffDecisions lists the differing decisions under their aspect", () => {
  const ours = decisionsIn(text([], single("Stopped")));
  const theirs = decisionsIn(text(["Resource action: a start on n1"], single("Started n1")));
  assertEquals(diffDecisions(ours, ours), []);
  assertEquals(diffDecisions(ours, theirs), [
    "actions:",
    "  -start a n1",
    "placement:",
    "  -a started n1",
  ]);
});

Deno.test("another node is no violation, but a second copy, other fencing or an overlooked resource is", () => {
  const theirs = {
    current: ["a started n1"],
    fencing: ["reboot n1"],
    actions: ["start a n2"],
    placement: ["a started n2"],
  };
  const found = (ours: Partial<typeof theirs>) => violationsOf({ ...theirs, ...ours }, theirs);
  assertEquals(found({ actions: ["start a n3"], placement: ["a started n3"] }), []);
  assertEquals(found({ current: [] }), ["hb overlooks a started n1"]);
  assertEquals(found({ fencing: [] }), ["hb fences other nodes"]);
  assertEquals(found({ actions: ["stop a n1"] }), ["stop a n1: node is fenced"]);
  assertEquals(found({ placement: ["a started n2", "a started n3"] }), [
    "start a n2: it also runs on another node",
  ]);
});
