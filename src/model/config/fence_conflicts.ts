/**
 * Finds the fence calls that would power off a node other than their target.
 *
 * Such a call stops a healthy node and then reports the target as fenced, so the target's resources
 * start a second time. No agent can notice the mistake, but the configuration often shows it:
 *
 * - Two nodes have the same plug on one device. If the plug has the name of one of them, that node
 *   can still be fenced.
 * - A node's plug has the name of another node.
 * - Two nodes have the same management controller (BMC), which switches only its own host.
 *
 * The parser, the status, the commands and the fencer all use this result.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import type { FenceDeviceConfig, FencingConfig } from "../fencing.ts";
import type { FenceDeviceName, NodeName } from "../names.ts";

export interface WrongNodeFencingRisk {
  readonly device: FenceDeviceName;
  readonly target: NodeName;
  /**
   * The plug (power outlet) that would switch off the wrong node. Null if the fence device is a
   * management controller (BMC), which has no plugs.
   */
  readonly plug: string | null;
  /** A node that may be powered off instead of `target`. */
  readonly victim: NodeName;
}

const CONFLICTS = new WeakMap<FencingConfig, readonly WrongNodeFencingRisk[]>();

/**
 * Returns the cases in which a fence device would power off the wrong node. Each pair of device and
 * target node is listed at most once.
 */
export const findWrongNodeFencingRisks = (
  fencing: FencingConfig,
): readonly WrongNodeFencingRisk[] =>
  getOrInsertComputed(CONFLICTS, fencing, ({ devices }) => {
    const nodes = [...new Set(devices.flatMap((device) => [...targetsOf(device), ...device.from]))];
    const outlets = devices.flatMap((device) =>
      targetsOf(device).map((target) => ({ device, target, own: outletsOf(device, target, nodes) }))
    );
    const users = Map.groupBy(outlets.flatMap(({ own }) => own), ({ id }) => id);
    return outlets.filter(({ device }) => !device.allowSharedPlug).flatMap((
      { device, target, own },
    ) =>
      own.flatMap((outlet) => {
        const victim = victimOf(outlet, users.get(outlet.id) ?? []);
        return victim ? [{ device: device.name, target, plug: outlet.plug, victim }] : [];
      }).slice(0, 1)
    );
  });

/**
 * Returns an error message if fencing `target` with this device could power off a different node.
 * Returns null if the device is safe to use.
 */
export function reasonToRefuseFencing(
  fencing: FencingConfig,
  device: FenceDeviceName,
  target: NodeName,
): string | null {
  const conflict = findWrongNodeFencingRisks(fencing).find((one) =>
    one.device === device && one.target === target
  );
  return conflict === undefined ? null : describeWrongNodeFencingRisk(conflict);
}

export function describeWrongNodeFencingRisk(
  { device, target, plug, victim }: WrongNodeFencingRisk,
): string {
  const [cause, remedy] = plug === null
    ? [
      `its management controller is also configured for ${victim}`,
      "Give each node its own device and address, and list only that node in nodes " +
      "(pcs, crm: pcmk_host_list)",
    ]
    : [
      `the plug "${plug}" also refers to ${victim}`,
      `Correct the plug in nodes, or remove ${target} from the device (pcs, crm: pcmk_host_map ` +
      "or pcmk_host_list)",
    ];
  return `Wrong fence target: hb refuses to fence ${target} with ${device}, because ${cause}. ` +
    `${remedy}. If this is intended, set allow_shared_plug = true in [[fence]]`;
}

/** The node that a plug or virtual machine is named after, ignoring case and the DNS domain. */
export function findNodeMatchingPlugName<Name extends string>(
  label: string,
  nodes: readonly Name[],
): Name | null {
  // A plug name that starts with a digit is an outlet number. It never refers to a node, even if
  // the nodes have numeric names.
  if (!/^[a-z]/i.test(label)) return null;
  const isPrefix = (short: string, long: string): boolean =>
    `${long}.`.toLowerCase().startsWith(`${short}.`.toLowerCase());
  const similar = nodes.filter((node) => isPrefix(label, node) || isPrefix(node, label));
  const [only = null] = similar.length === 1 ? similar : similar.filter((node) => node === label);
  return only;
}

/**
 * The power plug or management controller (BMC) that a fence device switches off to fence the node
 * `target`.
 */
interface Outlet {
  /**
   * Identifies the plug or management controller. Two [[fence]] tables that describe the same
   * device produce the same ID.
   */
  readonly id: string;
  readonly target: NodeName;
  readonly plug: string | null;
  /** The node whose name matches the plug's name, or null if there is none. */
  readonly owner: NodeName | null;
}

function victimOf({ target, owner }: Outlet, users: readonly Outlet[]): NodeName | undefined {
  if (owner !== null && owner !== target) return owner;
  const rivals = users.filter((user) => user.target !== target);
  return rivals.find((rival) => owner === null || rival.owner === rival.target)?.target;
}

const targetsOf = ({ targets }: FenceDeviceConfig): readonly NodeName[] =>
  Object.keys(targets) as NodeName[];

function outletsOf(
  device: FenceDeviceConfig,
  target: NodeName,
  nodes: readonly NodeName[],
): readonly Outlet[] {
  const { agent, params, targets } = device;
  if (agent.kind === "manual" || agent.kind === "watchdog") return [];
  const name = "name" in agent ? agent.name : "";
  if (IGNORES_PLUG.test(name)) return [];
  const isController = CONTROLLERS.test(name) && ADDRESSES.some((key) => key in params) &&
    !/^(1|yes|on|true)$/i.test(params["port_as_ip"] ?? "");
  const address = Object.entries(params)
    .filter(([key]) => !NO_ADDRESS.test(key) && !(isController && key === "hostname")).toSorted();
  const plugs = isController ? [null] : (targets[target] ?? "").split(",").map((one) => one.trim());
  return plugs.map((plug) => ({
    id: JSON.stringify([agent, address, plug]),
    target,
    plug,
    owner: findNodeMatchingPlugName(plug ?? params["hostname"] ?? params["hostlist"] ?? "", nodes),
  }));
}

/**
 * Matches the fence agents for management controllers (BMCs). These agents ignore the `plug`
 * parameter and power off the controller's own host. Source: the programs of fence-agents 4.12 and
 * cluster-glue 1.0.12.
 *
 * The list cannot be derived from agent meta-data. fence_powerman and fence_vmware document `plug`
 * in the same words as these agents, but they do use it.
 */
const CONTROLLERS =
  /^(fence_(alom|amt|drac|idrac|ilo\d?(_ssh|_mp)?|imm|ipmilan(plus)?|redfish|rs[ab])|external\/(drac5|hetzner|ibmrsa|ipmi|riloe))$/;

const ADDRESSES: readonly string[] = ["ip", "ipaddr", "ilo_hostname", "remote_ip"];

/**
 * Matches the fence agents that ignore the `plug` parameter. They either select the target by its
 * node name or do not control power at all.
 */
const IGNORES_PLUG = /^fence_(scsi|kdump|heuristics_ping)$/;

/**
 * Matches the fence agent parameters that do not identify a device, such as timeouts. Two [[fence]]
 * tables that differ only in these parameters describe the same device.
 */
const NO_ADDRESS = /^(delay|verbose.*|retry_on|.*_(timeout|wait)|hostlist)$/;
