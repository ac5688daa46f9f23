/**
 * The faults and administrator commands that a simulation run can contain. Each includes its own
 * duration, so any one of them can be removed when a failing run is minimized.
 */
import type { FailureScenarioKind as PromisedFault } from "../../../src/config/mod.ts";
import type {
  AgentAction,
  FenceDeviceName,
  LinkName,
  Millis,
  NodeName,
  PingNodeName,
  ResourceId,
} from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../src/engine/node/mod.ts";
import type { DatagramKind } from "../cluster/transport.ts";
import type { FenceBehaviour } from "../cluster/fence_devices.ts";
import { describeReceptionFault, type ReceptionFault } from "./reception.ts";
import { describeServiceFault, type ServiceFault } from "./service_faults.ts";
import type { AgentFault } from "../cluster/host.ts";

/** An administrator's actions that change cluster.toml. `config_admin.ts` performs them. */
export type ConfigChangeFault =
  /** An administrator adds a node attribute with `hb set`. */
  | { readonly kind: "set"; readonly node: NodeName }
  /**
   * An administrator edits cluster.toml manually. `edit` identifies the change: two faults with the
   * same number add the same value to the file.
   */
  | {
    readonly kind: "edit";
    readonly node: NodeName;
    readonly edit: number;
    readonly then: "nothing" | "reload" | "restart";
  }
  /**
   * An administrator runs `hb apply --force` to resolve any conflicting manual edits of
   * cluster.toml.
   */
  | { readonly kind: "merge"; readonly node: NodeName }
  /**
   * The host is reinstalled and loses hb's saved state. If `stale` is set, it also returns with the
   * cluster's initial cluster.toml.
   */
  | {
    readonly kind: "reinstall";
    readonly node: NodeName;
    readonly stale: boolean;
    readonly for: Millis;
  };

