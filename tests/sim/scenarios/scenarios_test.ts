/** Whole clusters: tests/golden/scenarios, one file a story. */
import { replay } from "../../support/replay.ts";
import { play } from "./script.ts";

replay("scenarios/told", play);
