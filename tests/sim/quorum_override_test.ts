/** Tests sequences of faults that follow a quorum override on the last surviving node of three. */
import { assertEquals } from "@std/assert";
import { replaySequence } from "./enumeration/explore.ts";

for (const shape of ["three", "witness-fenced"]) {
  for (const steps of ["restart:n1,start:n2", "start:n2,partition:n1,start:n3"]) {
    const sequence = `${shape}/crash:n2,crash:n3,override,${steps}`;
    Deno.test(`simulator: no rule is violated after the quorum override in ${sequence}`, () =>
      assertEquals(replaySequence(sequence, false).violation, null));
  }
}
