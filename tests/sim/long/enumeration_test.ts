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
import { SEQUENCE_BUGS } from "../enumeration/planted.ts";
import { INITIAL_CLUSTERS } from "../enumeration/shapes.ts";
import { runMutated } from "../mutation.ts";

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
    "pgsql-three-fenced/sever:n1",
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

for (const { sequence, finds, ...mutation } of SEQUENCE_BUGS) {
  Deno.test(`simulator: a sequence of faults and commands reveals a deliberately inserted bug (${mutation.bug})`, async () => {
    assertMatch(await runMutated(mutation, ["tests/sim/main.ts", "enumerate", sequence]), finds);
    assertEquals(replaySequence(sequence).violation, null);
  });
}
