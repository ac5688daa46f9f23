/** Whole clusters: tests/sim/scenarios/cases, one file a story. */
import { replay } from "../../support/replay.ts";
import { play } from "./script.ts";

replay("sim/scenarios/cases", play);