export type Fault =
  | ConfigChangeFault
  | ServiceFault
  | ReceptionFault
  /** The directory of cluster.toml is read-only. */
  | { readonly kind: "readOnlyConfig"; readonly node: NodeName; readonly for: Millis }
  /** The node's disk stalls: no write completes for the duration `for`. */
  | { readonly kind: "slowDisk"; readonly node: NodeName; readonly for: Millis }
  /** The host crashes, and boots again after `for`. */
  | { readonly kind: "crash"; readonly node: NodeName; readonly for: Millis }
  /** The daemon is killed with SIGKILL, and its resources keep running. */
  | { readonly kind: "kill"; readonly node: NodeName; readonly for: Millis }
  /** The daemon is stopped with SIGSTOP. */
  | { readonly kind: "stop"; readonly node: NodeName; readonly for: Millis }
  /**
   * The host is overloaded, which slows its agents and makes the daemon hang repeatedly. The daemon
   * runs for `stall` milliseconds between hangs. Each hang lasts `stall` × (1 + the number of
   * running agents).
   */
  | { readonly kind: "busy"; readonly node: NodeName; readonly stall: Millis; readonly for: Millis }
  /** The whole host is paused or suspended. */
  | {
    readonly kind: "freeze";
    readonly node: NodeName;
    readonly clock: "stands" | "goes on";
    readonly for: Millis;
  }
  | { readonly kind: "jump"; readonly node: NodeName; readonly by: Millis }
  /** The listed one-way paths fail on `link`, or on all links if it is absent. */
  | {
    readonly kind: "cut";
    readonly ways: readonly NetworkPath[];
    readonly link?: LinkName;
    readonly for: Millis;
  }
  /** The resource's preflight command, which checks whether it could start, fails on the node. */
  | {
    readonly kind: "unready";
    readonly node: NodeName;
    readonly resource: ResourceId;
    readonly for: Millis;
  }
  /** The network path silently drops packets that are larger than `mtu`. */
  | { readonly kind: "mtu"; readonly way: NetworkPath; readonly mtu: number; readonly for: Millis }
  /**
   * The node receives no heartbeats. It also loses all ping replies during the first `pingsFor`
   * milliseconds.
   */
  | {
    readonly kind: "deaf";
    readonly node: NodeName;
    readonly pingsFor: Millis;
    readonly for: Millis;
  }
  /**
   * An old datagram is delivered to the node again. Its sender or its recipient may have restarted
   * since it was sent.
   */
  | {
    readonly kind: "replay";
    readonly node: NodeName;
    readonly what: DatagramKind;
    readonly nth: number;
  }
  /**
   * Delays the next `count` datagrams of the kind `what` on one network path. The field `by` is the
   * delay in milliseconds; null drops the datagrams instead.
   */
  | {
    readonly kind: "mail";
    readonly way: NetworkPath;
    readonly what: DatagramKind;
    readonly count: number;
    readonly by: Millis | null;
    readonly for: Millis;
  }
  /**
   * The node loses saved data. `what` selects the loss:
   * - `run`: the daemon is killed and loses /run.
   * - `last state`: the daemon is killed and loses its latest saved state.
   * - `all`: the daemon is killed and loses both /run and the disk.
   * - `disk`: the host crashes and gets an empty disk. Without the crash, /run would keep the
   *   state.
   */
  | {
    readonly kind: "wipe";
    readonly node: NodeName;
    readonly what: WipeScope;
    readonly for: Millis;
  }
  /**
   * A snapshot of the virtual machine is taken now, and the machine is rolled back to it after
   * `for`.
   */
  | { readonly kind: "revert"; readonly node: NodeName; readonly for: Millis }
  /** A copy of the virtual machine starts under the same node name. */
  | { readonly kind: "twin"; readonly node: NodeName; readonly for: Millis }
  /** An administrator starts a service that cluster.toml does not define yet. */
  | { readonly kind: "manualStart"; readonly node: NodeName; readonly resource: ResourceId }
  /** The service stops responding until it is restarted. */
  | { readonly kind: "freezeService"; readonly node: NodeName; readonly resource: ResourceId }
  /**
   * A running resource crashes. `resource` names it. If `resource` is absent, `nth` selects one of
   * the resources that run on the node.
   */
  | {
    readonly kind: "die";
    readonly node: NodeName;
    readonly nth: number;
    readonly resource?: ResourceId;
  }
  /** Another program removes a virtual IP, and the daemon attempts a repair after `delay`. */
  | {
    readonly kind: "removeAddress";
    readonly node: NodeName;
    readonly nth: number;
    readonly delay: Millis;
  }
  | {
    readonly kind: "mishap";
    readonly node: NodeName;
    readonly action: AgentAction;
    /** The resource's id, without the `:N` suffix of a clone instance. */
    readonly resource: string;
    readonly how: AgentFault;
    readonly for: Millis;
  }
  | { readonly kind: "disk"; readonly node: NodeName; readonly for: Millis }
  /**
   * The host gets a new cluster.toml, and `file` is its index in `RunSpec.files`. The daemon
   * reloads it. On a new node, the daemon starts instead.
   */
  | { readonly kind: "reload"; readonly node: NodeName; readonly file: number }
  /**
   * An administrator runs `hb apply` on this node. `file` is the index of the new cluster.toml in
   * `RunSpec.files`.
   */
  | { readonly kind: "apply"; readonly node: NodeName; readonly file: number }
  /** The daemon shuts down cleanly, and starts again after `for`. */
  | { readonly kind: "leave"; readonly node: NodeName; readonly for: Millis }
  | { readonly kind: "ask"; readonly node: NodeName; readonly request: AdminOrAgentRequest }
  | {
    readonly kind: "device";
    readonly device: FenceDeviceName;
    readonly behaviour: FenceBehaviour;
    readonly for: Millis;
  }
  | {
    readonly kind: "deviceCut";
    readonly device: FenceDeviceName;
    readonly node: NodeName;
    readonly for: Millis;
  }
  | { readonly kind: "arbiterDown"; readonly for: Millis }
  | { readonly kind: "arbiterCut"; readonly node: NodeName; readonly for: Millis }
  /** The arbiter's etcd lease expires early. */
  | { readonly kind: "arbiterForgets" }
  | {
    readonly kind: "pingLost";
    readonly ping: PingNodeName;
    readonly nodes: readonly NodeName[];
    readonly for: Millis;
  }
  /** An administrator runs `hb fence confirm`, but only if nothing runs on the host. */
  | { readonly kind: "confirm"; readonly node: NodeName };

