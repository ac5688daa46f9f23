/**
 * The types for fencing: the device configuration, the DC's fence requests, and the results that
 * nodes report.
 */
import * as v from "valibot";
import { dispatchedActionIdSchema } from "./state/epoch.ts";
import type { FenceDeviceName, NodeName } from "./names.ts";
import {
  brandedNameSchema,
  GENERATION_SCHEMA,
  type Infer,
  LENGTH_LIMITED_TEXT_SCHEMA,
  WALL_CLOCK_TIMESTAMP_SCHEMA,
  WHOLE_NUMBER_SCHEMA,
  WIRE_FIELD_SCHEMAS,
  type WireOrSavedFieldSchemas,
} from "./schema.ts";
import type { Millis } from "./time.ts";

/** The schema of a fencing action. `on` powers a fenced node back on. */
export const FENCE_ACTION_SCHEMA = v.picklist(["off", "reboot", "on"]);
export type FenceAction = Infer<typeof FENCE_ACTION_SCHEMA>;

/** The actions that a fence device supports. */
const DEVICE_ACTION = v.picklist([...FENCE_ACTION_SCHEMA.options, "status"]);

/** The agent that implements a fence device. */
export type FenceAgentRef =
  /** An agent from the fence-agents package, such as `fence_ipmilan`. */
  | { readonly kind: "fence"; readonly name: string }
  /** A STONITH plugin from cluster-glue, such as `external/ipmi`. */
  | { readonly kind: "stonith"; readonly name: string }
  /**
   * A command that receives the action and the node. It exits with 0 on success, and with 2 if
   * `status` finds the node off.
   */
  | { readonly kind: "command"; readonly command: readonly string[] }
  /**
   * Manual fencing: an administrator powers the node off and runs `hb fence confirm NODE`
   * (Heartbeat: meatware).
   */
  | { readonly kind: "manual" }
  /**
   * Watchdog fencing: if a node stays unreachable for long enough, hb assumes that the node's
   * watchdog has reset it.
   */
  | { readonly kind: "watchdog" };

export interface FenceDeviceConfig {
  readonly name: FenceDeviceName;
  readonly agent: FenceAgentRef;
  readonly params: Readonly<Record<string, string>>;
  /** Maps each node that the device can fence to its plug name (Pacemaker: pcmk_host_map). */
  readonly targets: Readonly<Record<NodeName, string>>;
  /** The nodes that may run this device's fence agent. */
  readonly from: readonly NodeName[];
  /**
   * The fencing topology level. Lower levels are tried first, and all devices of one level must
   * succeed.
   */
  readonly level: number;
  /**
   * Overrides the cluster's fencing action (reboot or off) for this device. Null means no override.
   */
  readonly action: "off" | "reboot" | null;
  /**
   * The delay before fencing each node, which prevents two nodes from fencing each other
   * (pcmk_delay_base).
   */
  readonly delay: Readonly<Record<NodeName, Millis>>;
  /** The maximum random delay that is added each time (pcmk_delay_max). */
  readonly randomDelay: Millis;
  /** The timeout for one call of the agent. */
  readonly timeout: Millis;
  /** The number of retries after a failed call, before the next level is tried. */
  readonly retries: number;
  /** If true, `status` must confirm that the node is off after `off`. */
  readonly verify: boolean;
  /** The interval between health checks of the device, or 0 for none. */
  readonly monitor: Millis;
  /**
   * True if the device fences by revoking access to storage. Each node must then unfence itself
   * with the action `on`.
   */
  readonly unfencing: boolean;
  /**
   * If true, hb accepts this device even if its configuration suggests that it would power off the
   * wrong node. fence_conflicts.ts has that check.
   */
  readonly allowSharedPlug: boolean;
}

/**
 * The [fencing] options. Sources: the stonith-… properties in Pacemaker Explained, and
 * PCMK_panic_action for `panic`.
 */
export interface FencingConfig {
  /** If false, hb never fences automatically, and only the command `hb fence` uses the devices. */
  readonly enabled: boolean;
  readonly action: "off" | "reboot";
  /** If true, hb fences a node that it has not seen since startup (Pacemaker: startup-fencing). */
  readonly startup: boolean;
  /**
   * An extra delay for fencing the node that runs the higher-priority resources
   * (priority-fencing-delay).
   */
  readonly priorityDelay: Millis;
  /** How a node fences itself. */
  readonly panic: PanicAction;
  /** Set if the watchdog of a virtual machine counts as proof of a stop. */
  readonly allowVmWatchdog?: true;
  /** Set if the administrator accepts that a failover waits for manual fencing. */
  readonly allowManual?: true;
  readonly devices: readonly FenceDeviceConfig[];
}

