/**
 * Checks the notifications that the agents of a clone with `notify = true` receive before and after
 * operations.
 */
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import type { Instant, NodeName, ResourceId } from "../../../src/model/mod.ts";
import { Violation } from "./violation.ts";

const NOTIFIED_ACTIONS = ["start", "stop", "promote", "demote"] as const;

export class NotificationChecker {
  /**
   * The operations for which an agent has received a "pre" notification, and that have not finished
   * yet. Each entry has the form `start of db on n1`.
   */
  readonly #pre = new Set<string>();
  /** The finished operations whose post-notification is still missing. */
  readonly #awaitingPost = new Map<string, AwaitedNotification>();

  onAgent(
    name: NodeName,
    { action, resource, meta }: ResourceAgentOperation,
    outcome: RawAgentRunResult | null,
    now: Instant,
  ): void {
    if (meta["notify"] !== "true") return;
    const key = (operation: string) => `${operation} of ${resource.id} on ${name}`;
    if (action === "notify" && outcome !== null) {
      const operation = meta["notify_operation"] ?? "";
      if (meta["notify_type"] === "pre") this.#pre.add(key(operation));
      else this.#awaitingPost.delete(key(operation));
      return;
    }
    if (!NOTIFIED_ACTIONS.some((one) => one === action)) return;
    // Only operations that the DC dispatched have notifications. An operation that the node began
    // on its own has no `notify_` meta attributes.
    const ordered = Object.keys(meta).some((each) => each.startsWith("notify_"));
    if (outcome === null) {
      if (ordered && action !== "start" && !this.#pre.has(key(action))) {
        throw new Violation(`no notification before the ${key(action)}`);
      }
      return;
    }
    this.#pre.delete(key(action));
    if (action === "stop") {
      for (const one of NOTIFIED_ACTIONS) {
        this.#awaitingPost.delete(key(one));
      }
    }
    if (!ordered || outcome.kind !== "exited" || outcome.status !== 0) return;
    // A stopped instance cannot receive a post-notification.
    if (action !== "stop") this.#awaitingPost.set(key(action), { name, id: resource.id, at: now });
  }

  /**
   * Lists the operations that finished after `since` and have had no "post" notification yet. The
   * members of a partly started group get no notifications, so they are skipped (`isWhole` returns
   * false).
   */
  missing(since: Instant, isWhole: (id: ResourceId, name: NodeName) => boolean): readonly string[] {
    return [...this.#awaitingPost].filter(([, { name, id, at }]) => at > since && isWhole(id, name))
      .map(([what]) => what);
  }
}

interface AwaitedNotification {
  readonly name: NodeName;
  readonly id: ResourceId;
  readonly at: Instant;
}
