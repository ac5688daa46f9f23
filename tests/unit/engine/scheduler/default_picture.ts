/** The parts of a picture, and of a plan's input, that most tests have no need to set. */
import { NO_WISHES } from "../../../../src/model/mod.ts";
import { NO_HISTORY } from "../../../../src/engine/scheduler/planner/input/schedule_input.ts";

export const DEFAULT_PICTURE = {
  coordinator: null,
  quorum: true,
  hadQuorum: false,
  now: 0,
  definitions: {},
  wishes: NO_WISHES,
  moves: {},
  kept: {},
  announce: [],
  lastHolders: {},
  targets: [],
  history: NO_HISTORY,
  shortLived: [],
} as const;

/** The same for a node. */
export const DEFAULT_NODE = {
  sameConfig: true,
  unclean: null,
  fenceProblem: null,
  reach: null,
  attributes: {},
  ordered: {},
} as const;