/** True if hb fences nodes automatically. */
export const isFencingEnabled = ({ enabled, devices }: FencingConfig): boolean =>
  enabled && devices.length > 0;

/** The defaults for a cluster.toml without fencing. */
export const DEFAULT_FENCING_CONFIG: FencingConfig = {
  enabled: true,
  action: "reboot",
  startup: true,
  priorityDelay: 0,
  panic: "reboot",
  devices: [],
};

/**
 * How a node fences itself: an immediate "reboot" or "off" without a clean shutdown, or a custom
 * command.
 */
export type PanicAction = "reboot" | "off" | readonly string[];

/** The DC's order to a node to call a fence device's agent. */
export const FENCE_ORDER_SCHEMA = v.object({
  serial: WHOLE_NUMBER_SCHEMA,
  target: brandedNameSchema<NodeName>(),
  /**
   * Identifies which run of the target's daemon is fenced. It is the latest generation that the DC
   * knows.
   */
  targetGeneration: GENERATION_SCHEMA,
  device: brandedNameSchema<FenceDeviceName>(),
  action: DEVICE_ACTION,
  /** The action is the power-on that completes a reboot. */
  endsReboot: v.optional(v.literal(true)),
  /** Why the node is fenced, as a clause that follows "because". */
  because: LENGTH_LIMITED_TEXT_SCHEMA,
});
export interface FenceOrder extends Infer<typeof FENCE_ORDER_SCHEMA> {}

/** The schema of one call of a fence agent, in progress or finished. */
export const fenceAttemptSchema = (strictness: WireOrSavedFieldSchemas) =>
  v.object({
    id: dispatchedActionIdSchema(strictness),
    target: strictness.name<NodeName>(),
    /** Identifies which run of the target's daemon this call fences. */
    generation: GENERATION_SCHEMA,
    action: DEVICE_ACTION,
    device: strictness.name<FenceDeviceName>(),
    by: strictness.name<NodeName>(),
    /** Why the node is fenced, as a clause that follows "because". */
    because: strictness.sentence,
    state: v.picklist(["underWay", "done", "failed"]),
    /** One line of the agent's output, truncated. Empty if there was none. */
    why: strictness.sentence,
    /**
     * The time at which the fence agent was called. `took` below is the duration of the call, or 0
     * if it is still running.
     */
    wall: WALL_CLOCK_TIMESTAMP_SCHEMA,
    took: strictness.number,
    /** The node was off before the call, so it must not be powered on. */
    wasOff: v.optional(v.boolean()),
  });
export interface FenceAttempt extends Infer<ReturnType<typeof fenceAttemptSchema>> {}

/** A fence device's health, as seen from one node that may use it. */
const FENCE_DEVICE_REPORT = v.object({
  device: brandedNameSchema<FenceDeviceName>(),
  state: v.picklist(["unknown", "works", "failed"]),
  why: LENGTH_LIMITED_TEXT_SCHEMA,
  /** The machine that the device has reported as off in place of this running node. */
  wrongMachine: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
});
export interface FenceDeviceReport extends Infer<typeof FENCE_DEVICE_REPORT> {}

/** A fencing that the DC has not completed yet. */
export const PENDING_FENCING_SCHEMA = v.object({
  node: brandedNameSchema<NodeName>(),
  action: FENCE_ACTION_SCHEMA,
  because: LENGTH_LIMITED_TEXT_SCHEMA,
  /** Why fencing has failed so far, or null if it has not. */
  problem: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
});
export interface PendingFencing extends Infer<typeof PENDING_FENCING_SCHEMA> {}

/**
 * The schema of a node's unfencing state. `pending` is a short wait that needs no action. `blocked`
 * may need an administrator.
 */
const UNFENCING_REPORT = v.object({
  state: v.picklist(["done", "pending", "blocked"]),
  why: LENGTH_LIMITED_TEXT_SCHEMA,
});
export interface UnfencingReport extends Infer<typeof UNFENCING_REPORT> {}

/** A node's report of its fencing activity. Only that node writes it. */
export const FENCING_REPORT_SCHEMA = v.object({
  /** The most recent attempts, oldest first. */
  attempts: v.array(fenceAttemptSchema(WIRE_FIELD_SCHEMAS)),
  devices: v.array(FENCE_DEVICE_REPORT),
  /** The node's unfencing state. Absent if none of its fence devices needs unfencing. */
  unfencing: v.optional(UNFENCING_REPORT),
});
export interface FencingReport extends Infer<typeof FENCING_REPORT_SCHEMA> {}

export const EMPTY_FENCING_REPORT: FencingReport = { attempts: [], devices: [] };
