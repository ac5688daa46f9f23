/** What a resource agent is asked to do, and how its run ends. */
import type {
  AgentAction,
  CheckRequest,
  CheckResult,
  CheckStatus,
  Millis,
  OperationRole,
  ReportEffect,
  ResourceConfig,
  WallTime,
} from "../../model/mod.ts";

/** One run of an agent. */
export interface Operation {
  /** Unique in one life of the daemon. */
  readonly id: number;
  readonly resource: ResourceConfig;
  readonly action: AgentAction;
  /** OCF_CHECK_LEVEL of a monitor; 0 otherwise. */
  readonly depth: number;
  /** The interval of a recurring monitor in milliseconds; 0 for all else. */
  readonly interval: Millis;
  /** The role that a monitor expects. */
  readonly role: OperationRole;
  /** For OCF agents, as `OCF_RESKEY_CRM_meta_NAME`. */
  readonly meta: Readonly<Record<string, string>>;
  /** The agent's own name for a reload. */
  readonly reloadAs?: ReloadAction;
  /** Only of a reload: the definition by which the resource runs. */
  readonly before?: ResourceConfig;
  /** Parameters that the agent calls private. Others are known by their names. */
  readonly secrets?: readonly string[];
  /** Where the service may note its main process, the likeliest first. */
  readonly pidFiles?: readonly string[];
  /** See `AgentTraits`. */
  readonly signalsReadiness?: boolean;
  /** A start restarts a systemd service that was active before this time of CLOCK_MONOTONIC. */
  readonly staleBefore?: Millis;
  /** If set, this health check runs instead of the agent. */
  readonly attempt?: CheckAttempt;
  /** The service may be frozen, so it receives SIGCONT. */
  readonly resumesService?: true;
  /** See `RequestedAction`. */
  readonly isLocal?: true;
  /** After this time the agent's process group is killed. */
  readonly timeout: Millis;
}

export interface CheckAttempt {
  readonly check: CheckRequest;
  /** All virtual IPs of the cluster. */
  readonly virtualIps: ReadonlySet<string>;
}

/** `reload-agent`: OCF 1.1. `reload`: older agents, as with Pacemaker. */
export type ReloadAction = "reload-agent" | "reload";

/** An operation that a command runs, without an order or a configured monitor. */
export const trial = (
  resource: ResourceConfig,
  action: AgentAction,
  timeout: Millis,
): Operation => ({ id: 0, resource, action, depth: 0, interval: 0, role: null, meta: {}, timeout });

/** How a run ended. `meaningOf` says what that means. */
export type Outcome =
  | {
    readonly kind: "exited";
    readonly status: number;
    /** The end of its output, bounded. */
    readonly output: string;
    /** What the agent has noticed for the administrator. */
    readonly notes: readonly AgentNote[];
    /** The status of `ocf:hb:check`; absent if it is unchanged or not reported. */
    readonly checkStatus?: CheckStatus;
    /** The node attribute that `ocf:hb:check` sets; null deletes it. */
    readonly attribute?: { readonly name: string; readonly value: string | null };
    /** The result of an operation's `attempt`. */
    readonly checkResult?: CheckResult;
  }
  | { readonly kind: "timedOut"; readonly after: Millis; readonly output: string }
  /**
   * No program was started, which says nothing about the resource. The agent is missing, or cannot
   * be executed; `forbidden`: for want of permission. `transient`: the host has no descriptor,
   * process or memory left just now.
   */
  | {
    readonly kind: "notSpawned";
    readonly why: string;
    readonly forbidden?: true;
    readonly transient?: true;
  };

/** The end of an operation, as the engine is told of it. */
export interface OperationEnd {
  /** The operation's id. */
  readonly operation: number;
  readonly outcome: Outcome;
  readonly wall: WallTime;
  readonly took: Millis;
}

/** What the executor wants done. */
export type ExecutorEffect =
  | { readonly kind: "runAgent"; readonly operation: Operation }
  | { readonly kind: "cancelAgent"; readonly operation: number }
  | ReportEffect;

/** Another host answers for an address that is held here, too. */
export interface AgentNote {
  readonly kind: "addressAnswered";
  readonly address: string;
  /** Null: it does so no more. */
  readonly mac: string | null;
}
