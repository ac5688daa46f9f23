/**
 * Runs a fixed subset of the enumerated sequences of faults and commands. `deno task sim enumerate`
 * runs all of them.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  allSequences,
  type NamedSequenceResult,
  replaySequence,
  runRandomSequence,
} from "../enumeration/explore.ts";
import { INITIAL_CLUSTERS } from "../enumeration/shapes.ts";
import { runMutated, type SourceMutation } from "../mutation.ts";

const SAMPLES = 8;

const failuresIn = (results: readonly NamedSequenceResult[]): readonly string[] =>
  results.flatMap(({ name, violation }) => violation === null ? [] : `${name}: ${violation}`);

Deno.test("simulator: sequences of two faults or commands violate no invariant in a two-node cluster with fencing", () => {
  const results = [...allSequences("two-fenced", 2, { index: 0, count: 2 })];
  assert(results.length > 150, `only ${results.length} sequences`);
  assertEquals(failuresIn(results), []);
});

Deno.test("simulator: random sequences of four faults or commands violate no invariant in any cluster setup", () => {
  const results = Object.keys(INITIAL_CLUSTERS).flatMap((shape) =>
    Array.from({ length: SAMPLES }, (_, seed) => runRandomSequence(shape, 4, seed))
  );
  assertEquals(failuresIn(results), []);
});

Deno.test("simulator: sequences of faults and commands that revealed bugs in the past violate no invariant", () => {
  const names = [
    "two/maintenance:all,manual-move:n2,end-maintenance:n2",
    "two/maintenance:n1,move:n2,end-maintenance:n1",
    "two/fill:n1,crash:n2,standby:n1",
    "two/partition:n1,stop:n2,set",
    "two-fenced/stop:n2,add:n3,restart:n1",
    "two-fenced/crash:n1,confirm:n1,restart:n2",
    "two-fenced/crash:n2,reboot:n1,confirm:n2",
    "three/stop:n1,copy",
    "redis-two-fenced/glitch-data:n2",
    "pgsql-two-fenced/lag:n2,move:n2",
    "pgsql-three-fenced/lag:n2,lag:n3,lose-ping:n1",
    "group-two-fenced/glitch-fs:n2,break-db:n1",
    "redis-three/jam-data:n1,standby:n1",
    "group-three/kill-fs:n1,restart:n1",
    "pgsql-three-fenced/crash:n3,fail-check:n1",
    "pgsql-three-fenced/break-db:n1,lose-ping:n2",
    "pgsql-two-fenced/stop:n2,crash:n1,start:n2,confirm:n1,accept-loss:n2",
    "redis-two-fenced/stop:n1",
    "redis-three/crash:n2",
    "three-fenced/maintenance,stop:n3,manual-move:n3,end-maintenance",
    "three-fenced/maintenance,stop:n1,rename,upgrade,end-maintenance",
    "stateless-three-fenced/glitch-vip:n2,fail-check:n1",
    "stateless-three-fenced/restart:n1,fail-check:all",
    "redis-two-fenced/kill-data:n1",
    "redis-two-fenced/ban:n1,fail-check:n1,glitch-data:n2,lag:n1",
    "redis-two-fenced/kill-db:n1,set,crash:n1,rename",
    "pgsql-three-fenced/stop:n3,jam-data:n1,fail-promote:n2,stop:n2",
    "pgsql-two-fenced/stop:n2,kill-data:n1",
    "pgsql-two-fenced/jam-data:n1,move:n2,jam-db:n2,glitch-data:n2",
    "group-two-fenced/kill-fs:n1,reboot:n1",
    "two-fenced/crash:n1,maintenance,copy",
    "two/hang:n2,reboot:n1,resume:n2",
    "two-fenced/crash:n2,maintenance:n1,copy",
    "group-two-fenced/stop:n2,fill:n2,rename,start:n2,move:n2,restart:n2",
  ];
  assertEquals(failuresIn(names.map((name) => replaySequence(name))), []);
});

const PLANTED: readonly (SourceMutation & { readonly sequence: string; readonly finds: RegExp })[] =
  [
    {
      bug: "a node starts a resource from a superseded configuration",
      file: "src/engine/reconfiguration/installer.ts",
      guards: [["this.#activate(entry.id, text)", "this.loaded.pass(entry)"]],
      sequence: "three/stop:n1,fill:n1,set",
      finds: /^lost: .* a later revision$/m,
    },
    {
      bug: "a node that cannot write cluster.toml does not take over",
      file: "src/engine/reconfiguration/installer.ts",
      guards: [["this.#standIn !== entry.id", "false"]],
      sequence: "two/stop:n2,fill:n2,rename,start:n2",
      finds: /^unavailable:/m,
    },
    {
      bug: "a node that missed the addition of a node assumes that the new node runs nothing",
      file: "src/engine/node/node.ts",
      guards: [["added: isJoint ? added : [],", "added: config.nodes.map(({ name }) => name),"]],
      sequence: "two-fenced/stop:n1,add:n3,move:n3",
      finds: /^split brain:/m,
    },
    {
      bug: "a restarted daemon forgets a clean shutdown",
      file: "src/engine/node/node_entries.ts",
      guards: [["this.#entries = saved;", "this.#entries = {};"]],
      sequence: "two-fenced/maintenance:n1,stop:n1,upgrade",
      finds: /^needless: .* known to be off$/m,
    },
    {
      bug: "a primary that has lost its data is promoted again",
      file: "src/engine/node/replicas/survivors.ts",
      guards: [["runs === undefined ||", "true ||"]],
      sequence: "redis-two-fenced/kill-data:n1",
      finds: /^stale: n1 promotes data without/m,
    },
    {
      bug: "a synchronous standby is outdated after deadtime",
      file: "src/engine/node/replicas/recorder.ts",
      guards: [["!database?.isSynchronous ||", "true ||"]],
      sequence: "pgsql-three-fenced/crash:n2,crash:n1,start:n2",
      finds: /^unavailable:/m,
    },
    {
      bug: "a standby with a backlog counts as synchronous",
      file: "src/model/databases/pgsql_database.ts",
      guards: [["synchronized.includes(node.toLowerCase())", "true"]],
      sequence: "pgsql-three-fenced/backlog:n3,stop:n2,kill-data:n1",
      finds: /^stale: n3 promotes data without/m,
    },
    {
      bug: "a restored standby counts as a survivor",
      file: "src/engine/node/replicas/election.ts",
      guards: [['own.holding.kind === "live"', "true"]],
      sequence: "pgsql-two-fenced/restore:n2",
      finds: /^stale: n2 promotes data without/m,
    },
    {
      bug: "node maintenance ends without new probes",
      file: "src/engine/node/resources/manual_control.ts",
      guards: [["active.length === 0 && !this.#inMaintenance.has(node)", "true"]],
      sequence: "three-fenced/maintenance:all,manual-move:n2",
      finds: /^split brain:/m,
    },
  ];

for (const { sequence, finds, ...mutation } of PLANTED) {
  Deno.test(`simulator: a sequence of faults and commands reveals a deliberately inserted bug (${mutation.bug})`, async () => {
    assertMatch(await runMutated(mutation, ["tests/sim/main.ts", "enumerate", sequence]), finds);
    assertEquals(replaySequence(sequence).violation, null);
  });
}