export const WIPE_SCOPES = ["run", "disk", "all", "last state"] as const;
export type WipeScope = typeof WIPE_SCOPES[number];

export interface NetworkPath {
  readonly from: NodeName;
  readonly to: NodeName;
}

/** A fault and its time, relative to the start of the run. */
export interface ScheduledFault {
  readonly at: Millis;
  readonly fault: Fault;
}

/**
 * Returns the fault categories under which hb's table of guarantees (`guaranteesOfWaiting`) lists this
 * fault. A daemon stall counts as a hang only if it can exceed a quarter of `deadtime`.
 */
export function guaranteeRowsOf(
  fault: Fault,
  deadtime: Millis,
): readonly (PromisedFault | "unpromised")[] {
  switch (fault.kind) {
    case "crash":
    case "reinstall":
      return ["crash"];
    case "kill":
    case "wipe":
    case "stop":
      return fault.for <= deadtime / 4 ? [] : ["hang"];
    case "busy":
      return fault.stall * MAX_STALL_FACTOR <= deadtime / 4 ? [] : ["hang"];
    case "freeze":
      return ["vmPause"];
    // hb guarantees nothing after a virtual machine is rolled back to a snapshot. The rollback
    // revives resources that now run elsewhere, and fencing cannot prevent that.
    case "revert":
      return ["unpromised"];
    case "cut":
      return isBidirectional(fault.ways) ? ["cut", "powerUp"] : ["cut", "oneWayCut", "powerUp"];
    case "lossy":
      return ["cut", "oneWayCut"];
    case "backlog":
    case "deaf":
      return ["oneWayCut"];
    case "mishap":
      if (fault.how === "lies" || (fault.action !== "stop" && fault.action !== "demote")) return [];
      return ["stopFails", "slowStop"];
    case "arbiterDown":
    case "arbiterCut":
    case "arbiterForgets":
      return ["arbiterLost"];
    case "backendDown":
    case "backendSlow":
    case "portClosed":
    case "rush":
    case "backendFlaky":
    case "checkGlitch":
    case "slowStart":
    case "startsFail":
    case "agentMissing":
    case "jump":
    case "replay":
    case "mail":
    case "mtu":
    case "unready":
    case "twin":
    case "manualStart":
    case "freezeService":
    case "removeAddress":
    case "die":
    case "disk":
    case "slowDisk":
    case "readOnlyConfig":
    case "set":
    case "edit":
    case "merge":
    case "reload":
    case "apply":
    case "leave":
    case "ask":
    case "device":
    case "deviceCut":
    case "pingLost":
    case "confirm":
      return [];
  }
}

/**
 * The longest daemon hang on a simulated overloaded host, as a multiple of the fault's `stall`
 * time. A hang lasts one `stall`, plus one for each of up to four running agents.
 */
const MAX_STALL_FACTOR = 5;

export const isBidirectional = (ways: readonly NetworkPath[]): boolean =>
  ways.every(({ from, to }) => ways.some((way) => way.from === to && way.to === from));

