/**
 * Compares simulations of small clusters with the output recorded in tests/golden/simulation.
 */
import { assert } from "@std/assert";
import { readCib } from "../../../../src/interop/cib/mod.ts";
import {
  renderSimulationLines,
  simulatePacemakerCluster,
} from "../../../../src/views/simulation/mod.ts";
import { replayGoldenCases } from "../../../support/replay.ts";

replayGoldenCases("golden/simulation", (given) => {
  const read = readCib(given.join("\n"), { now: 1_600_000_000 });
  assert(read.ok);
  return `${renderSimulationLines(simulatePacemakerCluster(read.value.scene)).join("\n")}\n`;
});
