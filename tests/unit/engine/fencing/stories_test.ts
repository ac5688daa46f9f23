/** The stories of fencing: tests/golden/fencing, one file a case. */
import "../../../support/pure.ts";
import { replay } from "../../../support/replay.ts";
import { tellStory } from "./story.ts";

replay("golden/fencing", tellStory);
