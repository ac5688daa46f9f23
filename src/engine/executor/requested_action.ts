/** An action that the executor has been asked for, and what it does to the running one. */
import type { AgentAction, Migration, NodeName, OrderAction } from "../../model/mod.ts";

export interface RequestedAction {
  readonly action: OrderAction;
  /** Further variables for the agent. */
  readonly meta: Readonly<Record<string, string>>;
  /** The node stops its resources without a DC, so another node may not wait for this action. */
  readonly isLocal?: true;
}

/**
 * Whether the running operation is cancelled for the wanted one. A stop cancels all but another
 * stop or a demotion. A promotion, notification or migration waits for a monitor, as with
 * Pacemaker: some agents repair things in their monitor, and a half repair is worse than none.
 */
export function givesWayTo(running: AgentAction, wanted: OrderAction): boolean {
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

/** After these actions the resource may run with its present definition. */
export const takesDefinition = (action: AgentAction): boolean =>
  action === "start" || action === "migrate_from" || action === "reload";

/** A reload gets the same variables about the clone as the start. */
export const takesMeta = (action: AgentAction): boolean =>
  action === "start" || action === "migrate_from";

/** The variables that stay true after the start, without those about other instances. */
export const lastingMeta = (meta: RequestedAction["meta"]): RequestedAction["meta"] =>
  Object.fromEntries(Object.entries(meta).filter(([name]) => !/^(notify|migrate)_/.test(name)));

/** The other node of a live migration, under Pacemaker's names for it. */
export function migrationOf({ action, meta }: RequestedAction): Migration | null {
  const { migrate_target: target, migrate_source: source } = meta;
  if (action === "migrate_to" && target !== undefined) {
    return { kind: "to", node: target as NodeName };
  }
  if (action === "migrate_from" && source !== undefined) {
    return { kind: "from", node: source as NodeName };
  }
  return null;
}