export function describeFault(fault: Fault): string {
  const until = "for" in fault ? ` for ${Math.round(fault.for)} ms` : "";
  switch (fault.kind) {
    case "backendDown":
    case "backendSlow":
    case "portClosed":
    case "rush":
    case "backendFlaky":
    case "checkGlitch":
    case "slowStart":
    case "startsFail":
    case "agentMissing":
      return describeServiceFault(fault) + until;
    case "lossy":
    case "backlog":
      return describeReceptionFault(fault) + until;
    case "crash":
      return `${fault.node} crashes and reboots${until.replace("for", "after")}`;
    case "kill":
      return `hb on ${fault.node} is killed and restarts${until.replace("for", "after")}`;
    case "stop":
      return `hb on ${fault.node} is paused by a signal${until}`;
    case "busy":
      return `${fault.node} is overloaded${until}, hb stalls for ${Math.round(fault.stall)} ms`;
    case "freeze":
      return `${fault.node} is suspended${until}, its clock ${
        fault.clock === "stands" ? "stops" : "keeps running"
      }`;
    case "jump":
      return `the clock of ${fault.node} jumps by ${Math.round(fault.by)} ms`;
    case "cut":
      return `link failure ${formatPaths(fault.ways)}${
        fault.link ? ` on ${fault.link}` : ""
      }${until}`;
    case "deaf":
      return `${fault.node} receives no heartbeats${until}, no pings for ${fault.pingsFor} ms`;
    case "replay":
      return `${fault.what} number ${fault.nth} is replayed to ${fault.node}`;
    case "mtu":
      return `${formatPaths([fault.way])} has an MTU of ${fault.mtu}${until}`;
    case "unready":
      return `${fault.node} is not ready for ${fault.resource}${until}`;
    case "mail": {
      const effect = fault.by === null ? "lost" : `delayed by ${Math.round(fault.by)} ms`;
      return `the next ${fault.count} ${fault.what} on ${formatPaths([fault.way])} are ${effect}`;
    }
    case "wipe":
      return `hb on ${fault.node} is killed, loses its ${fault.what} and restarts after ${
        Math.round(fault.for)
      } ms`;
    case "revert":
      return `${fault.node} is snapshotted, and rolled back after ${Math.round(fault.for)} ms`;
    case "twin":
      return `a cloned host runs as ${fault.node}${until}`;
    case "manualStart":
      return `${fault.resource} is started manually on ${fault.node}`;
    case "freezeService":
      return `${fault.resource} freezes on ${fault.node}`;
    case "removeAddress":
      return `address number ${fault.nth} of ${fault.node} is removed`;
    case "die":
      return `${fault.resource ?? `resource number ${fault.nth}`} of ${fault.node} dies`;
    case "mishap":
      return `${fault.action} of ${fault.resource} on ${fault.node} ${fault.how}${until}`;
    case "disk":
      return `the disk of ${fault.node} is full${until}`;
    case "slowDisk":
      return `the disk of ${fault.node} stalls${until}`;
    case "readOnlyConfig":
      return `cluster.toml on ${fault.node} is read-only${until}`;
    case "set":
      return `hb set on ${fault.node}`;
    case "edit":
      return `manual edit ${fault.edit} on ${fault.node}, then ${fault.then}`;
    case "merge":
      return `conflicting files, if any, are merged on ${fault.node}`;
    case "reinstall":
      return `${fault.node} is reinstalled with ${
        fault.stale ? "a stale" : "its"
      } file, down${until}`;
    case "reload":
      return `${fault.node} reads file ${fault.file}`;
    case "apply":
      return `file ${fault.file} is distributed to all nodes from ${fault.node}`;
    case "leave":
      return `hb on ${fault.node} shuts down cleanly and restarts${until.replace("for", "after")}`;
    case "ask":
      return `request on ${fault.node}: ${JSON.stringify(fault.request)}`;
    case "device":
      return `fence device ${fault.device}: ${fault.behaviour}${until}`;
    case "deviceCut":
      return `${fault.node} cannot reach fence device ${fault.device}${until}`;
    case "arbiterDown":
      return `the arbiter is down${until}`;
    case "arbiterCut":
      return `${fault.node} cannot reach the arbiter${until}`;
    case "arbiterForgets":
      return "the arbiter loses its lease";
    case "pingLost":
      return `${fault.nodes.join(" ")} cannot reach ping node ${fault.ping}${until}`;
    case "confirm":
      return `an operator confirms that ${fault.node} is off, if it is`;
  }
}

export const formatPaths = (ways: readonly NetworkPath[]): string =>
  ways.map(({ from, to }) => `${from}>${to}`).join(" ");

/**
 * Returns the nodes that a fault refers to. If one of them is removed while a failing run is
 * minimized, the fault is removed too.
 */
export function nodesInFault(fault: Fault): readonly NodeName[] {
  if ("way" in fault) return [fault.way.from, fault.way.to];
  const own = "node" in fault ? [fault.node] : "nodes" in fault ? fault.nodes : [];
  return fault.kind === "ask" && "node" in fault.request && fault.request.node !== null
    ? [...own, fault.request.node]
    : own;
}
