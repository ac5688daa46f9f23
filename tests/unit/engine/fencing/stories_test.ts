/** Runs the fencing scripts in tests/golden/fencing, one case per file. */
import "../../../support/pure.ts";
import { replay } from "../../../support/replay.ts";
import { tellStory } from "./story.ts";

replay("golden/fencing", tellStory);
