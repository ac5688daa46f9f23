/**
 * Defines a request to run an action, such as start or stop, on a local resource. Decides whether a
 * new request cancels the operation in progress.
 */
import type {
  AgentAction,
  DispatchedActionName,
  LiveMigrationReport,
  NodeName,
  StopPurpose,
} from "../../model/mod.ts";

export interface RequestedResourceAction {
  readonly action: DispatchedActionName;
  /** Additional `CRM_meta` variables for the agent. */
  readonly meta: Readonly<Record<string, string>>;
  /**
   * True if this node started the action itself, because it is stopping its resources without a DC.
   * Another node may then take over before the action has finished.
   */
  readonly isLocal?: true;
  readonly purpose?: StopPurpose;
}

/**
 * Whether a newly requested action cancels the operation that is running.
 *
 * A stop cancels every operation except another stop or a demotion.
 *
 * A promotion, notification or migration waits for a running monitor to finish, as in Pacemaker.
 * Some agents make repairs during a monitor, and an interrupted repair is worse than no repair.
 */
export function shouldCancelRunningAction(
  running: AgentAction,
  wanted: DispatchedActionName,
): boolean {
  const urgent = wanted === "stop" || wanted === "demote";
  switch (running) {
    case "probe":
      return true;
    case "monitor":
      return urgent || wanted === "announce";
    case "announce":
    case "start":
    case "promote":
    case "notify":
    case "reload":
    case "migrate_to":
    case "migrate_from":
      return urgent;
    case "stop":
    case "demote":
      return false;
  }
}

/**
 * Whether this agent action applies the resource's current configuration to the running resource.
 */
export const actionAppliesResourceConfig = (action: AgentAction): boolean =>
  action === "start" || action === "migrate_from" || action === "reload";

/**
 * Whether the action's `CRM_meta` variables must be stored for later operations. They are stored so
 * that a reload receives the same clone variables as the start did.
 */
export const shouldKeepCrmMetaVariables = (action: AgentAction): boolean =>
  action === "start" || action === "migrate_from";

/**
 * Returns the `CRM_meta` variables that remain valid after the start: all except those of
 * notifications and migrations.
 */
export const crmMetaVariablesKeptAfterStart = (
  meta: RequestedResourceAction["meta"],
): RequestedResourceAction["meta"] =>
  Object.fromEntries(Object.entries(meta).filter(([name]) => !/^(notify|migrate)_/.test(name)));

/**
 * Returns the direction and the peer of a live migration, from Pacemaker's `migrate_source` and
 * `migrate_target` variables.
 */
export function liveMigrationOf(
  { action, meta }: RequestedResourceAction,
): LiveMigrationReport | null {
  const { migrate_target: target, migrate_source: source } = meta;
  if (action === "migrate_to" && target !== undefined) {
    return { kind: "to", node: target as NodeName };
  }
  if (action === "migrate_from" && source !== undefined) {
    return { kind: "from", node: source as NodeName };
  }
  return null;
}
