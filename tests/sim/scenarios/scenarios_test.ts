/** Runs the cluster scenarios in tests/sim/scenarios/cases, one per file. */
import { replayGoldenCases } from "../../support/replay.ts";
import { runScenarioScript } from "./script.ts";

replayGoldenCases("sim/scenarios/cases", runScenarioScript);
