/** Remembers what the attributes of a restart in place no longer show. `duties.ts` gives the turns. */
import {
  type Instant,
  type Millis,
  millisBetween,
  type NodeName,
  type ResourceId,
  RESTART,
  restartAttributeName,
} from "../../../model/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import { dataNodesOf, type View } from "./instances.ts";

/** The agent marks a standby in the primary's next monitor. Its own default interval is 29 s. */
export const STANDBY_WAIT: Millis = 45_000;

export interface RestartProgress {
  /** Includes the nodes that have had their turn, so a lost standby does not make a lone primary. */
  readonly participants: readonly NodeName[];
  /** No turn has begun or ended for `STANDBY_WAIT`. */
  readonly isOverdue: boolean;
  /** This node's monitor is running, and may yet mark a standby that it has missed. */
  readonly isMonitoring: boolean;
}

interface Restart extends Pick<RestartProgress, "participants"> {
  readonly requests: string;
  readonly changedAt: Instant;
}

export class Restarts {
  readonly #restarts = new Map<ResourceId, Restart>();

  constructor(private readonly executor: Pick<Executor, "isMonitoring">) {}

  update(id: ResourceId, { config, attributes }: View, now: Instant): void {
    const open = dataNodesOf(config).flatMap((node) => {
      const request = attributes.dampenedOf(node)[restartAttributeName(id)];
      return request === RESTART.due || request === RESTART.running ? { node, request } : [];
    });
    if (open.length === 0) return void this.#restarts.delete(id);
    const [last, requests] = [this.#restarts.get(id), JSON.stringify(open)];
    if (requests === last?.requests) return;
    const participants = new Set([...last?.participants ?? [], ...open.map(({ node }) => node)]);
    this.#restarts.set(id, { participants: [...participants], requests, changedAt: now });
  }

  progressOf(id: ResourceId, now: Instant): RestartProgress {
    const { participants = [], changedAt = now } = this.#restarts.get(id) ?? {};
    const isOverdue = millisBetween(changedAt, now) >= STANDBY_WAIT;
    return { participants, isOverdue, isMonitoring: this.executor.isMonitoring(id) };
  }
}
