/** Defaults for the fields of a `ScheduleInput` that most tests do not set. */
import { NO_RUNTIME_RESOURCE_OVERRIDES } from "../../../../src/model/mod.ts";
import { EMPTY_PLAN_LOOP_DETECTION_STATE } from "../../../../src/engine/scheduler/planner/input/schedule_input.ts";

export const DEFAULT_CLUSTER_STATE = {
  coordinator: null,
  quorum: true,
  hadQuorum: false,
  now: 0,
  definitions: {},
  wishes: NO_RUNTIME_RESOURCE_OVERRIDES,
  moves: {},
  kept: {},
  announce: [],
  lastHolders: {},
  targets: [],
  history: EMPTY_PLAN_LOOP_DETECTION_STATE,
} as const;

/** Defaults for the fields of a node's state that most tests do not set. */
export const DEFAULT_NODE = {
  sameConfig: true,
  unclean: null,
  fenceProblem: null,
  reach: null,
  attributes: {},
  ordered: {},
} as const;
