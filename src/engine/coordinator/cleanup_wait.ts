/**
 * Delays planning while a cleanup (a reset of fail counts) has reached only some nodes. Otherwise
 * the plan would move resources away from a node whose fail count is about to be reset.
 *
 * A cleanup request is a runtime setting. A node performs the cleanup as soon as it receives that
 * setting, and includes its settings in its next report to the DC. Once the report contains the
 * request, the DC knows that the cleanup is done.
 */
import {
  type ClusterNodeState,
  type Instant,
  instantAfter,
  isMember,
  type Millis,
  NEVER,
  type NodeName,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import { pendingCleanupsForNode } from "../settings/mod.ts";

export interface FailcountCleanupBarrierInput {
  readonly settings: RuntimeSettingsByKey;
  /** Returns the runtime settings that the node included in its last report. */
  readonly settingsOf: (node: NodeName) => RuntimeSettingsByKey;
}

export class FailcountCleanupBarrier {
  #awaited: ReadonlySet<string> = new Set();
  #settings: RuntimeSettingsByKey = {};
  #until: Instant = NEVER;

  /**
   * True if an administrator has requested a cleanup (a reset of fail counts) since the last call.
   */
  hasNewRequest(settings: RuntimeSettingsByKey, nodes: readonly ClusterNodeState[]): boolean {
    const before = this.#settings;
    this.#settings = settings;
    return before !== settings &&
      nodes.some(({ name }) => newCleanups(settings, before, name).length > 0);
  }

  deadline(now: Instant): Instant {
    return this.#awaited.size > 0 && this.#until > now ? this.#until : NEVER;
  }

  /**
   * Whether the DC must delay planning, because a node has not yet reset its fail counts as
   * requested. Each such cleanup request delays planning by at most `timeout`.
   */
  mustWait(
    view: FailcountCleanupBarrierInput,
    nodes: readonly ClusterNodeState[],
    timeout: Millis,
    now: Instant,
  ): boolean {
    const awaited = new Set(nodes.filter(isMember).flatMap((node) => outstandingOn(node, view)));
    const isWaiting = this.deadline(now) !== NEVER;
    if (!isWaiting && !awaited.isSubsetOf(this.#awaited)) this.#until = instantAfter(now, timeout);
    this.#awaited = awaited;
    return this.deadline(now) !== NEVER;
  }
}

const newCleanups = (
  settings: RuntimeSettingsByKey,
  known: RuntimeSettingsByKey,
  node: NodeName,
): ReturnType<typeof pendingCleanupsForNode> =>
  pendingCleanupsForNode(settings, node, {}).filter(({ key, counter }) =>
    (known[key]?.stamp.counter ?? -1) < counter
  );

/**
 * Returns the IDs of the cleanup requests (fail count resets) that the node has not performed yet.
 * A request is omitted if the node has no fail count for it to reset.
 */
const outstandingOn = (
  { name, resources }: ClusterNodeState,
  { settings, settingsOf }: FailcountCleanupBarrierInput,
): readonly string[] =>
  newCleanups(settings, settingsOf(name), name).filter(({ resource }) =>
    Object.entries(resources ?? {}).some(([id, { failcount }]) =>
      failcount > 0 && (resource === null || resource === id)
    )
  ).map(({ key, counter }) => `${key} ${counter}`);
