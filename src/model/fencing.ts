/** Making sure that a node runs nothing any more: devices, and what has been done with them. */
import * as v from "valibot";
import { instructionId } from "./state/epoch.ts";
import type { FenceDeviceName, NodeName } from "./names.ts";
import {
  GENERATION,
  named,
  ON_WIRE,
  type Read,
  SENTENCE,
  type Strictness,
  WALL_TIME,
  WHOLE,
} from "./schema.ts";
import type { Millis } from "./time.ts";

/** `on` ends what the others began. */
export const FENCE_ACTION = v.picklist(["off", "reboot", "on"]);
export type FenceAction = Read<typeof FENCE_ACTION>;

/** What a device can be asked for. */
const DEVICE_ACTION = v.picklist([...FENCE_ACTION.options, "status"]);

/** What fencing is done by. */
export type FenceAgentRef =
  /** An agent of the fence-agents package, by its name: `fence_ipmilan`. */
  | { readonly kind: "fence"; readonly name: string }
  /** A STONITH plugin of cluster-glue, by its name: `external/ipmi`. */
  | { readonly kind: "stonith"; readonly name: string }
  /** Called with the action and the node; status 0: done; of `status` 2: it is off. */
  | { readonly kind: "command"; readonly command: readonly string[] }
  /** An operator, who says `hb fence confirm NODE` (Heartbeat: meatware). */
  | { readonly kind: "manual" }
  /** The node's own watchdog, which has reset it when it has been silent for long enough. */
  | { readonly kind: "watchdog" };

export interface FenceDeviceConfig {
  readonly name: FenceDeviceName;
  readonly agent: FenceAgentRef;
  readonly params: Readonly<Record<string, string>>;
  /** The nodes that it can fence, and by what name it knows each (Pacemaker: pcmk_host_map). */
  readonly targets: Readonly<Record<NodeName, string>>;
  /** The nodes that may run its agent. */
  readonly from: readonly NodeName[];
  /** The lower are tried first; of several on one level all must succeed (fencing topology). */
  readonly level: number;
  /** What it does where fencing asks for a reboot or off; null: as the cluster's option says. */
  readonly action: "off" | "reboot" | null;
  /** To wait before it fences each node, so that two do not shoot each other (pcmk_delay_base). */
  readonly delay: Readonly<Record<NodeName, Millis>>;
  /** Up to so much more, drawn each time (pcmk_delay_max). */
  readonly randomDelay: Millis;
  /** Of one call of its agent. */
  readonly timeout: Millis;
  /** Calls more after one that failed, before the next level. */
  readonly retries: number;
  /** Whether `status` must say "off" after `off`. */
  readonly verify: boolean;
  /** How often it is asked whether it works; 0: never. */
  readonly monitor: Millis;
  /** The device revokes storage access, and each target restores its own access with `on`. */
  readonly unfencing: boolean;
  /** hb calls the device even if that appears to switch another node (fence_conflicts.ts). */
  readonly allowSharedPlug: boolean;
}

/** Source of names and meanings: Pacemaker Explained, stonith-…; `panic`: PCMK_panic_action. */
export interface FencingConfig {
  /** False: devices are there, and only `hb fence` uses them. */
  readonly enabled: boolean;
  readonly action: "off" | "reboot";
  /** Whether a node that has not been seen since this one started is fenced (startup-fencing). */
  readonly startup: boolean;
  /** More delay for fencing the node on which the more important resources run (priority-fencing-delay). */
  readonly priorityDelay: Millis;
  /** What a node does to itself that must stop at once. */
  readonly panic: PanicAction;
  readonly devices: readonly FenceDeviceConfig[];
}

/** Whether nodes are fenced where that is needed. */
export const fencesNodes = ({ enabled, devices }: FencingConfig): boolean =>
  enabled && devices.length > 0;

/** What is so where the file says nothing of fencing. */
export const NO_FENCING: FencingConfig = {
  enabled: true,
  action: "reboot",
  startup: true,
  priorityDelay: 0,
  panic: "reboot",
  devices: [],
};

/** reboot, off: without any orderly end. A command: only what it does. */
export type PanicAction = "reboot" | "off" | readonly string[];

/** A call of a device's agent that a node is to make. */
export const FENCE_ORDER = v.object({
  serial: WHOLE,
  target: named<NodeName>(),
  /** The life of the target that is to end: the latest that is known. */
  targetGeneration: GENERATION,
  device: named<FenceDeviceName>(),
  action: DEVICE_ACTION,
  /** A clause that goes on after "because". */
  because: SENTENCE,
});
export interface FenceOrder extends Read<typeof FENCE_ORDER> {}

/** One call of one device's agent for one node, by one node, until it ended. */
export const fenceAttempt = (strictness: Strictness) =>
  v.object({
    id: instructionId(strictness),
    target: strictness.name<NodeName>(),
    /** The life of the target that it was to end. */
    generation: GENERATION,
    action: DEVICE_ACTION,
    device: strictness.name<FenceDeviceName>(),
    by: strictness.name<NodeName>(),
    /** What it was for, as a clause that goes on after "because". */
    because: strictness.sentence,
    state: v.picklist(["underWay", "done", "failed"]),
    /** One line of what the agent said, bounded; empty where it said nothing. */
    why: strictness.sentence,
    /** When it began, and how long it took; of one under way 0. */
    wall: WALL_TIME,
    took: strictness.number,
  });
export interface FenceAttempt extends Read<ReturnType<typeof fenceAttempt>> {}

/** How a device answered one node that may use it. */
const FENCE_DEVICE_REPORT = v.object({
  device: named<FenceDeviceName>(),
  state: v.picklist(["unknown", "works", "failed"]),
  why: SENTENCE,
});
export interface FenceDeviceReport extends Read<typeof FENCE_DEVICE_REPORT> {}

/** A node that is to be fenced, as its coordinator has it. */
export const FENCE_PENDING = v.object({
  node: named<NodeName>(),
  action: FENCE_ACTION,
  because: SENTENCE,
  /** What has gone wrong so far; null: nothing. */
  problem: v.nullable(SENTENCE),
});
export interface FencePending extends Read<typeof FENCE_PENDING> {}

/** A node's access to shared storage. `blocked` may need an administrator; `pending` ends soon. */
const UNFENCING_REPORT = v.object({
  state: v.picklist(["done", "pending", "blocked"]),
  why: SENTENCE,
});
export interface UnfencingReport extends Read<typeof UNFENCING_REPORT> {}

/** What a node tells of the fencing that it did; only that node ever writes it. */
export const FENCING_REPORT = v.object({
  /** Oldest first, bounded. */
  attempts: v.array(fenceAttempt(ON_WIRE)),
  devices: v.array(FENCE_DEVICE_REPORT),
  /** Absent if no device with unfencing targets the node. */
  unfencing: v.optional(UNFENCING_REPORT),
});
export interface FencingReport extends Read<typeof FENCING_REPORT> {}

export const NO_FENCING_REPORT: FencingReport = { attempts: [], devices: [] };
