/** Runs the fencing scripts in tests/golden/fencing, one case per file. */
import "../../../support/pure.ts";
import { replayGoldenCases } from "../../../support/replay.ts";
import { runFencingScript } from "./fencing_script.ts";

replayGoldenCases("golden/fencing", runFencingScript);
