/**
 * Tests faults after `hb fence confirm --override-quorum`. That command gives quorum to the only
 * surviving node of a three-node cluster.
 */
import { assertEquals } from "@std/assert";
import { replaySequence } from "../enumeration/explore.ts";

for (const shape of ["three", "witness-fenced"]) {
  for (const steps of ["restart:n1,start:n2", "start:n2,partition:n1,start:n3"]) {
    const sequence = `${shape}/crash:n2,crash:n3,override,${steps}`;
    Deno.test(`simulator: faults after hb fence confirm --override-quorum violate no invariant: ${sequence}`, () =>
      assertEquals(replaySequence(sequence, false).violation, null));
  }
}
