/** The types for one run of a resource agent: the operation and its outcome. */
import type {
  AgentAction,
  HealthCheckResult,
  HealthCheckStatus,
  Millis,
  OperationPromotionRole,
  PublishEventEffect,
  ResourceConfig,
  SingleHealthCheckRunSettings,
  StopPurpose,
  WallTime,
} from "../../model/mod.ts";
import type { UnitRestart } from "./monitoring/unit_restart.ts";

/** One run of an agent. */
export interface ResourceAgentOperation {
  /** Unique within one run of the daemon. */
  readonly id: number;
  readonly resource: ResourceConfig;
  readonly action: AgentAction;
  /** The value of OCF_CHECK_LEVEL for a monitor operation. It is 0 for all other operations. */
  readonly depth: number;
  /** The interval of a recurring monitor in milliseconds; 0 for other operations. */
  readonly interval: Millis;
  /** The role that a monitor expects. */
  readonly role: OperationPromotionRole;
  /** Variables that an OCF agent receives as `OCF_RESKEY_CRM_meta_NAME`. */
  readonly meta: Readonly<Record<string, string>>;
  /** Parameters that an OCF agent receives unless the resource sets them. */
  readonly defaultParams?: Readonly<Record<string, string>>;
  /** The name of the agent's reload action. */
  readonly reloadAs?: OcfReloadActionName;
  /** The resource's old definition, with which it is still running. Set only for a reload. */
  readonly before?: ResourceConfig;
  /**
   * The names of the parameters that the agent's meta-data marks as private. hb treats them as
   * secrets, in addition to parameters whose names suggest a secret.
   */
  readonly secrets?: readonly string[];
  /** The service's candidate PID files, the most likely first. */
  readonly pidFiles?: readonly string[];
  /** True if the start job of this systemd unit finishes only when the service is ready. */
  readonly signalsReadiness?: boolean;
  /**
   * A CLOCK_MONOTONIC time, used only by start operations. A systemd service that became active
   * before this time is restarted, because its configuration may be outdated.
   */
  readonly staleBefore?: Millis;
  /** If set, this health check runs instead of the agent. */
  readonly attempt?: HealthCheckAttempt;
  /** If set, the service is sent SIGCONT, because it may be frozen and unable to stop. */
  readonly resumesService?: true;
  /**
   * True if the operation runs because the node itself decided to stop its resources, not because
   * the DC requested it.
   */
  readonly isLocal?: true;
  readonly purpose?: StopPurpose;
  /** After this time the agent's process group is killed. */
  readonly timeout: Millis;
}

export interface HealthCheckAttempt {
  readonly check: SingleHealthCheckRunSettings;
  /** All virtual IPs of the cluster. */
  readonly virtualIps: ReadonlySet<string>;
  /** When the result must show whether the systemd unit was restarted. */
  readonly detectsRestart?: RestartDetection;
}

export type RestartDetection = "onFailure" | "onRefusal";

/** OCF 1.1 agents reload with `reload-agent`, and older agents with `reload`, as in Pacemaker. */
export type OcfReloadActionName = "reload-agent" | "reload";

/** Builds an operation for a single agent run outside the DC's plans and the recurring monitors. */
export const createOneOffOperation = (
  resource: ResourceConfig,
  action: AgentAction,
  timeout: Millis,
): ResourceAgentOperation => ({
  id: 0,
  resource,
  action,
  depth: 0,
  interval: 0,
  role: null,
  meta: {},
  timeout,
});

/** The raw result of an agent run. `interpretAgentOutcome` maps it to a resource state. */
export type RawAgentRunResult =
  | {
    readonly kind: "exited";
    readonly status: number;
    /** The last part of the agent's output, with a limited length. */
    readonly output: string;
    /** Address conflicts that the agent has detected. */
    readonly notes: readonly VipConflictStatusChange[];
    /**
     * The new status of the health check that the built-in agent `ocf:hb:check` runs. Present only
     * if that agent reports a changed status.
     */
    readonly checkStatus?: HealthCheckStatus;
    /**
     * The node attribute that the built-in agent `ocf:hb:check` sets. A null `value` deletes the
     * attribute.
     */
    readonly attribute?: { readonly name: string; readonly value: string | null };
    /**
     * The result of the health check. Present only if the operation ran a health check instead of
     * the agent.
     */
    readonly checkResult?: HealthCheckResult;
    /** True if a monitor found PostgreSQL stopped, and the agent's lock file exists. */
    readonly isLocked?: boolean;
    /** Why the agent has failed, if `status` is what its database has shown instead. */
    readonly agentProblem?: string;
    readonly restart?: UnitRestart;
  }
  | {
    readonly kind: "timedOut";
    readonly after: Millis;
    readonly output: string;
    readonly restart?: UnitRestart;
  }
  /**
   * The agent could not be executed, so the resource's state is unknown.
   * - `forbidden`: permission was denied.
   * - `transient`: the host is temporarily out of file descriptors, processes or memory.
   * - Neither flag: the agent is missing or not executable.
   */
  | {
    readonly kind: "notSpawned";
    readonly why: string;
    readonly forbidden?: true;
    readonly transient?: true;
  };

/** The result of a finished agent operation, which the daemon passes back to the cluster logic. */
export interface FinishedOperation {
  /** The operation's id. */
  readonly operation: number;
  readonly outcome: RawAgentRunResult;
  readonly wall: WallTime;
  readonly took: Millis;
}

/**
 * The requests that the executor sends to the daemon: run an agent, cancel an agent, or publish an
 * event.
 */
export type ExecutorEffect =
  | { readonly kind: "runAgent"; readonly operation: ResourceAgentOperation }
  | { readonly kind: "cancelAgent"; readonly operation: number }
  | PublishEventEffect;

/** An address conflict: another host replies for a virtual IP that is active on this node. */
export interface VipConflictStatusChange {
  readonly kind: "addressAnswered";
  readonly address: string;
  /**
   * The MAC address of the other host that uses the virtual IP. Null if the address conflict has
   * ended.
   */
  readonly mac: string | null;
}
