/**
 * Holds the operation histories of a CIB. As in crm_simulate, simulated actions can be appended,
 * after which the resources' states are computed again.
 */
import { INFINITY } from "../../../model/mod.ts";
import type {
  OperationHistories,
  ResourceStateOnNode,
  SimulatedHistoryEntry,
} from "../../../engine/scheduler/mod.ts";
import type { XmlElement } from "../element.ts";
import type { CibNode } from "../node.ts";
import type { CibPrimitive } from "../primitive.ts";
import { OPERATION_EXECUTION_STATUS, type OperationHistoryEntry } from "./entry.ts";
import { readResourceStatesFromHistory } from "./facts.ts";
import type { ClusterFactsForOperationReplay } from "./state.ts";

/**
 * The parts of a CIB that are needed to interpret its operation histories. The node states here
 * reflect only the `node_state` elements. They do not yet show nodes that are unclean because of a
 * failed operation.
 */
export interface CibOperationHistoryInput extends ClusterFactsForOperationReplay {
  readonly states: readonly XmlElement[];
  readonly primitives: ReadonlyMap<string, CibPrimitive>;
}

export class CibOperationHistories implements OperationHistories {
  #facts: readonly ResourceStateOnNode[] | null = null;

  constructor(private readonly source: CibOperationHistoryInput) {}

  facts(): readonly ResourceStateOnNode[] {
    return this.#facts ??= this.#readFacts();
  }

  #readFacts(): readonly ResourceStateOnNode[] {
    const { source } = this;
    // Interpreting a history can mark a node as unclean, so work on copies.
    const nodes = source.nodes.map((node) => ({ ...node }));
    return readResourceStatesFromHistory({ ...source, nodes }, source.states, source.primitives);
  }

  after(steps: readonly SimulatedHistoryEntry[]): CibOperationHistories {
    if (steps.length === 0) return this;
    const { source } = this;
    const fenced = new Set<string>();
    const records = source.records.copy();
    for (const step of steps) {
      if (step.kind === "fenced") {
        fenced.add(step.node);
        records.forget(step.node);
      } else {
        const { node, names, agent } = step;
        records.add(node, names, agent, (known) => entryOf(step, known));
      }
    }
    const nodes = source.nodes.map((node) => fenced.has(node.name) ? switchedOff(node) : node);
    return new CibOperationHistories({ ...source, nodes, records });
  }
}

const switchedOff = (node: CibNode): CibNode => ({
  ...node,
  seen: true,
  online: false,
  unclean: null,
  pending: false,
  shutdown: false,
  expectedUp: false,
  score: -INFINITY,
  attributes: new Map(node.permanent),
});

/** Creates the history entry of a simulated action that succeeded after all recorded operations. */
function entryOf(
  { names, task, interval, expects, migration }: SimulatedHistoryEntry & { kind: "done" },
  known: readonly OperationHistoryEntry[],
): OperationHistoryEntry {
  const callId = known.reduce((highest, one) => Math.max(highest, one.callId), 0) + 1;
  const [name = ""] = names.slice(-1);
  const key = `${name}_${task}_${interval}`;
  const transition = `${callId}:-1:${expects}:${SIMULATED}`;
  const attributes: Record<string, string> = { "transition-magic": `0:${expects};${transition}` };
  if (migration !== undefined) {
    attributes["migrate_source"] = migration.source;
    attributes["migrate_target"] = migration.target;
  }
  return {
    element: { name: "lrm_rsc_op", attributes, children: [] },
    id: interval > 0 ? key : `${name}_last_0`,
    task,
    interval,
    callId,
    execution: OPERATION_EXECUTION_STATUS.done,
    exit: expects,
    expected: expects,
    changed: LATER,
    key,
    onNode: null,
    current: true,
  };
}

const SIMULATED = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

/**
 * The timestamp of simulated operation history entries, in seconds since 1970. It is later than
 * that of any real entry.
 */
const LATER = 0x7fff_ffff;
