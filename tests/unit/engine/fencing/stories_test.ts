/** Runs the fencing scripts in tests/golden/fencing, one case per file. */
import "../../../support/pure.ts";
import { replayGoldenCases } from "../../../support/replay.ts";
import { runFencingScript } from "./story.ts";

replayGoldenCases("golden/fencing", runFencingScript);
