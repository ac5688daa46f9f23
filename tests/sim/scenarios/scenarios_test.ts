/** Runs the cluster scenarios in tests/sim/scenarios/cases, one per file. */
import { replay } from "../../support/replay.ts";
import { play } from "./script.ts";

replay("sim/scenarios/cases", play);
